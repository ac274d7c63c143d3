<!-- @component Records over time. Blue is what was searched. A click jumps to a time, a drag sets a range. -->
<script lang="ts">
  import type { Timeline } from '$lib/api/types'
  import { largest, plural } from '$lib/text/numbers'
  import { clock, day, minute, moment, period } from '$lib/text/time'

  interface Props {
    timeline: Timeline | undefined
    searched: [from: number, to: number] | undefined
    onjump: (time: number) => void
    onrange: (from: number, to: number) => void
  }
  let { timeline, searched, onjump, onrange }: Props = $props()

  let hovered = $state<number>()
  let dragStart = $state<number>()

  const counts = $derived(timeline?.counts ?? [])
  const top = $derived(largest(counts, count => count) || 1)
  const timeOf = (bucket: number) => Math.round((timeline?.from ?? 0) + bucket * (timeline?.bucket_ms ?? 0))
  const [low, high] = $derived(
    hovered === undefined ? [-1, -1] : [Math.min(hovered, dragStart ?? hovered), Math.max(hovered, dragStart ?? hovered)],
  )

  function tick(share: number): string {
    const [time, span] = [timeOf(share * counts.length), timeOf(counts.length) - timeOf(0)]
    if (timeline?.local_only && share === 0.25) return '(local records only)'
    if (share === 1 && span > 600_000 && Math.abs(Date.now() - time) < span / 50) return 'now'
    if (span < 5000) return share === 0.5 ? `${day(time)} ${clock(time)}` : ''
    if (span > 4 * 86_400_000) return day(time)
    const text = span > 600_000 ? minute(time) : clock(time)
    return share === 0 || span > 86_400_000 ? `${day(time)} ${text}` : text
  }

  function track(event: PointerEvent & { currentTarget: HTMLElement }) {
    const box = event.currentTarget.getBoundingClientRect()
    hovered = Math.max(0, Math.min(counts.length - 1, Math.floor(((event.clientX - box.left) / box.width) * counts.length)))
    if (event.type !== 'pointerdown' || event.button !== 0) return
    dragStart = hovered
    event.currentTarget.setPointerCapture(event.pointerId)
  }

  function finish() {
    if (dragStart === undefined) return
    if (low === high) onjump(timeOf(low))
    else onrange(timeOf(low), timeOf(high + 1))
    dragStart = undefined
  }

  function onkeydown(event: KeyboardEvent) {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key]
    if (step) hovered = Math.max(0, Math.min(counts.length - 1, (hovered ?? counts.length) + step))
    else if (event.key === 'Enter' && hovered !== undefined) onjump(timeOf(hovered))
    else return
    event.preventDefault()
  }
</script>

<div class="timeline">
  {#if counts.length}
    <div
      class="bars"
      role="slider"
      tabindex="0"
      aria-label="Timeline"
      aria-valuemin={0}
      aria-valuemax={counts.length - 1}
      aria-valuenow={hovered ?? counts.length - 1}
      aria-valuetext={moment(timeOf(hovered ?? counts.length))}
      onpointerdown={track}
      onpointermove={track}
      onpointerup={finish}
      onpointerleave={() => (hovered = undefined)}
      onblur={() => (hovered = undefined)}
      {onkeydown}
    >
      {#each counts as count, bucket (bucket)}
        <div class={{ chosen: bucket >= low && bucket <= high }}>
          <span
            class={{ searched: searched && count && timeOf(bucket + 1) > searched[0] && timeOf(bucket) <= searched[1] }}
            style:height="{count ? Math.max(3, (32 * count) / top) : 1}px"
          ></span>
        </div>
      {/each}
    </div>
    <div class="ticks">
      {#if hovered === undefined}
        {#each [0, 0.25, 0.5, 0.75, 1] as share (share)}<span>{tick(share)}</span>{/each}
      {:else}
        {const share = $derived((100 * hovered) / counts.length)}
        <span class="tip" style:left="{share}%" style:translate="{-share}%">
          {period(timeOf(low), timeOf(high + 1))} · about {plural(
            counts.slice(low, high + 1).reduce((a, b) => a + b, 0),
            'record',
          )}
        </span>
      {/if}
    </div>
  {:else if timeline?.local_only}
    <p class="note">The timeline does not cover records in remote storage.</p>
  {/if}
</div>

<style>
  .timeline {
    flex: none;
    height: 57px;
    padding: 0 16px;
    border-bottom: 1px solid var(--line);
  }
  .bars {
    display: flex;
    height: 36px;
    cursor: crosshair;
    touch-action: none;
    user-select: none;
  }
  .bars div {
    display: flex;
    flex: 1;
    align-items: end;
    justify-content: center;
    padding: 0 1px;
  }
  .bars .chosen {
    background: var(--selected);
  }
  .bars span {
    flex: 1;
    max-width: 16px;
    border-radius: 2px 2px 0 0;
    background: var(--faint);
  }
  .bars .searched {
    background: var(--accent);
  }
  .ticks {
    position: relative;
    display: flex;
    justify-content: space-between;
    color: var(--muted);
    font-size: 11px;
    line-height: 18px;
    white-space: nowrap;
  }
  .tip {
    position: absolute;
    color: var(--text);
  }
</style>
