<script lang="ts">
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { groupAddress, objectAddress, parameter, setParameters } from '$lib/address'
  import { connect } from '$lib/api/connect'
  import type { ConnectorGap } from '$lib/api/platform'
  import { Action, Resource } from '$lib/api/resource.svelte'
  import { useFrame } from '$lib/frame/context'
  import Graph from '$lib/platform/Graph.svelte'
  import { bytes, plural } from '$lib/text/numbers'
  import { identifier } from '$lib/text/sql'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Menu, { type MenuItem } from '$lib/ui/Menu.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import ConnectorForm from '../ConnectorForm.svelte'
  import { describeConnector, REFRESH_MS, shortClass } from '../status'
  import Gap from './Gap.svelte'
  import Task from './Task.svelte'
  import Throughput from './Throughput.svelte'

  let { name }: { name: string } = $props()

  const frame = useFrame()
  const api = $derived(connect.connector(name))
  // Only the list has the lag.
  const all = new Resource(connect.list, { everyMs: REFRESH_MS })
  const status = $derived(all.data?.find(connector => connector.name === name))
  const exists = $derived(!!status)
  const config = new Resource(signal => (exists ? api.config(signal) : undefined))
  const job = $derived(frame.platform.job({ kind: 'connector', name }))
  const forbidden = $derived(frame.forbidden('ALTER'))
  const isHalted = $derived(status?.connector.state === 'PAUSED' || status?.connector.state === 'STOPPED')
  const hasFailed = $derived(!!status && describeConnector(status).tone === 'bad')
  /** The source or sink that owns the connector, which has its name in lower case. */
  const owner = $derived(
    config.data?.['headwater.owner']
      ? ({ kind: status?.type === 'sink' ? 'sink' : 'source', name: name.toUpperCase() } as const)
      : undefined,
  )

  let deleting = $state(false)
  let isForced = $state(false)
  const removals: MenuItem[] = $derived([
    ...(owner ? [{ label: `Drop the ${owner.kind}…`, run: () => goto(objectAddress(owner.kind, owner.name, 'drop')) }] : []),
    { label: owner ? 'Delete only the connector…' : 'Delete the connector…', run: () => ([deleting, isForced] = [true, false]) },
  ])
  const action = new Action()
  const act = (work: () => Promise<unknown>, done: string) =>
    action.run(async () => {
      await work()
      showToast(`${done} ${name}`)
      await Promise.all([all.refresh(), frame.report.refresh()])
    })

  async function acknowledge(gap: ConnectorGap) {
    await api.acknowledgeGap(gap)
    showToast(`Acknowledged a gap of ${name}`)
    await Promise.all([all.refresh(), frame.report.refresh()])
  }

  async function remove() {
    await api.delete(isForced)
    showToast(`Deleted ${name}`)
    await goto(`${base}/connectors`)
  }

  async function closeForm() {
    await config.refresh()
    await setParameters({ edit: null })
  }
</script>

<PageHead
  title={name}
  parent={['Connectors', `${base}/connectors`]}
  facts={status && [
    `${status.type} connector`,
    config.data && shortClass(config.data['connector.class'] ?? ''),
    plural(status.tasks.length, 'task'),
  ]}
>
  {#if status}
    {#if hasFailed}<ActionButton
        primary
        label="Restart failed tasks"
        {forbidden}
        onclick={() => act(() => api.restart(true), 'Restarting')}
      />{/if}
    {#if isHalted}
      <ActionButton label="Resume" {forbidden} onclick={() => act(() => api.set('resume'), 'Resuming')} />
    {:else}
      <ActionButton label="Pause" {forbidden} onclick={() => act(() => api.set('pause'), 'Pausing')} />
    {/if}
    <ActionButton label="Edit" {forbidden} onclick={() => setParameters({ edit: true }, true)} />
    <Menu
      label="More actions"
      items={[
        { label: 'Restart', forbidden, run: () => act(() => api.restart(false), 'Restarting') },
        { label: 'Stop and close its connections', forbidden, run: () => act(() => api.set('stop'), 'Stopping') },
        ...removals.map((item, index) => ({ ...item, danger: true, divided: index === 0, forbidden })),
      ]}
    />
  {/if}
</PageHead>

{#if action.error}<ErrorNote what="The request failed" error={action.error} />{/if}
<div class="scroll">
  <Load resource={all} what="the connector">
    {#if status}
      {const { text, tone } = $derived(describeConnector(status))}
      <div class="summary">
        <h2 class="lead {tone === 'muted' ? '' : tone}">{text}</h2>
        {#if owner}
          <p class="muted">
            This connector belongs to the {owner.kind}
            <a href={objectAddress(owner.kind, owner.name)}><Text text={owner.name} /></a>. Change or drop it there.
          </p>
        {/if}
        {#if typeof job?.retained_bytes === 'number'}<p class="muted">
            Its database retains {bytes(job.retained_bytes)} of log for it.
          </p>{/if}
        {#if status.lag !== null}
          <p class="muted">
            {plural(status.lag, 'record')} left to write.
            {#if job?.group}Its group is <a href={groupAddress(job.group)}><Text text={job.group} /></a>.{/if}
          </p>
        {/if}
      </div>
      {#if status.gaps?.length}
        <div class="heading"><h2>Gaps</h2></div>
        <ol>
          {#each status.gaps as gap (gap.id)}
            <Gap
              {gap}
              {forbidden}
              onrepair={() => act(() => api.repairGap(gap), 'Repairing a gap of')}
              onacknowledge={acknowledge}
            />
          {/each}
        </ol>
      {/if}
      <div class="heading"><h2>Tasks</h2></div>
      <ol>
        {#if status.connector.trace || !status.tasks.length}<Task title="Connector" run={status.connector} />{/if}
        {#each status.tasks as task (task.id)}<Task title="Task {task.id}" run={task} gaps={status.gaps} />{/each}
      </ol>
      <div class="heading"><h2>Pipeline</h2></div>
      <Graph focus={subject => subject.kind === 'connector' && subject.name === name} />
      {#if job}<Throughput {job} />{/if}
      <div class="heading"><h2>Settings</h2></div>
      <Load resource={config} what="the settings">
        {#snippet children(settings)}
          <dl class="facts section">
            {#each Object.entries(settings) as [key, value] (key)}<dt><Text text={key} /></dt>
              <dd class="mono"><Text text={value} /></dd>{/each}
          </dl>
          {#if parameter('edit')}<ConnectorForm stored={settings} onclose={closeForm} />{/if}
        {/snippet}
      </Load>
      {#if deleting}
        <Confirm
          title="Delete {name}?"
          verb="Delete the connector"
          {name}
          ready={!owner || isForced}
          onconfirm={remove}
          onclose={() => (deleting = false)}
        >
          <p>
            This stops its tasks and deletes its settings. Its topics and offsets stay, so a new connector with this name
            continues where it stopped.
          </p>
          {#if config.data?.['connector.class']?.includes('Postgres')}
            <p class="warn">Its replication slot stays too. PostgreSQL keeps all WAL until you drop the slot.</p>
          {/if}
          {#if owner}
            <p>
              It belongs to the {owner.kind}
              <Text text={owner.name} />, which cannot run without it.
              <code><Text text="DROP {owner.kind.toUpperCase()} {identifier(owner.name)}" /></code> removes both.
            </p>
            <label class="inline bad">
              <input type="checkbox" bind:checked={isForced} /> Delete it anyway, although this damages its owner
            </label>
          {/if}
        </Confirm>
      {/if}
    {:else}
      <Empty title="There is no connector {name}"><a class="button" href="{base}/connectors">Show all connectors</a></Empty>
    {/if}
  </Load>
</div>

<style>
  .summary {
    padding: 16px 16px 0;
  }
  .section {
    padding: 0 16px;
  }
  dl.section {
    padding-bottom: 24px;
  }
</style>
