<!-- @component Produces the records of a file, which the server reads and counts first. -->
<script lang="ts">
  import { Failure } from '$lib/api/client'
  import { pause, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { DecimalSign, ImportFormat, ImportQuery } from '$lib/api/types'
  import { bytes, plural } from '$lib/text/numbers'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import { useTopic } from '../context'
  import Damage from '../Damage.svelte'

  let { onclose }: { onclose: () => void } = $props()

  const MAX_BYTES = 8 * 1024 * 1024
  const FORMATS: Record<ImportFormat, string> = {
    json: 'JSON Lines or a JSON array',
    avro_json: "Avro's JSON encoding (avro-json)",
    csv: 'CSV with a header row',
    database_text: 'Tab-separated text of PostgreSQL or MySQL (database-text)',
    lines: 'Lines of text',
    download: 'A download, or JSON of headwater consume',
  }

  const topic = useTopic()
  const schemas = new Resource(topic.api.schemas)
  let files = $state<FileList>()
  let format = $state<ImportFormat | ''>('')
  let keyField = $state('')
  let useSchema = $state(true)
  let useKeySchema = $state(true)
  let skipColumns = $state('')
  let decimalSeparator = $state<DecimalSign | ''>('')
  let nullText = $state('')
  let inferTypes = $state(false)
  let keepSchemaIds = $state(false)
  let keepPartitions = $state(true)
  let keepTimestamps = $state(true)
  let isForced = $state(false)
  /** It outlasts a check, so that the options of a format stay while they are changed. */
  let detected = $state<ImportFormat | null>(null)

  const file = $derived(files?.[0])
  const tooLarge = $derived(!!file && file.size > MAX_BYTES)
  const schema = $derived(schemas.data?.value)
  const keySchema = $derived(schemas.data?.key)
  const shownFormat = $derived(format || detected)
  const query: ImportQuery = $derived({
    format: format || undefined,
    file_name: file?.name,
    null_text: nullText,
    infer_types: inferTypes,
    keep_schema_ids: keepSchemaIds,
    key_field: keyField.trim(),
    schema_id: useSchema ? schema?.outline.id : undefined,
    key_schema_id: useKeySchema ? keySchema?.outline.id : undefined,
    skip_columns: skipColumns,
    decimal_separator: decimalSeparator || undefined,
    repartition: !keepPartitions,
    new_timestamps: !keepTimestamps,
  })
  const check = new Resource(signal => {
    const [body, trial] = [file, { ...query, validate_only: true }]
    return body && !tooLarge ? pause(200, signal).then(() => topic.api.import(body, trial, signal)) : undefined
  })

  $effect(() => {
    if (check.data) detected = check.data.format
  })

  async function send() {
    const { written, records, error } = await api.topic(topic.name, isForced).import(file!, query)
    topic.revision.value++
    topic.details.refresh()
    if (error) throw new Failure({ ...error, message: `${written} of ${records} records were written. ${error.message}` })
    showToast(`Produced ${plural(written, 'record')}`)
    onclose()
  }
</script>

<Sheet
  title="Produce from a file"
  submit={check.data ? `Produce ${plural(check.data.records, 'record')}` : 'Produce'}
  ready={!schemas.pending && !!check.data?.records && (!topic.owner || isForced)}
  onsubmit={send}
  {onclose}
>
  <Damage verb="Produce" bind:isForced />
  <Field
    label="File"
    hint="At most 8 MiB. Nothing is written unless the whole file is valid."
    error={tooLarge && `This file has ${bytes(file!.size)}; the limit is 8 MiB. Use “headwater produce” for larger ones.`}
  >
    <input type="file" bind:files onchange={() => (detected = null)} required data-autofocus />
  </Field>
  <Field label="Format">
    <select bind:value={format}>
      <option value="">Detect{check.data?.format && !format ? `: ${FORMATS[check.data.format]}` : ''}</option>
      {#each Object.entries(FORMATS) as [value, label] (value)}<option {value}>{label}</option>{/each}
    </select>
  </Field>
  {#if shownFormat === 'download'}
    <label class="inline"><input type="checkbox" bind:checked={keepPartitions} /> Keep each record's partition number</label>
    <label class="inline">
      <input type="checkbox" bind:checked={keepTimestamps} /> Keep the timestamps, from which retention counts
    </label>
    <label class="inline">
      <input type="checkbox" bind:checked={keepSchemaIds} /> Keep the schema ids, whatever they mean in this cluster
    </label>
  {:else}
    <Field label="Key field" hint="The field or column that becomes each record's key.">
      <input class="mono" bind:value={keyField} placeholder="No key" />
    </Field>
  {/if}
  {#if file && ['csv', 'database_text'].includes(shownFormat ?? 'csv')}
    <Field label="Null text" hint="An unquoted cell that means null, such as NULL.">
      <input class="mono" bind:value={nullText} placeholder="None" />
    </Field>
    <Field label="Columns to leave out" hint="Separated by commas.">
      <input class="mono" bind:value={skipColumns} placeholder="None" />
    </Field>
    {#if !(schema && useSchema)}
      <label class="inline">
        <input type="checkbox" bind:checked={inferTypes} /> Write numbers and booleans as such; codes like 007 stay text
      </label>
    {/if}
    {#if inferTypes || (schema && useSchema)}
      <Field label="Decimal separator">
        <select bind:value={decimalSeparator}>
          <option value="">Detect</option>
          <option value="point">Point: 1,234.5</option>
          <option value="comma">Comma: 1.234,5</option>
        </select>
      </Field>
    {/if}
  {/if}
  {#if schemas.error}<ErrorNote what="Could not look up the topic's schemas" error={schemas.error} flush />{/if}
  {#if keySchema}<label class="inline">
      <input type="checkbox" bind:checked={useKeySchema} /> Encode keys with {keySchema.subject}, version {keySchema.version}
    </label>{/if}
  {#if schema}<label class="inline">
      <input type="checkbox" bind:checked={useSchema} /> Encode with {schema.subject}, version {schema.version}
    </label>{/if}
  {#if check.data?.preview.length}
    <section aria-label="The first values">
      {#each check.data.preview as value, index (index)}<p class="mono preview">{value}</p>{/each}
    </section>
  {/if}
  {#each check.data?.warnings ?? [] as warning (warning)}<p class="warn">{warning}</p>{/each}
  {#if check.error}<ErrorNote what="This file cannot be produced" error={check.error} flush />{/if}
</Sheet>

<style>
  .preview {
    margin: 0;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  input[type='file'] {
    padding: 24px 16px;
    border: 1px dashed var(--edge);
    border-radius: var(--radius);
  }
  ::file-selector-button {
    height: var(--control);
    margin-right: 12px;
    padding: 0 10px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--panel);
    color: inherit;
    font: inherit;
    font-weight: 500;
  }
</style>
