<!-- @component The rows of some tables: their count, or else the bound that the topics' offsets give. -->
<script lang="ts">
  import { count, sum } from '$lib/text/numbers'
  import Amount from '$lib/ui/Amount.svelte'
  import type { RowCounts } from './rows.svelte'

  let { tables, counts }: { tables: { name: string }[]; counts: RowCounts } = $props()

  const all = $derived(tables.map(({ name }) => counts.of(name)))
  // A small table is counted again soon. The count of a large one holds only until its topic changes.
  const rows = $derived(all.map(one => (one?.isSmall || one?.countedAt === one?.records ? one?.rows : undefined)))
</script>

{#if !rows.includes(undefined)}
  <Amount value={sum(rows, value => value)} />
{:else if all.every(one => typeof one?.records === 'number')}
  <span class="muted" title="The rows are not counted. This is the number of records in the topics.">
    up to {count(sum(all, one => one?.records))}
  </span>
{:else}
  <Amount value={null} />
{/if}
