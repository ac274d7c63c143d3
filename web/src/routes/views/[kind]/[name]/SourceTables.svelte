<!-- @component The tables of a source, with their rows, readers and gaps. -->
<script lang="ts">
  import { editorAddress } from '$lib/address'
  import type { ManagedStatus, ManagedTable } from '$lib/api/listings'
  import type { ConnectorGap } from '$lib/api/platform'
  import { plural } from '$lib/text/numbers'
  import { identifier } from '$lib/text/sql'
  import Name from '$lib/ui/Name.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { useViews } from '../../context'
  import Links from '../../Links.svelte'
  import { furtherFields } from '../../objects'
  import type { RowCounts } from '../../rows.svelte'
  import RowTotal from '../../RowTotal.svelte'

  let { status, counts }: { status: ManagedStatus; counts: RowCounts } = $props()

  const COLUMNS: Column<ManagedTable>[] = [
    { title: 'Table', sort: table => table.name },
    { title: 'In the database', wide: true },
    { title: 'Topic', wide: true },
    { title: 'Rows', width: 104, right: true },
    { title: 'Gaps', width: 80 },
    { title: 'Used by', wide: true },
    { title: 'Details', wide: true },
  ]

  const context = useViews()

  /** The subject of a gap is a table, a column or a topic. */
  const isAbout = ({ subject }: ConnectorGap, { databaseTable, topic }: ManagedTable) =>
    subject === topic || `${subject}.`.startsWith(`${databaseTable}.`)

  /** A gap of the whole connector is one of each table. */
  const gapsOf = (table: ManagedTable) => status.gaps.filter(gap => gap.subject_type === 'connector' || isAbout(gap, table))

  function detailsOf(table: ManagedTable): string {
    const { warnings, facts } = furtherFields(table, ['name', 'databaseTable', 'topic'])
    return [
      ...gapsOf(table).map(gap => gap.cause),
      ...warnings.map(warning => warning.message),
      ...facts.map(fact => fact.join(': ')),
    ].join(' ')
  }
</script>

<div class="heading"><h2>Tables</h2></div>
<Table label="Tables" columns={COLUMNS} rows={status.tables} key={table => table.name}>
  {#snippet row(table)}
    {const gaps = $derived(gapsOf(table).length)}
    <td><a href={editorAddress(`SELECT * FROM ${identifier(table.name)} LIMIT 100;`)}><Text text={table.name} /></a></td>
    <td class="wide"><Text text={table.databaseTable} /></td>
    <td class="wide"><Name kind="topic" name={table.topic} /></td>
    <td class="right"><RowTotal tables={[table]} {counts} /></td>
    <td class={gaps ? 'warn' : 'muted'}>{gaps ? plural(gaps, 'gap') : 'none'}</td>
    <td class="wide"><Links items={context.objects.dependantsOf([table])} /></td>
    <td class="wide muted" title={detailsOf(table)}><Text text={detailsOf(table)} /></td>
  {/snippet}
</Table>
