<script lang="ts">
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { parameter, recordAddress, setParameters } from '$lib/address'
  import { Action, REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { useFrame } from '$lib/frame/context'
  import { describeKind, describePace } from '$lib/groups/pace'
  import { describeSubject } from '$lib/platform/report'
  import { count, duration, plural, rate } from '$lib/text/numbers'
  import { moment } from '$lib/text/time'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import History, { type ChartSpec } from '$lib/ui/History.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Menu from '$lib/ui/Menu.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import Assignments from './Assignments.svelte'
  import ResetOffsets from './ResetOffsets.svelte'

  let { id }: { id: string } = $props()

  const CHARTS: ChartSpec[] = [
    { title: 'Lag in records', series: { lag: 'lag' }, format: count },
    { title: 'Lag in time', series: { lag_ms: 'lag' }, format: duration },
    { title: 'Records read', series: { records_read: 'read' }, format: rate },
  ]

  const frame = useFrame()
  const groupApi = $derived(api.group(id))
  const group = new Resource(signal => groupApi.describe(signal), { everyMs: REFRESH_MS })
  const summary = $derived(group.data?.summary)
  const missing = $derived(group.error?.detail.kind === 'not_found')
  const forbidden = (operation: string) => frame.forbidden(operation, group.data?.denied ?? [])

  const owner = $derived(frame.platform.owner('group', id))

  let deleting = $state(false)
  const lastReset = $derived(missing ? undefined : group.data?.last_reset)
  const undoing = new Action()

  async function afterReset() {
    await group.refresh()
    await setParameters({ reset: null })
  }

  async function undoReset() {
    await groupApi.setOffsets(lastReset!.undo)
    showToast('Restored the offsets')
    await group.refresh()
  }

  async function remove() {
    await groupApi.delete()
    showToast(`Deleted ${id}`)
    frame.cluster.refresh()
    await goto(`${base}/groups`)
  }
</script>

<PageHead
  title={id}
  parent={['Groups', `${base}/groups`]}
  facts={summary && !missing
    ? [
        owner && `owned by ${describeSubject(owner)}`,
        `${describeKind(summary)} group`,
        summary.state,
        plural(summary.members, 'member'),
        group.data?.assignor && `${group.data.assignor} assignor`,
        group.data?.coordinator !== null && `coordinator ${group.data?.coordinator}`,
      ]
    : []}
>
  {#if summary && !missing}
    <ActionButton
      primary
      label="Reset offsets"
      forbidden={forbidden('READ')}
      onclick={() => setParameters({ reset: true }, true)}
    />
    <Menu
      label="More actions"
      items={[
        {
          label: 'Delete the group…',
          danger: true,
          forbidden: forbidden('DELETE') ?? (summary.members ? 'Stop its members first.' : undefined),
          run: () => (deleting = true),
        },
      ]}
    />
  {/if}
</PageHead>

{#if lastReset}
  <div class="toolbar undo">
    <p class="grow" role="status">
      <b>The offsets of {plural(lastReset.undo.changes.length, 'partition')} were reset</b>
      ({moment(lastReset.time)}{#if lastReset.user}, by <Text text={lastReset.user} />{/if}).
    </p>
    <ActionButton
      label="Undo"
      forbidden={forbidden('READ') ?? (summary?.members ? 'Stop its members first.' : undefined)}
      onclick={() => undoing.run(undoReset)}
    />
  </div>
{/if}
{#if undoing.error}<ErrorNote what="Undo failed" error={undoing.error} />{/if}

{#if missing}
  <Empty title="There is no group {id}">
    <p>It may have been deleted, or its offsets have expired.</p>
    <a class="button" href="{base}/groups">Show all groups</a>
  </Empty>
{:else}
  <div class="scroll">
    <Load resource={group} what="the group">
      {#snippet children(data)}
        {const { pace, lag } = $derived(data.summary)}
        {const { text, tone } = $derived(describePace(data.summary))}
        <div class="answer">
          <h2 class="lead {tone === 'muted' ? '' : tone}"><Text text={text[0].toUpperCase() + text.slice(1)} /></h2>
          <p class="muted">
            {#if lag}{plural(lag, 'record')} left to read.{/if}
            {#if pace.type === 'stuck'}
              Its offset in partition {pace.partition} of {pace.topic} does not move.
              <a class="link" href={recordAddress(pace.topic, pace.partition, pace.offset)}>
                Show the record that it is stuck on
              </a>
            {/if}
          </p>
        </div>
        <History
          title="History"
          load={groupApi.history}
          charts={CHARTS}
          marks={data.rebalances?.map(rebalance => rebalance.time)}
        />
        <Assignments group={data} />
        <div class="heading">
          <h2>Rebalances</h2>
          {#if data.rebalances?.length}<span class="note">dashed in the charts</span>{/if}
        </div>
        {#if data.rebalances?.length}
          <dl class="facts events">
            {#each data.rebalances as { time, reason }, index (index)}<dt>{moment(time)}</dt>
              <dd><Text text={reason} /></dd>{/each}
          </dl>
        {:else}
          <p class="events muted">
            {data.rebalances
              ? 'None since its coordinator started.'
              : "Not available: Kafka's protocol does not say why a group rebalanced, and this cluster has no Headwater metrics endpoint."}
          </p>
        {/if}
        {#if parameter('reset')}<ResetOffsets
            group={data}
            onreset={afterReset}
            onclose={() => setParameters({ reset: null })}
          />{/if}
        {#if deleting}
          <Confirm title="Delete {id}?" verb="Delete the group" name={id} onconfirm={remove} onclose={() => (deleting = false)}>
            <p>
              This deletes its offsets in <b>
                {plural(data.partitions.filter(partition => partition.committed).length, 'partition')}
              </b>
              of {plural(data.summary.topics.length, 'topic')}, with {lag === null
                ? 'an unknown number of records'
                : plural(lag, 'record')} unread. A consumer that joins later starts where
              <code>{data.summary.kind === 'share' ? 'share.' : ''}auto.offset.reset</code> says.
            </p>
          </Confirm>
        {/if}
      {/snippet}
    </Load>
  </div>
{/if}

<style>
  .undo {
    border-bottom: 1px solid var(--line);
    background: var(--selected);
  }
  .answer {
    margin-bottom: -8px;
    padding: 16px 16px 0;
  }
  .events {
    padding: 0 16px 24px;
  }
</style>
