<script lang="ts">
  import { printJson, type Json } from '$lib/text/json'
  import { largest, sum } from '$lib/text/numbers'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import type { Result, Row } from './script.svelte'

  let { result }: { result: Result } = $props()

  const CHARACTER_WIDTH = 7.3
  const MAX_CHARACTERS = 64
  const MEASURED_ROWS = 200
  const textOf = (cell: Json) => ('text' in cell ? cell.text : printJson(cell))

  /** In steps of eight characters, so that the columns of a live result rarely move. */
  function width(title: string, index: number): number {
    const longest = largest(result.rows.slice(0, MEASURED_ROWS), ({ cells }) => cells[index] && textOf(cells[index]).length)
    return 32 + CHARACTER_WIDTH * Math.min(MAX_CHARACTERS, 8 * Math.ceil(Math.max(longest, 1.2 * title.length) / 8))
  }

  /** A tombstone has only the key, so a deletion gets the values of the row that it ends, if that is still kept. */
  function cellsOf({ number, cells, deleted }: Row): Json[] {
    if (!deleted) return cells
    const hasKey = (row: Row) => cells.every((cell, index) => cell.kind === 'null' || textOf(cell) === textOf(row.cells[index]))
    return result.rows.find(row => row.number < number && !row.deleted && hasKey(row))?.cells ?? cells
  }

  const columns: Column<Row>[] = $derived([
    { title: 'Row number', width: 76, untitled: true },
    ...result.columns.map(({ name, type }, index) => ({
      title: name,
      width: width(name, index),
      right: /^(INT|BIGINT|DOUBLE|DECIMAL)/.test(type),
    })),
  ])
</script>

<div style:width="{sum(columns, column => column.width)}px">
  <Table label="Result" {columns} rows={result.rows} key={row => row.number}>
    {#snippet row(item)}
      {const { number, deleted } = $derived(item)}
      <td class="muted">{deleted ? 'deleted' : number}</td>
      {#each cellsOf(item) as cell, index (index)}
        {const text = $derived(deleted && cell.kind === 'null' ? '' : textOf(cell))}
        <td class={['mono', { right: columns[index + 1].right, muted: deleted || cell.kind === 'null', deleted }]} title={text}>
          <Text {text} />
        </td>
      {/each}
    {/snippet}
  </Table>
</div>

<style>
  .deleted {
    text-decoration: line-through;
  }
</style>
