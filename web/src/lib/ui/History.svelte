<!-- @component Charts of the console's samples over a range that is kept in the parameter `range`. -->
<script lang="ts" module>
  export interface ChartSpec {
    title: string
    /** Labels by the names of the series. */
    series: Record<string, string>
    format: (value: number) => string
    needsMetrics?: boolean
  }
</script>

<script lang="ts">
  import { parameter, setParameters } from '$lib/address'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import type * as T from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import Chart from './Chart.svelte'
  import Choice from './Choice.svelte'
  import ErrorNote from './ErrorNote.svelte'

  interface Props {
    title: string
    load: (query: T.HistoryQuery, signal: AbortSignal) => Promise<T.Chart>
    charts: ChartSpec[]
    marks?: number[]
    showsLatest?: boolean
  }
  let { title, load, charts, marks, showsLatest }: Props = $props()

  const HOURS: Record<string, number> = { '1h': 1, '6h': 6, '24h': 24, '7d': 168 }
  const NO_METRICS = "Not available: Kafka's protocol does not carry this, and the cluster has no Headwater metrics endpoint."

  const frame = useFrame()
  const range = $derived(Object.hasOwn(HOURS, parameter('range')) ? parameter('range') : '1h')
  const history = new Resource(signal => load({ range_ms: HOURS[range] * 3_600_000 }, signal), {
    everyMs: 2 * REFRESH_MS,
    keep: true,
  })
  // A console that has just started would otherwise squeeze its few samples into the last pixels.
  const first = $derived(
    Math.max(0, history.data?.times.findIndex((_, at) => history.data!.series.some(series => series.values[at] !== null)) ?? 0),
  )
  const valuesOf = (name: string) => history.data?.series.find(series => series.name === name)?.values.slice(first) ?? []
</script>

<div class="heading">
  <h2 class="grow">{title}</h2>
  <Choice
    label="Range"
    options={[
      ['1h', '1 h'],
      ['6h', '6 h'],
      ['24h', '24 h'],
      ['7d', '7 days'],
    ]}
    value={range}
    onchange={range => setParameters({ range })}
  />
</div>
{#if history.error && !history.error.unreachable}<ErrorNote
    what="Could not load the history"
    error={history.error}
    retry={() => history.refresh()}
  />{/if}
<div class={['charts', { even: charts.length % 2 === 0 }]}>
  {#each charts as { title, series, format, needsMetrics } (title)}
    <Chart
      {title}
      {format}
      {marks}
      {showsLatest}
      times={history.data?.times.slice(first) ?? []}
      lines={Object.entries(series).map(([name, label]) => ({ label, values: valuesOf(name) }))}
      empty={!history.data ? '' : needsMetrics && frame.cluster.data?.has_metrics === false ? NO_METRICS : undefined}
    />
  {/each}
</div>

<style>
  .charts {
    padding-block: 4px 0;
  }
  .even {
    grid-template-columns: repeat(auto-fit, minmax(min(max(280px, 40%), 100%), 1fr));
  }
</style>
