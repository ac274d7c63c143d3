<!-- @component The newest records of the topic, including letters that were sent back. -->
<script lang="ts">
  import { recordAddress, topicAddress, withQuery } from '$lib/address'
  import { Failure } from '$lib/api/client'
  import { Resource } from '$lib/api/resource.svelte'
  import type { Preview, Row } from '$lib/api/types'
  import { moment } from '$lib/text/time'
  import Load from '$lib/ui/Load.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { useTopic } from '../context'

  let { filter }: { filter: string } = $props()

  const LIMIT = 10
  const COLUMNS: Column<Row>[] = [
    { title: 'Letter', width: 110 },
    { title: 'Time', width: 130, wide: true },
    { title: 'Key', width: 160, wide: true },
    { title: 'Value' },
  ]

  const topic = useTopic()
  const letters = new Resource(async signal => {
    const rows: Row[] = []
    for await (const events of topic.api.scan({ limit: LIMIT, filter }, signal)) {
      for (const event of events) {
        if (event.type === 'row') rows.push(event)
        else if ('error' in event) throw new Failure(event.error)
      }
    }
    return rows
  })
</script>

{#snippet content({ format, text, fields }: Preview)}
  {#if format === 'null'}<span class="muted">null</span>{:else}<Text {text} />{/if}
  {#each fields as field, index (index)}
    <span class="field"><span class="muted"><Text text={field.path.join('.')} /></span> <Text text={field.text} /></span>
  {/each}
{/snippet}

<div class="heading">
  <h2>Newest letters</h2>
  <span class="note grow clip">of any cause, sent or not</span>
  <a class="link" href={withQuery(topicAddress(topic.name), { filter })}>Show all</a>
</div>
<Load resource={letters} what="the letters" rows={3}>
  {#snippet children(rows)}
    <Table label="Newest letters" columns={COLUMNS} {rows} key={row => `${row.partition}:${row.offset}`}>
      {#snippet row({ partition, offset, timestamp, key, value })}
        <td><a class="link" href={recordAddress(topic.name, partition, offset)}>{partition} · {offset}</a></td>
        <td class="wide muted">{moment(timestamp)}</td>
        <td class="wide mono">{@render content(key)}</td>
        <td class="mono">{@render content(value)}</td>
      {/snippet}
    </Table>
  {/snippet}
</Load>

<style>
  .field {
    margin-right: 2ch;
  }
</style>
