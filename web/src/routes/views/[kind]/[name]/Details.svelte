<!-- @component The page of one source, view or sink. -->
<script lang="ts">
  import { base } from '$app/paths'
  import type { Subject } from '$lib/api/platform'
  import { useFrame } from '$lib/frame/context'
  import Graph from '$lib/platform/Graph.svelte'
  import Problems from '$lib/platform/Problems.svelte'
  import { subjectKey } from '$lib/platform/report'
  import { bytes, duration, plural } from '$lib/text/numbers'
  import { literal } from '$lib/text/sql'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Menu from '$lib/ui/Menu.svelte'
  import Name from '$lib/ui/Name.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Statement from '$lib/ui/Statement.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { actionsOf, menuOf, openForm } from '../../actions'
  import { useViews } from '../../context'
  import Links from '../../Links.svelte'
  import Notices from '../../Notices.svelte'
  import { isAlarm, type SqlObject } from '../../objects'
  import { useRowCounts } from '../../rows.svelte'
  import RowTotal from '../../RowTotal.svelte'
  import { choiceOf, createSink, createSource } from '../../statements'
  import Gaps from './Gaps.svelte'
  import Rows from './Rows.svelte'
  import SourceTables from './SourceTables.svelte'

  let { object }: { object: SqlObject } = $props()

  /** The problems of the services' report that the state, the warnings and the gaps do not show already. */
  const isFurther = (kind: string) => !/-(failed|stopped|retrying|gap|inexact|waiting)$/.test(kind)

  const frame = useFrame()
  const context = useViews()
  const counts = useRowCounts(() => [object])
  const { kind, name, state } = $derived(object)
  const view = $derived(object.kind === 'view' ? object : undefined)
  const status = $derived(object.kind === 'view' ? undefined : object.status)
  const subject: Subject = $derived(status ? { kind: 'connector', name: status.connector } : { kind: 'query', name })
  const problems = $derived(frame.platform.problemsOf(subject).filter(problem => isFurther(problem.kind)))
  const lag = $derived(view?.query?.lag ?? status?.lag)
  const ageMs = $derived(view?.summary.freshness?.age_ms)
  const hasAlarm = $derived(object.warnings.some(isAlarm) || !!status?.gaps.length)

  const actions = $derived(actionsOf(object, context.objects, frame))
  const first = $derived(actions.find(action => action.id === 'resume') ?? actions.find(action => action.id !== 'drop'))
  const others = $derived(actions.filter(action => action !== first))

  const statement = $derived.by(() => {
    if (!status) return view?.query?.statementText
    const [url, tables] = [literal(status.database), status.tables.map(choiceOf)]
    return kind === 'source' ? createSource(name, url, tables) : createSink(name, object.reads[0], url, tables[0])
  })
</script>

<PageHead
  title={name}
  parent={['Sources, views and sinks', `${base}/views`]}
  facts={[view ? 'materialized view' : kind, status?.database]}
>
  {#if first}<ActionButton
      primary={first.id !== 'pause'}
      label={first.label}
      forbidden={first.forbidden}
      onclick={() => openForm(first.id, object)}
    />{/if}
  {#if others.length}<Menu label="More actions" items={menuOf(object, others)} />{/if}
</PageHead>

<Notices />
<div class="scroll">
  <section class="stack summary" aria-label="State">
    <div>
      <h2 class="lead {state.tone === 'ok' && hasAlarm ? 'warn' : state.tone === 'muted' ? '' : state.tone}">
        The {kind} is {state.text}{status?.gaps.length ? `, with ${plural(status.gaps.length, 'gap')}` : ''}
      </h2>
      {#if state.cause}<p><Text text={state.cause} /></p>{/if}
    </div>
    {#each object.warnings as warning (warning.message)}
      <p class="warning">
        {#if isAlarm(warning)}<b class="warn">Warning:</b>{:else}<b class="muted">
            {warning.acknowledged ? 'Acknowledged' : 'Advice'}:
          </b>{/if}
        <Text text={warning.message} multiline />
      </p>
    {/each}
    {#if problems.length}<Problems {problems} />{/if}
    <dl class="facts">
      {#if object.kind === 'source' && object.delayMs !== null}
        <dt>Delay</dt>
        <dd>{duration(object.delayMs)} <span class="note">since it was last proved to have all changes of the database</span></dd>
      {/if}
      {#if typeof ageMs === 'number'}
        <dt>Age</dt>
        <dd>
          {duration(ageMs)} <span class="note">since its rows were last proved to have all changes of their databases</span>
        </dd>
      {/if}
      {#if typeof lag === 'number'}
        <dt>Lag</dt>
        <dd>{plural(lag, 'offset')}</dd>
      {/if}
      {#if typeof status?.retainedBytes === 'number'}
        <dt>Retained log</dt>
        <dd>{bytes(status.retainedBytes)} <span class="note">that the database keeps for this source</span></dd>
      {/if}
      {#if kind !== 'sink'}
        <dt>Rows</dt>
        <dd><RowTotal tables={object.writes} {counts} /></dd>
      {/if}
      {#if kind !== 'source'}
        <dt>Reads</dt>
        <dd><Links items={object.reads} /></dd>
      {/if}
      {#if kind === 'sink'}
        <dt>Writes</dt>
        <dd><Text text={status?.tables[0].databaseTable ?? ''} /></dd>
      {:else}
        <dt>Used by</dt>
        <dd><Links items={context.objects.dependantsOf(object.writes)} /></dd>
      {/if}
      {#if view}
        <dt>Topic</dt>
        <dd class="link"><Name kind="topic" name={view.summary.topic} /></dd>
      {:else if status}
        <dt>Connector</dt>
        <dd class="link"><Name kind="connector" name={status.connector} /></dd>
      {/if}
      {#each object.facts as [label, value] (label)}
        <dt>{label}</dt>
        <dd><Text text={value} /></dd>
      {/each}
    </dl>
  </section>

  {#if status && kind === 'source'}<SourceTables {status} {counts} />{/if}
  {#if status?.gaps.length}<Gaps {status} />{/if}

  {#if statement}
    <div class="heading">
      <h2>SQL</h2>
      {#if status}<span class="note">Derived from the catalog, which has no credentials or URL parameters.</span>{/if}
    </div>
    <div class="section"><Statement text={statement} /></div>
  {/if}
  {#if view?.replacement}
    <div class="heading">
      <h2>Replacement</h2>
      <span class="note">The view switches to this query once it has caught up.</span>
    </div>
    <div class="section"><Statement text={view.replacement.statementText} /></div>
  {/if}
  {#if view}<Rows {view} {counts} />{/if}

  <div class="heading"><h2>Pipeline</h2></div>
  <Graph focus={other => subjectKey(other) === subjectKey(subject)}>
    {#snippet empty()}<p class="muted">The services' report does not have this {kind} yet.</p>{/snippet}
  </Graph>
</div>

<style>
  .summary {
    padding: 16px 16px 0;
    overflow-wrap: anywhere;
  }
  .warning {
    white-space: pre-line;
  }
  .section {
    padding: 0 16px;
  }
</style>
