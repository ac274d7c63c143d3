<!-- @component The live pipeline: the nodes that `focus` accepts, with all that is upstream and downstream of them. -->
<script lang="ts">
  import type { Snippet } from 'svelte'
  import type { Job, Subject } from '$lib/api/platform'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { useFrame } from '$lib/frame/context'
  import { count } from '$lib/text/numbers'
  import Load from '$lib/ui/Load.svelte'
  import Diagram from './Diagram.svelte'
  import { buildGraph } from './graph'
  import { components, lineage } from './layout'

  interface Props {
    focus: (subject: Subject) => boolean
    /** Jobs that the services' report does not have. */
    unreported?: Job[]
    empty?: Snippet
  }
  let { focus, unreported = [], empty }: Props = $props()

  const MAX_NODES = 300

  const frame = useFrame()
  frame.report.refresh()
  const groups = new Resource(api.groups, { everyMs: REFRESH_MS })
  const rates = new Resource(api.rates, { everyMs: REFRESH_MS })
  let width = $state(0)

  const platform = $derived({ ...frame.platform, jobs: [...frame.platform.jobs, ...unreported] })
  // By name, so that no node moves when the lags change.
  const graph = $derived(buildGraph(platform, groups.data?.toSorted((a, b) => a.id.localeCompare(b.id)) ?? [], rates.data))
  const related = $derived(
    lineage(
      [...graph.nodes].filter(([, node]) => focus(node.subject)).map(([id]) => id),
      graph.edges,
    ),
  )
  const shown = $derived([...related].slice(0, MAX_NODES))

  function edgesAmong(ids: string[]) {
    const members = new Set(ids)
    return graph.edges.filter(({ from, to }) => members.has(from) && members.has(to))
  }
</script>

<Load resource={groups} what="the pipeline" rows={2}>
  <figure aria-label="Pipeline" bind:clientWidth={width}>
    {#each components(shown, edgesAmong(shown)) as ids (ids[0])}
      <Diagram {ids} nodes={graph.nodes} edges={edgesAmong(ids)} available={width} />
    {:else}{@render empty?.()}{/each}
    {#if related.size > MAX_NODES}<p class="warn">
        This shows {MAX_NODES} of {count(related.size)} nodes. Search the Pipeline page for the others.
      </p>{/if}
  </figure>
</Load>

<style>
  figure {
    display: grid;
    gap: 24px;
    margin: 0 16px;
    padding: 8px 0 16px;
    overflow-x: auto;
  }
</style>
