<!-- @component Replaces the footer while several records are selected. -->
<script lang="ts">
  import { setParameters } from '$lib/address'
  import { Failure } from '$lib/api/client'
  import { api } from '$lib/api/routes'
  import { useFrame } from '$lib/frame/context'
  import { plural } from '$lib/text/numbers'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import TopicInput from '$lib/ui/TopicInput.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import { useTopic } from '../context'
  import Damage from '../Damage.svelte'
  import { parseRecordKey } from './records'

  let { checked, onclear }: { checked: string[]; onclear: () => void } = $props()

  const frame = useFrame()
  const topic = useTopic()
  let open = $state(false)
  let destination = $state(topic.name)
  // The key's producer may hash differently, so a copy within the topic stays in its partition.
  let keepPartition = $derived(destination === topic.name)
  let isForced = $state(false)
  const isOwned = $derived(destination === topic.name && !!topic.owner)
  /** The doubts about the partitions of the keys that were written. */
  let doubts = $state<string[]>([])

  async function produce() {
    // In the order of the log, whatever the order of the selection.
    const records = checked.map(key => parseRecordKey(key)!).sort((a, b) => Number(BigInt(a.offset) - BigInt(b.offset)))
    const { written, error, warnings } = await api
      .topic(destination, isOwned && isForced)
      .copy({ source_topic: topic.name, records, keep_partition: keepPartition })
    if (error) throw new Failure({ ...error, message: `${written} of ${records.length} records were written. ${error.message}` })
    showToast(`Produced ${plural(written, 'record')} to ${destination}`)
    if (destination === topic.name) topic.revision.value++
    doubts = warnings
    if (!doubts.length) onclear()
  }
</script>

<div class="foot">
  <b role="status">{plural(checked.length, 'record')} selected</b>
  <button type="button" class="link" disabled={!!frame.forbidden()} title={frame.forbidden()} onclick={() => (open = true)}>
    Produce again…
  </button>
  {#if checked.length === 2}<button
      type="button"
      class="link"
      onclick={() => setParameters({ compare: checked[0], record: checked[1] })}
    >
      Compare
    </button>{/if}
  <button type="button" class="link" onclick={onclear}>Clear</button>
</div>

{#if doubts.length}
  <Sheet title="The records were produced" onclose={onclear}>
    {#each doubts as doubt (doubt)}<p class="warn" role="alert">{doubt}</p>{/each}
  </Sheet>
{:else if open}
  <Sheet
    title="Produce {plural(checked.length, 'record')} again"
    submit="Produce"
    ready={!isOwned || isForced}
    onclose={() => (open = false)}
    onsubmit={produce}
  >
    <p>Keys, values and headers are copied byte for byte. The copies get new timestamps.</p>
    <Field label="To topic"><TopicInput bind:value={destination} /></Field>
    <label class="inline"><input type="checkbox" bind:checked={keepPartition} /> Keep each record's partition number</label>
    {#if isOwned}<Damage verb="Produce" bind:isForced />{/if}
  </Sheet>
{/if}

<style>
  .foot {
    gap: 16px;
    background: var(--selected);
  }
</style>
