<!-- @component Some rows of a view. Those of a large one are read only on request. -->
<script lang="ts">
  import { untrack } from 'svelte'
  import { editorAddress } from '$lib/address'
  import { Resource } from '$lib/api/resource.svelte'
  import { identifier } from '$lib/text/sql'
  import Load from '$lib/ui/Load.svelte'
  import ResultTable from '../../../queries/ResultTable.svelte'
  import { select } from '../../../queries/script.svelte'
  import type { View } from '../../objects'
  import { isBuilding, type RowCounts } from '../../rows.svelte'

  let { view, counts }: { view: View; counts: RowCounts } = $props()

  const MAX_ROWS = 10

  const name = $derived(view.name)
  const statement = $derived(`SELECT * FROM ${identifier(name)} LIMIT ${MAX_ROWS};`)
  const count = $derived(counts.of(name))
  let requests = $state(0)
  const isLarge = $derived(!!count && !count.isSmall)
  const isWanted = $derived(!isBuilding(view) && (!!count?.isSmall || requests > 0))
  // A small view is read again when it has changed.
  const version = $derived(`${view.query?.id} ${isLarge ? requests : count?.countedAt}`)

  async function read(signal: AbortSignal) {
    const result = await select(statement, signal)
    if (isLarge) await counts.count(name, signal)
    return result
  }
  const result = new Resource(signal => (isWanted && version ? untrack(() => read(signal)) : undefined), { keep: true })
</script>

<div class="heading">
  <h2>Rows</h2>
  <a class="link" href={editorAddress(statement)}>Query in the editor</a>
  {#if isLarge && !isBuilding(view)}<button type="button" class="link" onclick={() => requests++}>Scan and count</button>{/if}
</div>
{#if isWanted}
  <Load resource={result} what="the rows" rows={2}>
    {#snippet children(found)}
      {#if found.rows.length}
        <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
        <div class="rows" role="region" aria-label="Rows" tabindex="0"><ResultTable result={found} /></div>
      {:else}<p class="muted">The view has no rows.</p>{/if}
    {/snippet}
  </Load>
{:else if isBuilding(view)}
  <p class="muted">The view has no complete result yet.</p>
{:else if isLarge}
  <p class="muted">The view is large, so its rows are read only on request.</p>
{/if}

<style>
  .heading {
    gap: 16px;
  }
  .rows {
    overflow-x: auto;
  }
  p {
    padding: 0 16px;
  }
</style>
