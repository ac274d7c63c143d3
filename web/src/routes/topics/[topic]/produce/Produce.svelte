<!-- @component The produce form: empty, from the schema's example, or a record's copy or tombstone. It stays open after sending. -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x'
  import { page } from '$app/state'
  import { setParameters, topicAddress } from '$lib/address'
  import { pause, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { NewRecord, Produced } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import Field from '$lib/ui/Field.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { DELETE_PREFIX, parseRecordKey, recordKey } from '../(messages)/records'
  import { useTopic } from '../context'
  import Damage from '../Damage.svelte'
  import { copyDraft, inputOf, isUnedited, newDraft, type Draft } from './draft'
  import DraftField from './DraftField.svelte'

  let { source, onclose }: { source: string; onclose: () => void } = $props()

  type Form = { key: Draft; value: Draft; headers: { name: string; value: Draft }[] }

  const frame = useFrame()
  const topic = useTopic()
  let form = $state<Form>()
  let partition = $state<number | null>(null)
  let produced = $state<Produced>()
  let isForced = $state(false)

  async function initialForm(key: string, signal: AbortSignal): Promise<Form> {
    const isDeletion = key.startsWith(DELETE_PREFIX)
    const id = parseRecordKey(key.replace(DELETE_PREFIX, ''))
    if (id) {
      const { key, value, headers } = await topic.api.record(id, {}, signal)
      return {
        key: copyDraft(key),
        value: isDeletion ? { type: 'null', text: '' } : copyDraft(value),
        headers: headers.map(header => ({ name: header.name, value: copyDraft(header.value) })),
      }
    }
    // Without a registry that responds, the form still produces text and JSON.
    const schemas = await topic.api.schemas(signal).catch(() => undefined)
    return {
      key: newDraft(schemas?.key, { type: 'text', text: '' }),
      value: newDraft(schemas?.value, { type: 'text', text: '' }),
      headers: [],
    }
  }
  const sourceKey = $derived(source)
  const initial = new Resource(signal => initialForm(sourceKey, signal).then(loaded => (form = loaded)))

  // The key's producer may hash differently, so a copy with the same key stays in its partition.
  const keptPartition = $derived(form && isUnedited(form.key) ? parseRecordKey(sourceKey)?.partition : undefined)
  const record: NewRecord | undefined = $derived(
    form && {
      partition: partition ?? keptPartition,
      key: form.key.type === 'text' && !form.key.text && form.key.original?.text !== '' ? { type: 'null' } : inputOf(form.key),
      value: inputOf(form.value),
      headers: form.headers
        .filter(({ name, value }) => name || value.text)
        .map(({ name, value }) => ({ name, value: inputOf(value) })),
    },
  )
  const check = new Resource(
    signal => {
      const trial = record
      return trial && pause(200, signal).then(() => topic.api.check(trial, signal))
    },
    { keep: true },
  )
  const invalid = $derived(!check.pending && !!(check.data?.key_error || check.data?.value_error || check.data?.headers_error))
  const target = $derived(check.data?.partition ?? null)
  const deletesKey = $derived(form?.value.type === 'null' && keptPartition === undefined)
  const hint = $derived.by(() => {
    if (partition !== null) return ''
    if (record?.key.type === 'null' && target === null) return 'Any partition.'
    if (deletesKey) return 'Every partition that has this key.'
    return target === null ? 'The partition of this key is looked up when you produce.' : `This key goes to partition ${target}.`
  })
  // A write searches for its key longer than the check, and can have another doubt.
  const warnings = $derived(
    [...new Set([!deletesKey && check.data?.warning, produced?.warning])].filter(warning => typeof warning === 'string'),
  )

  async function send() {
    produced = await api.topic(topic.name, isForced).produce(record!)
    if (page.url.pathname === topicAddress(topic.name)) await setParameters({ record: recordKey(produced) })
    topic.revision.value++
    topic.details.refresh()
  }
</script>

<Sheet
  title="Produce to {topic.name}"
  submit="Produce"
  width={560}
  ready={!!record && !invalid && !frame.forbidden() && (!topic.owner || isForced)}
  onsubmit={send}
  {onclose}
>
  <Damage verb="Produce" bind:isForced />
  <Load resource={initial} what="the record" rows={4}>
    {#if form}
      <DraftField label="Key" bind:draft={form.key} error={check.data?.key_error} />
      <DraftField label="Value" bind:draft={form.value} error={check.data?.value_error} large />
      <div class="stack headers">
        <div class="inline">
          <b class="grow">Headers</b><button
            type="button"
            class="link"
            onclick={() => form!.headers.push({ name: '', value: { type: 'text', text: '' } })}
          >
            Add a header
          </button>
        </div>
        {#each form.headers as header, index (header)}
          <div class="inline">
            <input class="mono" aria-label="Name of header {index + 1}" placeholder="Name" bind:value={header.name} />
            <input
              class="mono grow"
              aria-label="Value of header {index + 1}"
              placeholder="Value"
              bind:value={header.value.text}
              disabled={header.value.type === 'null'}
            />
            {#if header.value.type !== 'text'}<span class="tag">{header.value.type}</span>{/if}
            <button
              type="button"
              class="button icon quiet"
              aria-label="Remove header {index + 1}"
              onclick={() => form!.headers.splice(index, 1)}
            >
              <X />
            </button>
          </div>
        {/each}
        {#if check.data?.headers_error}<p class="bad" role="alert"><Text text={check.data.headers_error} /></p>{/if}
      </div>
      <Field label="Partition" {hint}>
        <input
          type="number"
          min="0"
          max={(topic.details.data?.partitions.length ?? 1) - 1}
          bind:value={partition}
          placeholder={keptPartition === undefined ? 'By the key' : 'That of the original'}
        />
      </Field>
      {#each warnings as warning (warning)}<p class="warn" role="alert">{warning}</p>{/each}
    {/if}
  </Load>
  {#snippet status()}
    {#if produced}<span class="ok">
        Written to partition {produced.partition} at offset {produced.offset}
      </span>{:else}{frame.forbidden() ?? 'Ctrl+Enter sends'}{/if}
  {/snippet}
</Sheet>

<style>
  .headers {
    gap: 4px;
  }
</style>
