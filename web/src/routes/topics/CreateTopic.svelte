<script lang="ts">
  import { goto } from '$app/navigation'
  import { topicAddress } from '$lib/address'
  import { pause, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { CreateTopic } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { exact, MAX_INT32 } from '$lib/text/numbers'
  import Choice from '$lib/ui/Choice.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'

  let { onclose }: { onclose: () => void } = $props()

  const RETENTIONS = [
    ['', "The broker's default"],
    ['3600000', '1 hour'],
    ['86400000', '1 day'],
    ['604800000', '7 days'],
    ['2592000000', '30 days'],
    ['-1', 'Forever'],
  ]

  const frame = useFrame()
  let name = $state('')
  let partitions = $state<number | null>(null)
  let replicas = $state<number | null>(null)
  let cleanup = $state<'delete' | 'compact'>('delete')
  let retention = $state('')
  let more = $state('')

  const lines = $derived(
    more
      .split('\n')
      .map(line => line.trim())
      .filter(Boolean),
  )
  const badLine = $derived(lines.find(line => line.indexOf('=') < 1))
  const outOfRange = (value: number | null, most: number) =>
    value !== null &&
    !(Number.isInteger(value) && value >= 1 && value <= most) &&
    `Enter a whole number from 1 to ${exact(most)}.`
  const badPartitions = $derived(outOfRange(partitions, MAX_INT32))
  const badReplicas = $derived(outOfRange(replicas, 32_767))
  const isValid = $derived(!badLine && !badPartitions && !badReplicas)
  const request: CreateTopic = $derived({
    name: name.trim(),
    partitions: partitions ?? undefined,
    replication_factor: replicas ?? undefined,
    settings: {
      ...(cleanup === 'compact' ? { 'cleanup.policy': cleanup } : retention ? { 'retention.ms': retention } : {}),
      ...Object.fromEntries(lines.map(line => line.split(/\s*=\s*(.*)/))),
    },
  })
  const check = new Resource(signal => {
    const trial = { ...request, validate_only: true }
    return trial.name && isValid ? pause(400, signal).then(() => api.createTopic(trial, signal)) : undefined
  })

  async function create() {
    await api.createTopic(request)
    showToast(`Created ${request.name}`)
    frame.cluster.refresh()
    await goto(topicAddress(request.name), { replaceState: true })
  }
</script>

<Sheet title="Create a topic" submit="Create" ready={isValid && !check.error} onsubmit={create} {onclose}>
  <Field label="Name" hint="Letters, digits, dots, underscores and hyphens.">
    <input bind:value={name} required spellcheck="false" autocomplete="off" data-autofocus />
  </Field>
  <div class="pair">
    <Field label="Partitions" hint="The most consumers that can share the work." error={badPartitions}>
      <input type="number" min="1" bind:value={partitions} placeholder="Default" />
    </Field>
    <Field label="Replication factor" hint="The copies of each partition." error={badReplicas}>
      <input type="number" min="1" bind:value={replicas} placeholder="Default" />
    </Field>
  </div>
  <Choice
    label="Cleanup policy"
    options={[
      ['delete', 'Delete old records'],
      ['compact', 'Keep the latest of each key'],
    ]}
    bind:value={cleanup}
  />
  {#if cleanup === 'delete'}
    <Field label="Retention">
      <select bind:value={retention}>
        {#each RETENTIONS as [value, label] (value)}<option {value}>{label}</option>{/each}
      </select>
    </Field>
  {/if}
  <Field label="More settings" hint="One name=value on each line." error={badLine && `“${badLine}” is not name=value.`}>
    <textarea class="mono" rows="3" bind:value={more} spellcheck="false"></textarea>
  </Field>
  {#if check.error}<ErrorNote what="This topic cannot be created" error={check.error} flush />{/if}
</Sheet>
