<!-- @component Adding partitions, emptying and deleting, each with its consequence in numbers. -->
<script lang="ts">
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { api } from '$lib/api/routes'
  import type { Topic } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { groupLabel } from '$lib/platform/report'
  import { preferences } from '$lib/preferences.svelte'
  import { bytes, MAX_INT32, plural } from '$lib/text/numbers'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import { useTopic } from './context'
  import Damage from './Damage.svelte'

  let { action, details, onclose }: { action: 'partitions' | 'empty' | 'delete'; details: Topic; onclose: () => void } = $props()

  const frame = useFrame()
  const topic = useTopic()
  topic.details.refresh()
  const { stats } = $derived(details)
  const partitions = $derived(details.partitions.length)
  const owner = $derived(frame.platform.owner('topic', topic.name))
  const isInternal = $derived(details.internal || !!owner)
  let total = $derived(partitions + 1)
  let isForced = $state(false)
  const ready = $derived(!topic.owner || isForced)
  const changes = $derived(api.topic(topic.name, isForced))

  async function finish(done: string) {
    showToast(done)
    onclose()
    topic.revision.value++
    await topic.details.refresh()
  }

  async function remove() {
    await changes.delete()
    showToast(`Deleted ${topic.name}`)
    preferences.pinnedTopics = preferences.pinnedTopics.filter(name => name !== topic.name)
    frame.cluster.refresh()
    await goto(`${base}/topics`)
  }

  const size = $derived.by(() => {
    if (details.tiers) return '(also from remote storage)'
    return stats.size_bytes === null ? '' : `(${bytes(stats.size_bytes)})`
  })
</script>

{#snippet consequence()}
  {const readers = $derived(stats.readers.map(reader => groupLabel(frame.platform, reader.group)))}
  <p>
    This deletes <b>{stats.records === null ? 'all records' : `up to ${plural(stats.records, 'record')}`}</b>
    {size} in {plural(partitions, 'partition')}, and cannot be undone.
    {#if readers.length}<b>{plural(readers.length, 'group reads', 'groups read')} it:</b>
      <Text text={readers.slice(0, 5).join(', ')} />{readers.length > 5
        ? ', …'
        : '.'}{:else if !isInternal && stats.has_all_readers}No group reads it.{/if}
    {#if !stats.has_all_readers}<span class="warn">Some groups cannot be looked up, and may read it.</span>{/if}
  </p>
  {#if isInternal}
    <p class="bad">
      This is an internal topic{#if owner}, owned by <b><Text text={frame.platform.describe(owner)} /></b>{/if}. The state that is
      stored in it will be lost.
    </p>
  {/if}
{/snippet}

{#if action === 'partitions'}
  <Sheet
    title="Add partitions"
    submit="Add {plural(Math.max(0, total - partitions), 'partition')}"
    {onclose}
    {ready}
    onsubmit={() => changes.addPartitions({ total }).then(() => finish('Added the partitions'))}
  >
    <Field label="Partitions afterwards" hint="{topic.name} has {plural(partitions, 'partition')} now.">
      <input type="number" min={partitions + 1} max={MAX_INT32} bind:value={total} required data-autofocus />
    </Field>
    <p class="warn">
      Partitions cannot be removed again. Most keys will hash to another partition, so their new records can be read before their
      old ones.
    </p>
    <Damage verb="Add partitions" bind:isForced />
  </Sheet>
{:else if action === 'empty'}
  <Confirm
    title="Empty {topic.name}?"
    verb="Empty the topic"
    name={topic.name}
    {onclose}
    {ready}
    onconfirm={() => changes.empty({}).then(() => finish(`Emptied ${topic.name}`))}
  >
    {@render consequence()}
    <p class="muted">The topic and its settings stay, and offsets continue where they are.</p>
    <Damage verb="Empty the topic" bind:isForced />
  </Confirm>
{:else}
  <Confirm title="Delete {topic.name}?" verb="Delete the topic" name={topic.name} {ready} {onclose} onconfirm={remove}>
    {@render consequence()}
    <Damage verb="Delete the topic" bind:isForced />
  </Confirm>
{/if}
