<!-- @component Previews a reset for each partition, and applies exactly what it has shown. -->
<script lang="ts">
  import { pause, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { Group, OffsetChange, ResetTarget } from '$lib/api/types'
  import { exact, plural } from '$lib/text/numbers'
  import { fromInput, toInput, zone } from '$lib/text/time'
  import Choice from '$lib/ui/Choice.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Table from '$lib/ui/Table.svelte'

  let { group, onreset, onclose }: { group: Group; onreset: () => Promise<void>; onclose: () => void } = $props()

  const NUMBER_HINT = 'Enter a whole number of at most 18 digits.'

  let type = $state<ResetTarget['type']>('time')
  let time = $state(toInput(Date.now() - 3_600_000))
  let by = $state('-100')
  let offset = $state('0')
  let topic = $state('')
  let partitions = $state('')

  const id = $derived(group.summary.id)
  const members = $derived(group.summary.members)
  const badPartitions = $derived(!!topic && /[^\d\s,]|\d{10}/.test(partitions))
  const target = $derived.by((): ResetTarget | undefined => {
    if (type === 'time') return time ? { type, time: fromInput(time) } : undefined
    if (type === 'shift') return /^[+-]?\d{1,18}$/.test(by.trim()) ? { type, by } : undefined
    if (type === 'offset') return /^\d{1,18}$/.test(offset.trim()) ? { type, offset } : undefined
    return { type }
  })
  const plan = new Resource(
    signal => {
      // The offsets move until the last member has left, so the preview is taken again then.
      void members
      if (!target || badPartitions) return
      const request = { target, topic: topic || undefined, partitions: topic ? partitions.match(/\d+/g)?.map(Number) : undefined }
      return pause(150, signal).then(() => api.group(id).previewReset(request, signal))
    },
    { keep: true },
  )
  const changes = $derived(plan.data?.changes.filter(change => change.old !== change.new) ?? [])

  function effect(change: OffsetChange): string {
    if (change.old === null || change.new === null) return change.old === change.new ? 'no change' : 'first offset'
    const moved = BigInt(change.new) - BigInt(change.old)
    return moved < 0 ? `reads ${exact(-moved)} again` : moved > 0 ? `skips ${exact(moved)}` : 'no change'
  }

  async function apply() {
    try {
      await api.group(id).setOffsets({ changes })
      await onreset()
    } catch (error) {
      plan.refresh()
      throw error
    }
  }
</script>

<Sheet
  title="Reset offsets of {id}"
  submit="Reset {plural(changes.length, 'partition')}"
  width={620}
  ready={!members && !plan.pending && !plan.error && changes.length > 0}
  onsubmit={apply}
  {onclose}
>
  {#if members}<p class="warn" role="alert">
      This group has {plural(members, 'member')}. Offsets can be reset only after all have stopped.
    </p>{/if}
  <Choice
    label="Target"
    options={[
      ['time', 'Time'],
      ['start', 'Start'],
      ['end', 'End'],
      ['shift', 'Shift'],
      ['offset', 'Offset'],
    ]}
    bind:value={type}
  />
  {#if type === 'time'}
    <Field label="First record at or after ({zone()})"><input type="datetime-local" step="1" bind:value={time} required /></Field>
  {:else if type === 'shift'}
    <Field label="Shift by" hint="A negative number reads records again." error={!target && NUMBER_HINT}>
      <input class="mono" bind:value={by} />
    </Field>
  {:else if type === 'offset'}
    <Field label="Offset in each partition" error={!target && NUMBER_HINT}>
      <input class="mono" bind:value={offset} />
    </Field>
  {/if}
  <div class="pair">
    <Field label="Topic">
      <select bind:value={topic}>
        <option value="">All topics</option>{#each group.summary.topics as name (name)}<option>{name}</option>{/each}
      </select>
    </Field>
    <Field label="Partitions" error={badPartitions && 'Enter numbers such as 0, 3.'}>
      <input bind:value={partitions} disabled={!topic} placeholder="All" />
    </Field>
  </div>
  {#if target && !badPartitions}
    <Load resource={plan} what="the preview" rows={4}>
      {#snippet children({ reads_again, skips, changes: all })}
        <p class="lead" role="status">
          {#if reads_again}Reads {plural(reads_again, 'record')} again.{/if}
          {#if skips}<span class="warn">Skips {plural(skips, 'record')}.</span>{/if}
          {#if !changes.length}No offset changes.{/if}
        </p>
        <div class="preview">
          <Table
            label="Preview"
            columns={[{ title: 'Partition' }, { title: 'Old → new', right: true }, { title: 'Effect' }]}
            rows={all}
            key={change => `${change.topic} ${change.partition}`}
          >
            {#snippet row(change)}
              <td class="wraps">{change.topic} <span class="muted">·</span> {change.partition}</td>
              <td class="right mono wraps"><span class="muted">{change.old ?? 'none'} →</span> {change.new ?? 'none'}</td>
              <td class={['wraps', { muted: change.old === change.new }]}>{effect(change)}</td>
            {/snippet}
          </Table>
        </div>
      {/snippet}
    </Load>
  {/if}
  {#snippet status()}You can undo this while the group has no members.{/snippet}
</Sheet>

<style>
  .preview {
    margin: -8px -16px 0;
  }
</style>
