<!-- @component One connected part of the pipeline. Records flow to the right, or downwards in a narrow window. -->
<script lang="ts">
  import { visible } from '$lib/text/safe'
  import Text from '$lib/ui/Text.svelte'
  import type { PipelineEdge, PipelineNode } from './graph'
  import { layout, type Place } from './layout'
  import { describeSubject } from './report'

  interface Props {
    ids: string[]
    nodes: Map<string, PipelineNode>
    edges: PipelineEdge[]
    /** The width in pixels. */
    available: number
  }
  let { ids, nodes, edges, available }: Props = $props()

  const HEIGHT = 68
  const LAYER_GAP = 44
  const LANE_GAP = 14

  const { places, routes, layers, lanes } = $derived(layout(ids, edges))
  const isVertical = $derived(available < 560)
  const fit = (columns: number, gap: number) => Math.floor((available + gap) / columns) - gap
  const width = $derived(Math.min(200, isVertical ? Math.max(103, fit(lanes, LANE_GAP)) : Math.max(132, fit(layers, LAYER_GAP))))
  // A node's size along the flow and across it.
  const length = $derived(isVertical ? HEIGHT : width)
  const breadth = $derived(isVertical ? width : HEIGHT)
  const start = ({ layer }: Place) => layer * (length + LAYER_GAP)
  const side = ({ lane }: Place) => lane * (breadth + LANE_GAP)
  const xy = (along: number, across: number) => (isVertical ? [across, along] : [along, across])
  const size = $derived(xy(layers * (length + LAYER_GAP) - LAYER_GAP, lanes * (breadth + LANE_GAP) - LANE_GAP))

  function path(route: Place[]): string {
    const point = (place: Place, along: number, across = 0) =>
      xy(start(place) + along, side(place) + breadth / 2 + across).join(' ')
    const first = route[0]
    const last = route.at(-1)!
    if (last.layer <= first.layer) {
      // The edge that closes a cycle returns through the gap between two lanes.
      const beside = (place: Place, distance: number, shift = 0) => point(place, length / 2 + shift, breadth / 2 + distance)
      return `M${beside(first, 0)}L${beside(first, 10)}L${beside(last, 10)}L${beside(last, 0)}M${beside(last, 5, -4)}L${beside(last, 0)}L${beside(last, 5, 4)}`
    }
    const curves = route
      .slice(1)
      .map(
        (to, index) =>
          `C${point(route[index], length + LAYER_GAP / 2)} ${point(to, -LAYER_GAP * 0.7)} ${point(to, -8)}L${point(to, to === last ? -1 : length)}`,
      )
    return `M${point(first, length)}${curves.join('')}M${point(last, -1)}L${point(last, -6, -4)}M${point(last, -1)}L${point(last, -6, 4)}`
  }

  const feeders = (id: string) =>
    edges
      .filter(edge => edge.to === id)
      .map(edge => describeSubject(nodes.get(edge.from)!.subject))
      .join(', ')
</script>

<div style:width="{size[0]}px" style:height="{size[1]}px">
  <svg width={size[0]} height={size[1]} aria-hidden="true">
    {#each routes as { edge, places }, index (index)}<path d={path(places)} class={edge.style} />{/each}
  </svg>
  {#each [...places].map(([id, place]) => ({ id, at: xy(start(place), side(place)), ...nodes.get(id)! })) as node (node.id)}
    <a
      href={node.address}
      title={visible(node.problem || node.subject.name)}
      class={{ topic: node.subject.kind === 'topic' }}
      data-tone={node.tone}
      style:left="{node.at[0]}px"
      style:top="{node.at[1]}px"
      style:width="{width}px"
      style:height="{HEIGHT}px"
    >
      <span class="inline note"><span class="grow clip">{node.role}</span> <span class={node.tone}>{node.state}</span></span>
      <b class="clip"><Text text={node.subject.name} /></b>
      <span class="note clip">{node.figures}</span>
      {#if feeders(node.id)}<span class="sr-only">from <Text text={feeders(node.id)} /></span>{/if}
    </a>
  {/each}
</div>

<style>
  div {
    position: relative;
  }
  svg {
    overflow: visible;
  }
  a {
    position: absolute;
    display: grid;
    grid-template: repeat(3, 18px) / minmax(0, 1fr);
    padding: 6px 10px;
    border: 1px solid var(--faint);
    border-radius: var(--radius);
    background: var(--bg);
    line-height: 18px;
  }
  @media (max-width: 600px) {
    a {
      padding-inline: 5px;
    }
  }
  .topic {
    border-color: transparent;
    background: var(--hover);
  }
  a[data-tone='warn'] {
    border-color: var(--warn);
  }
  a[data-tone='bad'] {
    border-color: var(--bad);
  }
  a:hover {
    border-color: var(--accent);
  }
  path {
    fill: none;
    stroke: var(--edge);
    stroke-width: 1.25;
  }
  .flowing {
    stroke: var(--accent);
    stroke-width: 1.75;
  }
  .failed {
    stroke: var(--bad);
    stroke-dasharray: 6 3;
  }
  .letters {
    stroke-dasharray: 6 3;
  }
</style>
