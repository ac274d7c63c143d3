<!-- @component Lines over time, from zero, with gaps as gaps. All charts of a page share one cursor. -->
<script lang="ts" module>
  export interface Line {
    label: string
    values: (number | null)[]
  }
  let cursorTime = $state<number>()
</script>

<script lang="ts">
  import { byteRate, bytes, count, duration, largest } from '$lib/text/numbers'
  import { clock, day, minute, moment } from '$lib/text/time'

  interface Props {
    title: string
    times: number[]
    lines: Line[]
    format: (value: number) => string
    /** Times of events, drawn as vertical marks. */
    marks?: number[]
    /** Shown if there are no samples. */
    empty?: string
    /** False if the page shows the current value, from which the mean of the last interval differs. */
    showsLatest?: boolean
  }
  let {
    title,
    times,
    lines,
    format,
    marks = [],
    showsLatest = true,
    empty = 'No samples yet. The console samples while it runs.',
  }: Props = $props()

  const [HEIGHT, TOP, BOTTOM, LEFT] = [148, 8, 126, 62]
  const TIME_UNITS_MS = [86_400_000, 3_600_000, 60_000]
  const SIZE_UNITS = [2 ** 40, 2 ** 30, 2 ** 20, 2 ** 10]
  const COLOURS = ['accent', 'number', 'string', 'warn', 'muted']
  let width = $state(0)

  const start = $derived(times[0] ?? 0)
  const span = $derived(Math.max(1, (times.at(-1) ?? 0) - start))
  const last = $derived(times.findLastIndex((_, index) => lines.some(line => typeof line.values[index] === 'number')))
  const top = $derived.by(() => {
    const most = largest(lines, line => largest(line.values, value => value)) || 2
    // The middle line of a count needs a whole number.
    if (format === count && most <= 4) return 4
    const units = format === duration ? TIME_UNITS_MS : format === bytes || format === byteRate ? SIZE_UNITS : []
    const unit = units.find(unit => most >= 0.8 * unit) ?? 1
    const power = unit * 10 ** Math.floor(Math.log10(most / unit))
    return [1, 2, 3, 4, 6, 8, 10].find(step => step * power >= most)! * power
  })
  const hovered = $derived(cursorTime === undefined ? -1 : times.findIndex(time => time >= cursorTime!))
  const shown = $derived(hovered < 0 ? last : hovered)

  const x = (time: number) => LEFT + ((time - start) / span) * (width - LEFT)
  const y = (value: number) => BOTTOM - (value / top) * (BOTTOM - TOP)
  const tick = (time: number) => (span > 2 * 86_400_000 ? day(time) : span > 600_000 ? minute(time) : clock(time))

  function path(values: Line['values']): string {
    const step = (value: number | null, index: number) => {
      if (value === null) return ''
      const point = `${x(times[index]).toFixed(1)} ${y(value).toFixed(1)}`
      return typeof values[index - 1] === 'number' ? `L${point}` : `M${point}h0`
    }
    return values.map(step).join('')
  }
</script>

<figure>
  <figcaption class="inline">
    <h3 class="grow clip muted">{title}</h3>
    {#if hovered >= 0}<span class="note">{moment(times[hovered])}</span>{/if}
    {#each last < 0 ? [] : lines as line, index (line.label)}
      {const value = $derived(line.values[shown])}
      <span class="right">
        {#if lines.length > 1}<span style:color="var(--{COLOURS[index]})">{line.label}</span>{/if}
        {#if showsLatest || hovered >= 0}<b>{typeof value === 'number' ? format(value) : '–'}</b>{/if}
      </span>
    {/each}
  </figcaption>
  <div bind:clientWidth={width} style:height="{HEIGHT}px">
    {#if last < 0}
      <p class="note">{empty}</p>
    {:else}
      <svg
        height={HEIGHT}
        role="img"
        aria-label="{title} from {moment(start)} to {moment(start + span)}, at most {format(top)}"
        onpointermove={event => (cursorTime = start + ((event.offsetX - LEFT) / (width - LEFT)) * span)}
        onpointerleave={() => (cursorTime = undefined)}
      >
        {#each [0, top / 2, top] as level (level)}
          <line x1={LEFT} x2={width} y1={y(level) + 0.5} y2={y(level) + 0.5} />
          <text x={LEFT - 8} y={y(level) + 4} text-anchor="end">{level ? format(level) : 0}</text>
        {/each}
        {#each times.length > 1 ? ['start', 'middle', 'end'] : ['start'] as anchor, index (anchor)}
          <text x={x(start + (span * index) / 2)} y={HEIGHT - 4} text-anchor={anchor}>{tick(start + (span * index) / 2)}</text>
        {/each}
        {#each marks.filter(time => time >= start) as time, index (index)}
          <line class="mark" x1={Math.min(width, x(time))} x2={Math.min(width, x(time))} y1={TOP} y2={BOTTOM} />
        {/each}
        {#if hovered >= 0}<line class="cursor" x1={x(times[hovered])} x2={x(times[hovered])} y1={TOP} y2={BOTTOM} />{/if}
        {#each lines as line, index (line.label)}
          {const value = $derived(line.values[shown])}
          <path d={path(line.values)} stroke="var(--{COLOURS[index]})" />
          {#if typeof value === 'number'}<circle cx={x(times[shown])} cy={y(value)} r="2.5" fill="var(--{COLOURS[index]})" />{/if}
        {/each}
      </svg>
    {/if}
  </div>
</figure>

<style>
  h3 {
    font-weight: 400;
  }
  figcaption {
    gap: 12px;
    margin-bottom: 4px;
    white-space: nowrap;
  }
  svg {
    width: 100%;
    overflow: visible;
  }
  svg > * {
    pointer-events: none;
  }
  line {
    stroke: var(--line);
  }
  .cursor {
    stroke: var(--edge);
  }
  .mark {
    stroke: var(--warn);
    stroke-dasharray: 2 3;
  }
  path {
    fill: none;
    stroke-width: 1.5;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  text {
    fill: var(--muted);
    font-size: 11px;
  }
  p {
    display: grid;
    place-items: center;
    height: 100%;
    padding: 16px;
    border-radius: var(--radius);
    background: var(--panel);
    text-align: center;
  }
</style>
