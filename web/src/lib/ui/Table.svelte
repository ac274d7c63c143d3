<!-- @component A sortable table. Only the rows near the visible part of the enclosing `.scroll` are in the document. -->
<script lang="ts" module>
  export interface Column<T> {
    title: string
    width?: number
    right?: boolean
    /** Left out in narrow windows; its cells need the class `wide` too. */
    wide?: boolean
    /** Only screen readers get the title. */
    untitled?: boolean
    sort?: (row: T) => string | number | null | undefined
  }
</script>

<script lang="ts" generics="T">
  import ArrowDown from '@lucide/svelte/icons/arrow-down'
  import ArrowUp from '@lucide/svelte/icons/arrow-up'
  import type { Snippet } from 'svelte'
  import { parameter, setParameters } from '$lib/address'
  import { useShortcuts } from '$lib/keys.svelte'
  import { sum } from '$lib/text/numbers'

  interface Props {
    label: string
    columns: Column<T>[]
    rows: readonly T[]
    key: (row: T) => string | number
    row: Snippet<[T]>
    onvisible?: (rows: T[]) => void
  }
  let { label, columns, rows, key, row, onvisible }: Props = $props()

  const ROW_HEIGHT = 36
  /** Rows are added and removed in blocks of this many. */
  const BLOCK = 20
  /** A column without a width gets at least this. In a narrower window the table scrolls sideways. */
  const MIN_COLUMN_WIDTH = 160
  /** The same in a narrow window, for all columns but the first. */
  const NARROW_COLUMN_WIDTH = 100
  const minWidth = (shown: Column<T>[], others: number) =>
    `${sum(shown, column => column.width ?? (column === shown[0] ? MIN_COLUMN_WIDTH : others))}px`
  const narrowColumns = $derived(columns.filter(column => !column.wide))
  const sharesWidth = $derived(narrowColumns.slice(1).some(column => !column.width))
  const collator = new Intl.Collator('en', { numeric: true })

  let table: HTMLTableElement
  let firstBlock = $state(0)
  let blocks = $state(3)

  const descending = $derived(parameter('sort').startsWith('-'))
  const sortedBy = $derived(columns.find(column => column.sort && column.title === parameter('sort').replace(/^-/, '')))
  const sorted = $derived.by(() => {
    const value = sortedBy?.sort
    if (!value) return rows
    const compare = (a: unknown, b: unknown) =>
      typeof a === 'string' && typeof b === 'string' ? collator.compare(a, b) : Number(a ?? -1) - Number(b ?? -1)
    return rows.toSorted((a, b) => compare(value(a), value(b)) * (descending ? -1 : 1))
  })
  const first = $derived(Math.max(0, Math.min(firstBlock * BLOCK, sorted.length - blocks * BLOCK)))
  const shown = $derived(sorted.slice(first, first + blocks * BLOCK))

  $effect(() => onvisible?.(shown))

  function followScrolling() {
    const scroller = table.closest('.scroll')!
    const measure = () => {
      const above = scroller.getBoundingClientRect().top - table.getBoundingClientRect().top
      firstBlock = Math.max(0, Math.floor(above / ROW_HEIGHT / BLOCK - 0.5))
      blocks = Math.ceil(scroller.clientHeight / ROW_HEIGHT / BLOCK) + 2
    }
    const observer = new ResizeObserver(measure)
    observer.observe(scroller)
    scroller.addEventListener('scroll', measure, { passive: true })
    return () => {
      observer.disconnect()
      scroller.removeEventListener('scroll', measure)
    }
  }

  function sortBy(column: Column<T>) {
    const down = column === sortedBy ? !descending : column.right
    setParameters({ sort: `${down ? '-' : ''}${column.title}` })
  }

  function moveFocus(step: number) {
    const targets = [...document.querySelectorAll('main tbody tr')].flatMap(
      row => row.querySelector<HTMLElement>('a, button') ?? [],
    )
    const at = targets.findIndex(target => target.closest('tr')!.contains(document.activeElement))
    targets[Math.max(0, at + step)]?.focus()
  }
  useShortcuts({ j: () => moveFocus(1), k: () => moveFocus(-1), ArrowDown: () => moveFocus(1), ArrowUp: () => moveFocus(-1) })
</script>

<table
  bind:this={table}
  {@attach followScrolling}
  aria-label={label}
  aria-rowcount={rows.length + 1}
  style:--min-width={minWidth(columns, MIN_COLUMN_WIDTH)}
  style:--narrow-min-width={minWidth(narrowColumns, NARROW_COLUMN_WIDTH)}
  style:--first-width={sharesWidth ? `${MIN_COLUMN_WIDTH}px` : 'auto'}
  style:margin-bottom="{(sorted.length - first - shown.length) * ROW_HEIGHT}px"
>
  <thead>
    <tr aria-rowindex="1">
      {#each columns as column, index (index)}
        <th
          scope="col"
          class={{ right: column.right, wide: column.wide }}
          style:width={column.width && `${column.width}px`}
          aria-sort={column === sortedBy ? (descending ? 'descending' : 'ascending') : undefined}
        >
          {#if column.sort}
            <button type="button" onclick={() => sortBy(column)}>
              {column.title}{#if column === sortedBy}{#if descending}<ArrowDown />{:else}<ArrowUp />{/if}{/if}
            </button>
          {:else}<span class={{ 'sr-only': column.untitled }}>{column.title}</span>{/if}
        </th>
      {/each}
    </tr>
  </thead>
  <tbody>
    {#if first}<tr aria-hidden="true" style:height="{first * ROW_HEIGHT}px"></tr>{/if}
    {#each shown as item, index (key(item))}
      <tr aria-rowindex={first + index + 2}>{@render row(item)}</tr>
    {/each}
  </tbody>
</table>
<div class="end"></div>

<style>
  table {
    width: 100%;
    min-width: var(--min-width);
    border-spacing: 0;
    table-layout: fixed;
    overflow-anchor: none;
  }
  @media (max-width: 900px) {
    table {
      min-width: var(--narrow-min-width);
    }
  }
  @media (max-width: 480px) {
    th:first-child {
      width: var(--first-width);
    }
  }
  /* Keeps the table's margin inside the scrolled area. */
  .end {
    height: 1px;
  }
  th {
    position: sticky;
    top: 0;
    z-index: 1;
    height: 28px;
    border-bottom: 1px solid var(--line);
    background: var(--bg);
    color: var(--muted);
    font-size: 12px;
    font-weight: 500;
  }
  th:not(.right) {
    text-align: left;
  }
  th[aria-sort] {
    color: var(--text);
  }
  th button {
    display: inline-flex;
    align-items: center;
    gap: 2px;
  }
  th :global(svg.lucide) {
    width: 12px;
    height: 12px;
  }
  th,
  table :global(td) {
    padding: 0 12px;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  table :global(td) {
    height: 36px;
    border-bottom: 1px solid var(--hover);
  }
  /* Two lines fit into a row. */
  table :global(td.wraps) {
    line-height: 16px;
    overflow-wrap: anywhere;
    white-space: normal;
  }
  table :global(:is(th, td):first-child) {
    padding-left: 16px;
  }
  table :global(:is(th, td):last-child) {
    padding-right: 16px;
  }
  table :global(td:first-child a) {
    font-weight: 500;
  }
  table :global(td :is(a, button)) {
    scroll-margin: 40px;
  }
  tbody tr:is(:hover, :focus-within) {
    background: var(--panel);
  }
</style>
