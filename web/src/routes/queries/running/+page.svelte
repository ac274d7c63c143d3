<script lang="ts">
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { editorAddress, groupAddress, objectAddress, parameter } from '$lib/address'
  import type { Job, Subject } from '$lib/api/platform'
  import { Action, REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { sql, type RunningQuery } from '$lib/api/sql'
  import { useFrame } from '$lib/frame/context'
  import { describeFreshness } from '$lib/platform/freshness'
  import Graph from '$lib/platform/Graph.svelte'
  import Problems from '$lib/platform/Problems.svelte'
  import { matches } from '$lib/text/safe'
  import { identifier } from '$lib/text/sql'
  import Amount from '$lib/ui/Amount.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Menu, { type MenuItem } from '$lib/ui/Menu.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import Head from '../Head.svelte'
  import { execute } from '../script.svelte'

  const TONES = { RUNNING: 'ok', PAUSED: 'warn', ERROR: 'bad' }

  const frame = useFrame()
  const queries = new Resource(sql.queries, { everyMs: REFRESH_MS })
  const action = new Action()
  let terminating = $state.raw<RunningQuery>()

  const search = $derived(parameter('q'))
  const isListed = ({ kind, name }: Subject) => kind === 'query' && matches(name, search)
  // The report does not have the queries of a server that `sql.url` names.
  const unreported = $derived(queries.data?.filter(query => !frame.platform.jobs.some(job => job.group === query.group)) ?? [])
  const problems = $derived([
    ...frame.platform.problems.filter(problem => isListed(problem.subject)),
    ...unreported.flatMap(({ id, error }) =>
      error ? { severity: 'critical', title: `Query ${id} has failed`, detail: error, record: null } : [],
    ),
  ])
  const asJob = ({ id, state, sourceTopics, sinkTopic, group, freshness }: RunningQuery): Job => ({
    subject: { kind: 'query', name: id },
    state: ({ RUNNING: 'running', PAUSED: 'paused', ERROR: 'failed' } as const)[state],
    inputs: sourceTopics,
    outputs: sinkTopic ? [sinkTopic] : [],
    dead_letter_topic: null,
    group,
    freshness,
  })

  const stateOf = ({ state, error, freshness }: RunningQuery) =>
    freshness ? describeFreshness(freshness) : { text: state.toLowerCase(), tone: TONES[state], cause: error }
  /** The name of a view has no backquotes of its own. */
  const viewAddress = (view: string, action?: string) => objectAddress('view', view.replaceAll('`', ''), action)

  const columns: Column<RunningQuery>[] = [
    { title: 'Query', sort: query => query.id },
    { title: 'State', width: 88, sort: query => stateOf(query).text },
    { title: 'Statement', wide: true },
    { title: 'Created by', width: 140, wide: true },
    { title: 'Skipped', width: 88, right: true, wide: true, sort: query => query.skippedRecords },
    { title: 'Lag', width: 76, right: true, sort: query => query.lag },
    { title: 'Actions', width: 60, right: true, untitled: true },
  ]

  async function change(verb: string, { id }: RunningQuery, done: string) {
    await execute(`${verb} ${identifier(id)};`)
    showToast(done)
    terminating = undefined
    await Promise.all([queries.refresh(), frame.report.refresh()])
  }

  function menu(query: RunningQuery): MenuItem[] {
    const forbidden = frame.forbidden()
    return [
      { label: 'Open in the editor', run: () => goto(editorAddress(query.statement)) },
      ...(query.state === 'ERROR'
        ? [{ label: 'Restart', forbidden, run: () => action.run(() => change('RESUME', query, 'Restarted the query')) }]
        : []),
      query.state === 'PAUSED'
        ? { label: 'Resume', forbidden, run: () => action.run(() => change('RESUME', query, 'Resumed the query')) }
        : { label: 'Pause', forbidden, run: () => action.run(() => change('PAUSE', query, 'Paused the query')) },
      {
        label: query.view ? 'Drop the view…' : 'Terminate',
        forbidden,
        danger: true,
        divided: true,
        run: () => (query.view ? goto(viewAddress(query.view, 'drop')) : (terminating = query)),
      },
    ]
  }
</script>

<Head queries={queries.data?.length} />

{#if action.error}<ErrorNote what="The change failed" error={action.error} />{/if}
<div class="toolbar"><Search label="Search queries" /></div>
<div class="scroll">
  <Load resource={queries} what="the queries">
    {#snippet children(all)}
      {const rows = $derived(all.filter(query => matches(query.id, search)))}
      {#if problems.length}<div class="toolbar"><div class="grow"><Problems {problems} /></div></div>{/if}
      {#if rows.length}
        <Table label="Running queries" {columns} {rows} key={query => query.id}>
          {#snippet row(query)}
            {const { text, tone, cause } = $derived(stateOf(query))}
            <td><a href={query.view ? viewAddress(query.view) : groupAddress(query.group)}><Text text={query.id} /></a></td>
            <td class={tone} title={cause}>{text}</td>
            <td class="wide mono" title={query.statement}><Text text={query.statement.replace(/\s+/g, ' ')} /></td>
            <td class="wide muted"><Text text={query.createdBy} /></td>
            <td class="wide right warn"><Amount value={query.skippedRecords} /></td>
            <td class="right"><Amount value={query.lag} /></td>
            <td class="right"><Menu label="Actions for {query.id}" class="button icon quiet" items={menu(query)} /></td>
          {/snippet}
        </Table>
        <h2 class="heading">Pipeline</h2>
        <Graph focus={isListed} unreported={unreported.map(asJob)} />
      {:else if all.length}
        <Empty title="No query matches “{search}”" />
      {:else}
        <Empty title="No query is running">
          <p>
            <code>CREATE STREAM … AS SELECT</code> and <code>CREATE TABLE … AS SELECT</code> in the
            <a href="{base}/queries">editor</a> start a query that keeps a topic up to date.
          </p>
        </Empty>
      {/if}
    {/snippet}
  </Load>
</div>

{#if terminating}
  {const query = $derived(terminating)}
  <Confirm
    title="Terminate {query.id}?"
    verb="Terminate"
    name={query.id}
    onconfirm={() => change('TERMINATE', query, 'Terminated the query')}
    onclose={() => (terminating = undefined)}
  >
    <p>This deletes the query's state and offsets. The records that it has written stay.</p>
  </Confirm>
{/if}
