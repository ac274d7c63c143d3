<script lang="ts">
  import { parameter, topicAddress } from '$lib/address'
  import type { DeadLetterTopic } from '$lib/api/platform'
  import { useFrame } from '$lib/frame/context'
  import { describeSubject } from '$lib/platform/report'
  import { count, plural, sum } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import { moment } from '$lib/text/time'
  import Amount from '$lib/ui/Amount.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Name from '$lib/ui/Name.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'

  const COLUMNS: Column<DeadLetterTopic>[] = [
    { title: 'Topic', sort: row => row.topic },
    { title: 'Waiting', width: 88, right: true, sort: row => row.waiting },
    { title: 'Newest', width: 128, right: true, sort: row => row.newest_ms },
    { title: 'Source topics', wide: true },
    { title: 'Written by', wide: true },
  ]

  const frame = useFrame()
  frame.report.refresh()
  const search = $derived(parameter('q'))
  const all = $derived(frame.platform.deadLetters)
  const rows = $derived(all.filter(row => matches([row.topic, ...row.sources].join(' '), search)))
</script>

<PageHead
  title="Dead letters"
  facts={frame.report.data && [plural(all.length, 'topic'), `${count(sum(all, row => row.waiting))} waiting`]}
/>

<div class="toolbar"><Search label="Search dead-letter topics" /></div>
<div class="scroll">
  <Load resource={frame.report} what="the dead-letter topics">
    {#if rows.length}
      <Table label="Dead-letter topics" columns={COLUMNS} {rows} key={row => row.topic}>
        {#snippet row({ topic, waiting, is_lower_bound, newest_ms, sources, writers })}
          <td><a href={topicAddress(topic, 'dead-letters')}><Text text={topic} marks={search.split(/\s+/)} /></a></td>
          <td class="right warn"><Amount value={waiting} />{is_lower_bound ? '+' : ''}</td>
          <td class="right muted">{newest_ms && !is_lower_bound ? moment(newest_ms) : '–'}</td>
          <td class="wide">
            {#each sources as name, index (name)}{index ? ', ' : ''}<Name kind="topic" {name} />{/each}
          </td>
          <td class="wide muted"><Text text={writers.map(describeSubject).join(', ')} /></td>
        {/snippet}
      </Table>
    {:else}
      <Empty title={search ? `No dead-letter topic matches “${search}”` : 'No dead-letter topics'}>
        <p>
          This page lists the dead-letter topics of connectors, queries and share groups, and topics with names such as <code>
            orders-dlq
          </code>
          or <code>orders.DLT</code>.
        </p>
      </Empty>
    {/if}
  </Load>
</div>
