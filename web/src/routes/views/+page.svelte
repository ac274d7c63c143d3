<script lang="ts">
  import { objectAddress, parameter } from '$lib/address'
  import { useFrame } from '$lib/frame/context'
  import { duration, plural } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Amount from '$lib/ui/Amount.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Menu from '$lib/ui/Menu.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Skeleton from '$lib/ui/Skeleton.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { actionsOf, menuOf, openForm } from './actions'
  import { useViews } from './context'
  import Links from './Links.svelte'
  import Notices from './Notices.svelte'
  import { isAlarm, type Managed, type SqlObject, type View } from './objects'
  import { useRowCounts } from './rows.svelte'
  import RowTotal from './RowTotal.svelte'

  /** The three tables have columns of the same widths. */
  const columns = <T extends SqlObject>(
    name: string,
    figures: [Column<T>, Column<T>, Column<T>],
    related: string,
  ): Column<T>[] => [
    { title: name, width: 180, sort: object => object.name },
    { title: 'State', width: 100, sort: object => object.state.text },
    { ...figures[0], width: 80, right: true, wide: true },
    { ...figures[1], width: 104, right: true, wide: true },
    { ...figures[2], width: 200, wide: true },
    { title: related, width: 168, wide: true },
    { title: 'Details', wide: true },
    { title: 'Actions', width: 60, right: true, untitled: true },
  ]
  const SOURCES = columns<Managed>(
    'Source',
    [{ title: 'Delay', sort: source => source.delayMs }, { title: 'Rows' }, { title: 'Retained log' }],
    'Used by',
  )
  const VIEWS = columns<View>(
    'View',
    [{ title: 'Lag', sort: ({ query }) => query?.lag }, { title: 'Rows' }, { title: 'Reads' }],
    'Used by',
  )
  const SINKS = columns<Managed>(
    'Sink',
    [{ title: 'Lag', sort: ({ status }) => status.lag }, { title: 'Gaps' }, { title: 'Reads' }],
    'Writes',
  )

  const frame = useFrame()
  const context = useViews()
  const { objects } = $derived(context)
  const isAbsent = $derived(context.views.error?.detail.kind === 'unsupported')
  const isLoaded = $derived(!!context.connectors.data && !!context.views.data)

  const search = $derived(parameter('q'))
  const found = <T extends SqlObject>(all: T[]) =>
    all.filter(({ kind, name, writes, reads }) =>
      matches([kind, name, ...reads, ...writes.map(table => table.name)].join(' '), search),
    )
  const [sources, views, sinks] = $derived([found(objects.sources), found(objects.views), found(objects.sinks)] as const)

  let visibleSources = $state.raw<SqlObject[]>([])
  let visibleViews = $state.raw<SqlObject[]>([])
  const counts = useRowCounts(() => [...(views.length ? visibleViews : []), ...(sources.length ? visibleSources : [])])

  const gapsOf = (object: SqlObject) => (object.kind === 'view' ? [] : object.status.gaps)
  const alarmOf = (object: SqlObject) =>
    object.warnings.find(isAlarm)?.message ??
    gapsOf(object)
      .map(gap => `Gap: ${gap.cause}`)
      .at(0)
  const usualDetails = (object: SqlObject) =>
    object.kind === 'view' ? object.replacement && 'Its replacement is being built.' : object.status.database
</script>

{#snippet start(object: SqlObject)}
  {const { text, tone } = $derived(object.state)}
  <td><a href={objectAddress(object.kind, object.name)}><Text text={object.name} marks={search.split(/\s+/)} /></a></td>
  <td class={tone === 'ok' && alarmOf(object) ? 'warn' : tone}>{text}</td>
{/snippet}

{#snippet end(object: SqlObject)}
  {const alarm = $derived(alarmOf(object))}
  {const details = $derived(alarm ?? object.state.cause ?? object.warnings[0]?.message ?? usualDetails(object) ?? '')}
  {const items = $derived(menuOf(object, actionsOf(object, objects, frame)))}
  <td class={['wide', alarm ? 'warn' : 'muted']} title={details}><Text text={details} /></td>
  <td class="right">
    {#if items.length}<Menu label="Actions for {object.kind} {object.name}" class="button icon quiet" {items} />{/if}
  </td>
{/snippet}

<PageHead
  title="Sources, views and sinks"
  facts={isLoaded
    ? [plural(objects.sources.length, 'source'), plural(objects.views.length, 'view'), plural(objects.sinks.length, 'sink')]
    : []}
>
  {#if !isAbsent}
    <ActionButton label="Create source" forbidden={frame.forbidden('ALTER')} onclick={() => openForm('create-source')} />
    <ActionButton primary label="Create view" forbidden={frame.forbidden()} onclick={() => openForm('create-view')} />
    <ActionButton label="Create sink" forbidden={frame.forbidden('ALTER')} onclick={() => openForm('create-sink')} />
  {/if}
</PageHead>

{#if isAbsent}
  <Empty title="No SQL service">
    <p>Run the service <code>sql</code> beside the console, or set <code>headwater.console.sql.url</code>.</p>
  </Empty>
{:else}
  <Notices />
  <div class="toolbar"><Search label="Search names and tables" /></div>
  <div class="scroll">
    {#if context.connectors.pending || context.views.pending}
      <Skeleton />
    {:else}
      {#if sources.length}
        <Table
          label="Sources"
          columns={SOURCES}
          rows={sources}
          key={({ name }) => name}
          onvisible={rows => (visibleSources = rows)}
        >
          {#snippet row(source)}
            {@render start(source)}
            <td class="wide right">
              {#if source.delayMs === null}<Amount value={null} />{:else}{duration(source.delayMs)}{/if}
            </td>
            <td class="wide right"><RowTotal tables={source.writes} {counts} /></td>
            <td class="wide"><Amount value={source.status.retainedBytes} unit="bytes" /></td>
            <td class="wide"><Links items={objects.dependantsOf(source.writes)} /></td>
            {@render end(source)}
          {/snippet}
        </Table>
        <div class="space"></div>
      {/if}
      {#if views.length}
        <Table label="Views" columns={VIEWS} rows={views} key={({ name }) => name} onvisible={rows => (visibleViews = rows)}>
          {#snippet row(view)}
            {@render start(view)}
            <td class="wide right"><Amount value={view.query?.lag} /></td>
            <td class="wide right"><RowTotal tables={view.writes} {counts} /></td>
            <td class="wide"><Links items={view.reads} /></td>
            <td class="wide"><Links items={objects.dependantsOf(view.writes)} /></td>
            {@render end(view)}
          {/snippet}
        </Table>
        <div class="space"></div>
      {/if}
      {#if sinks.length}
        <Table label="Sinks" columns={SINKS} rows={sinks} key={({ name }) => name}>
          {#snippet row(sink)}
            {@render start(sink)}
            <td class="wide right"><Amount value={sink.status.lag} /></td>
            <td class="wide right"><Amount value={sink.status.gaps.length} /></td>
            <td class="wide"><Links items={sink.reads} /></td>
            <td class="wide"><Text text={sink.status.tables[0]?.databaseTable ?? ''} /></td>
            {@render end(sink)}
          {/snippet}
        </Table>
      {/if}
      {#if isLoaded && !objects.all.length}
        <Empty title="No sources, views or sinks yet">
          <p>
            A <b>source</b> keeps tables equal to those of PostgreSQL, MySQL or MariaDB. A <b>view</b> keeps the result of a query
            over tables and streams up to date. A <b>sink</b> writes a view or a table into a database.
          </p>
        </Empty>
      {:else if search && !sources.length && !views.length && !sinks.length}
        <Empty title="Nothing matches “{search}”" />
      {/if}
    {/if}
  </div>
{/if}

<style>
  .space {
    height: 24px;
  }
</style>
