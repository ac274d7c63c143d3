<script lang="ts">
  import { parameter, setParameters } from '$lib/address'
  import { connect, type Connector } from '$lib/api/connect'
  import { Resource } from '$lib/api/resource.svelte'
  import { useFrame } from '$lib/frame/context'
  import { plural } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Amount from '$lib/ui/Amount.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Name from '$lib/ui/Name.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import ConnectorForm from './ConnectorForm.svelte'
  import { describeConnector, describeProgress, REFRESH_MS } from './status'

  const COLUMNS: Column<Connector>[] = [
    { title: 'Connector', sort: ({ name }) => name },
    { title: 'Type', width: 88, wide: true, sort: ({ type }) => type },
    { title: 'State', width: 110, sort: connector => describeConnector(connector).text },
    { title: 'Tasks', width: 80, right: true, wide: true },
    { title: 'Lag', width: 88, right: true, sort: ({ lag }) => lag },
    { title: 'Topics', width: 160, wide: true },
    { title: 'Details', wide: true },
  ]

  const frame = useFrame()
  const connectors = new Resource(connect.list, { everyMs: REFRESH_MS })
  const absent = $derived(connectors.error?.detail.kind === 'unsupported')
  const search = $derived(parameter('q'))
  const rows = $derived((connectors.data ?? []).filter(({ name }) => matches(name, search)))
  const failed = $derived(connectors.data?.filter(connector => describeConnector(connector).tone === 'bad').length)

  function topicsOf({ name }: Connector): string[] {
    const job = frame.platform.job({ kind: 'connector', name })
    return job ? [...job.inputs, ...job.outputs].slice(0, 8) : []
  }

  const problemOf = ({ name }: Connector) => frame.platform.problemsOf({ kind: 'connector', name }).at(0)

  function details(connector: Connector): string {
    const progress = connector.tasks.find(task => task.progress)?.progress
    const warning = connector.tasks.flatMap(task => task.warnings ?? [])[0]
    return (
      describeConnector(connector).cause?.split('\n')[0] ??
      problemOf(connector)?.title ??
      (progress && describeProgress(progress)) ??
      warning ??
      ''
    )
  }
</script>

<PageHead
  title="Connectors"
  facts={connectors.data && [plural(connectors.data.length, 'connector'), !!failed && `${failed} failed`]}
>
  {#if !absent}<ActionButton
      primary
      label="Create connector"
      forbidden={frame.forbidden('ALTER')}
      onclick={() => setParameters({ create: true }, true)}
    />{/if}
</PageHead>

{#if absent}
  <Empty title="No Connect worker">
    <p>
      Run the service <code>connect</code> beside the console, or set <code>headwater.console.connect.url</code> to an existing cluster.
    </p>
  </Empty>
{:else}
  <div class="toolbar"><Search label="Search connectors" /></div>
  <div class="scroll">
    <Load resource={connectors} what="the connectors">
      {#if rows.length}
        <Table label="Connectors" columns={COLUMNS} {rows} key={({ name }) => name}>
          {#snippet row(connector)}
            {const { text, tone } = $derived(describeConnector(connector))}
            <td><Name kind="connector" name={connector.name} {search} /></td>
            <td class="wide muted">{connector.type}</td>
            <td class={tone === 'ok' && problemOf(connector) ? 'warn' : tone}>{text}</td>
            <td class="wide right">
              {connector.tasks.filter(task => task.state === 'RUNNING').length} of {connector.tasks.length}
            </td>
            <td class="right"><Amount value={connector.lag} /></td>
            <td class="wide">
              {#each topicsOf(connector) as name, index (name)}{index ? ', ' : ''}<Name kind="topic" {name} />{/each}
            </td>
            <td class="wide muted" title={details(connector)}><Text text={details(connector)} /></td>
          {/snippet}
        </Table>
      {:else if search}
        <Empty title="No connector matches “{search}”" />
      {:else}
        <Empty title="No connectors yet">
          <p>
            A connector copies data from a database or from files into topics, or back. Fill in a form, or paste the JSON that you
            use with Kafka Connect.
          </p>
        </Empty>
      {/if}
    </Load>
  </div>
  {#if parameter('create')}<ConnectorForm onclose={() => setParameters({ create: null })} />{/if}
{/if}
