<script lang="ts">
  import CircleCheck from '@lucide/svelte/icons/circle-check'
  import { base } from '$app/paths'
  import { brokerAddress, connectorAddress, groupAddress, topicAddress } from '$lib/address'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { Link } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { describePace } from '$lib/groups/pace'
  import Problems from '$lib/platform/Problems.svelte'
  import { byteRate, bytes, duration, plural, rate } from '$lib/text/numbers'
  import Amount from '$lib/ui/Amount.svelte'
  import History, { type ChartSpec } from '$lib/ui/History.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Name from '$lib/ui/Name.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Sparkline from '$lib/ui/Sparkline.svelte'
  import Stats from '$lib/ui/Stats.svelte'
  import Table from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import Findings from './Findings.svelte'
  import NoTopics from './topics/NoTopics.svelte'

  const CHARTS: ChartSpec[] = [
    { title: 'Records in', series: { records_in: 'in' }, format: rate },
    { title: 'Traffic', series: { bytes_in: 'in', bytes_out: 'out' }, format: byteRate, needsMetrics: true },
    { title: 'Produce latency', series: { produce_p50_ms: 'p50', produce_p99_ms: 'p99' }, format: duration, needsMetrics: true },
    { title: 'Disk', series: { disk_bytes: 'used' }, format: bytes },
  ]

  const frame = useFrame()
  const overview = new Resource(api.overview, { everyMs: REFRESH_MS })
  const isPartial = $derived(frame.cluster.data?.denied.some(acl => acl.operation === 'DESCRIBE'))
  const allClear = $derived(isPartial ? 'No problems are visible to you' : 'All is well')

  function addressOf(link: Link): string {
    if (link.type === 'topic') return topicAddress(link.name, 'partitions')
    if (link.type === 'group') return groupAddress(link.id)
    if (link.type === 'connector') return connectorAddress(link.name)
    if (link.type === 'query') return frame.platform.addressOfQuery(link.name)
    if (link.type === 'dead_letters') return topicAddress(link.name, 'dead-letters')
    return link.type === 'broker' ? brokerAddress(link.id) : `${base}/${link.type}`
  }
</script>

<PageHead title="Overview" facts={[frame.cluster.data?.bootstrap_servers, `console ${frame.session.version}`]} />

<div class="scroll">
  <Load resource={overview} what="the overview">
    {#snippet children(data)}
      <section class="padded stack" aria-label="Health">
        <div class="inline wrap">
          {#if !data.problems.length}<CircleCheck class="ok" />{/if}
          <h2 class="lead">{data.problems.length ? plural(data.problems.length, 'problem') : allClear}</h2>
          <span class="muted">
            {plural(data.brokers, 'broker')}, {plural(data.topics, 'topic')}, {plural(data.partitions, 'partition')}
          </span>
        </div>
        {#if data.problems.length}
          <Problems
            problems={data.problems.map(problem => ({ ...problem, detail: problem.cause, address: addressOf(problem.link) }))}
          />
        {/if}
      </section>
      <Stats
        stats={[
          ['Records in', data.records_in === null ? '–' : rate(data.records_in)],
          ['Bytes in', data.bytes_in !== null && byteRate(data.bytes_in)],
          ['Bytes out', data.bytes_out !== null && byteRate(data.bytes_out)],
          ['Produce latency', data.produce_p99_ms !== null && duration(data.produce_p99_ms), 'p99'],
          ['Disk used', data.disk_bytes !== null && bytes(data.disk_bytes)],
          [
            'Disk free',
            data.disk_free_bytes !== null && bytes(data.disk_free_bytes),
            data.disk_days_left !== null && `${duration(data.disk_days_left * 86_400_000)} left`,
          ],
        ]}
      />
      {#if !data.topics}
        <NoTopics />
      {:else}
        {#if isPartial}<p class="padded muted">The history of the whole cluster needs DESCRIBE on the cluster.</p>
        {:else if !frame.cluster.pending}<History title="History" load={api.history} charts={CHARTS} showsLatest={false} />{/if}
        <div class="lists">
          <section>
            <div class="heading"><h2>Busiest topics</h2></div>
            {#if data.busiest_topics.length}
              <Table
                label="Busiest topics"
                columns={[{ title: 'Topic' }, { title: 'Last hour', width: 100 }, { title: 'Records', width: 96, right: true }]}
                rows={data.busiest_topics}
                key={topic => topic.name}
              >
                {#snippet row(topic)}
                  <td><Name kind="topic" name={topic.name} /></td><td><Sparkline values={topic.sparkline} /></td><td
                    class="right"
                  >
                    {rate(topic.rate)}
                  </td>
                {/snippet}
              </Table>
            {:else if data.records_in === null}<p class="muted">The rates are not known yet.</p>
            {:else}<p class="muted">No topic {isPartial ? 'that you may describe ' : ''}is being written to.</p>{/if}
          </section>
          <section>
            <div class="heading"><h2>Groups furthest behind</h2></div>
            {#if !data.groups_behind}
              <p class="muted">Unknown, because the groups cannot be listed.</p>
            {:else if data.groups_behind.length}
              <Table
                label="Groups furthest behind"
                columns={[{ title: 'Group', width: 160 }, { title: 'Status' }, { title: 'Lag', width: 88, right: true }]}
                rows={data.groups_behind}
                key={group => group.id}
              >
                {#snippet row(group)}
                  {const { text, tone } = $derived(describePace(group))}
                  <td><Name kind="group" name={group.id} /></td><td class="wraps {tone}"><Text {text} /></td><td class="right">
                    <Amount value={group.lag} />
                  </td>
                {/snippet}
              </Table>
            {:else}<p class="muted">No group {isPartial ? 'that you may describe ' : ''}is behind.</p>{/if}
          </section>
        </div>
      {/if}
      <Findings />
    {/snippet}
  </Load>
</div>

<style>
  .lists {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(420px, 100%), 1fr));
    padding-bottom: 16px;
  }
  .lists p {
    padding: 0 16px;
  }
</style>
