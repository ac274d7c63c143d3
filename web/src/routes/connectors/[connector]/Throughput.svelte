<!-- @component A sink's history is that of its group. A source has no offsets in Kafka, so its history is that of its topics. -->
<script lang="ts">
  import { Failure } from '$lib/api/client'
  import type { Job } from '$lib/api/platform'
  import { api } from '$lib/api/routes'
  import type { Chart, HistoryQuery } from '$lib/api/types'
  import { count, duration, rate } from '$lib/text/numbers'
  import History, { type ChartSpec } from '$lib/ui/History.svelte'

  let { job }: { job: Job } = $props()

  const MAX_TOPICS = 6
  const SINK_CHARTS: ChartSpec[] = [
    { title: 'Records written', series: { records_read: 'written' }, format: rate },
    { title: 'Lag in records', series: { lag: 'lag' }, format: count },
    { title: 'Lag in time', series: { lag_ms: 'lag' }, format: duration },
  ]

  // As texts, so that a new report does not load the history again.
  const group = $derived(job.group)
  const topicList = $derived(job.outputs.slice(0, MAX_TOPICS).join())
  const topics = $derived(topicList.split(',').filter(Boolean))

  /** A group or topic does not exist before the connector's first record. */
  function orEmpty(error: unknown): Chart {
    if (Failure.from(error).detail.kind === 'not_found') return { times: [], series: [] }
    throw error
  }

  async function load(query: HistoryQuery, signal: AbortSignal): Promise<Chart> {
    if (group) return api.group(group).history(query, signal).catch(orEmpty)
    const names = topics
    const charts = await Promise.all(names.map(name => api.topic(name).history(query, signal).catch(orEmpty)))
    return {
      times: charts.find(chart => chart.times.length)?.times ?? [],
      series: charts.flatMap(({ series }, index) => series.slice(0, 1).map(({ values }) => ({ name: names[index], values }))),
    }
  }
</script>

{#if group || topics.length}
  <History
    title="History"
    {load}
    charts={group ? SINK_CHARTS : topics.map(name => ({ title: `Records into ${name}`, series: { [name]: name }, format: rate }))}
  />
{/if}
