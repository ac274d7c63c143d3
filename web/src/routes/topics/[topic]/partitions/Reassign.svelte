<!-- @component Plans a topic's replicas for a replication factor and a set of brokers. Each partition's result can be edited. -->
<script lang="ts">
  import { untrack } from 'svelte'
  import { Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { Partition } from '$lib/api/types'
  import { bytes, plural, sum } from '$lib/text/numbers'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Table from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import { useTopic } from '../context'

  const props: { partitions: Partition[]; onclose: () => unknown } = $props()

  const topic = useTopic()
  // The server refuses the changes if the replicas are no longer these.
  const partitions = untrack(() => props.partitions)
  const cluster = new Resource(api.brokers)
  const settings = new Resource(topic.api.settings)
  const available = $derived(cluster.data?.brokers.filter(broker => broker.up).map(broker => broker.id) ?? [])
  let brokers = $derived(available)
  let factor = $state<number | null>(partitions[0].replicas.length)

  const plan = new Resource(
    signal =>
      cluster.data &&
      topic.api.previewReassignment({ brokers, replication_factor: Math.max(0, Math.floor(factor ?? 0)) }, signal),
  )
  let texts = $derived<Record<number, string>>(
    Object.fromEntries(plan.data?.map(change => [change.partition, change.new.join(', ')]) ?? []),
  )
  const rows = $derived(
    partitions.map(({ partition, replicas, leader, size_bytes }) => {
      const text = texts[partition] ?? replicas.join(', ')
      const ids = text
        .split(/[\s,]+/)
        .filter(Boolean)
        .map(Number)
      const added = ids.filter(id => !replicas.includes(id))
      const isValid = ids.length > 0 && new Set(ids).size === ids.length && added.every(id => available.includes(id))
      return {
        partition,
        old: replicas,
        new: ids,
        text,
        isValid,
        leader,
        copied: added.length ? added.length * (size_bytes ?? NaN) : 0,
      }
    }),
  )
  const changes = $derived(rows.filter(row => row.new.join() !== row.old.join()))
  const invalid = $derived(changes.find(row => !row.isValid))
  const copied = $derived(sum(changes, row => row.copied))
  const leaderless = partitions.filter(partition => partition.leader === null).length
  const minInSync = $derived(Number(settings.data?.find(setting => setting.name === 'min.insync.replicas')?.value ?? 1))

  async function submit() {
    await topic.api.reassign(changes.map(row => ({ partition: row.partition, old: row.old, new: row.new })))
    showToast(`Reassigning ${plural(changes.length, 'partition')}`)
    await props.onclose()
  }
</script>

<Sheet
  title="Reassign {topic.name}"
  submit="Reassign"
  ready={changes.length > 0 && !invalid}
  onsubmit={submit}
  onclose={props.onclose}
>
  <Field label="Replication factor" error={plan.error?.message}>
    <input type="number" min="1" bind:value={factor} required data-autofocus />
  </Field>
  <fieldset class="inline wrap">
    <legend><b>Brokers</b></legend>
    {#each cluster.data?.brokers ?? [] as { id, up, rack } (id)}
      <label class="inline">
        <input type="checkbox" value={id} disabled={!up} bind:group={brokers} />
        Broker {id} <span class="note"><Text text={up ? (rack ?? '') : 'down'} /></span>
      </label>
    {/each}
  </fieldset>
  {#if cluster.error}<ErrorNote what="Could not load the brokers" error={cluster.error} flush />{/if}
  <p class="muted">
    The first replica is the preferred leader. Old replicas are deleted after the new ones are in sync. The copying is not
    throttled.
  </p>
  {#if changes.some(row => row.isValid && row.new.length < minInSync)}<p class="warn">
      Some partitions would have fewer replicas than min.insync.replicas={minInSync}.
    </p>{/if}
  {#if leaderless}<p class="warn">
      {plural(leaderless, 'partition has', 'partitions have')} no leader to copy from, and must wait until a broker with its records
      is back.
    </p>{/if}
  <Table
    label="Replicas"
    columns={[{ title: 'Partition', width: 84 }, { title: 'Now' }, { title: 'Afterwards' }]}
    {rows}
    key={row => row.partition}
  >
    {#snippet row({ partition, old, text, isValid, leader })}
      <td>{partition}</td>
      <td class="muted">{old.join(', ')}</td>
      <td>
        <input
          aria-label="Replicas of partition {partition}"
          aria-invalid={!isValid}
          disabled={leader === null}
          value={text}
          oninput={event => (texts = { ...texts, [partition]: event.currentTarget.value })}
        />
      </td>
    {/snippet}
  </Table>
  {#snippet status()}
    {#if invalid}<span class="bad">Partition {invalid.partition} needs distinct brokers that are up.</span>
    {:else}{plural(changes.length, 'partition changes', 'partitions change')}, {Number.isNaN(copied)
        ? 'an unknown amount'
        : bytes(copied)} to copy{/if}
  {/snippet}
</Sheet>

<style>
  td input {
    width: 100%;
  }
</style>
