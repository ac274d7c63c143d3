<!-- @component An editor for a new schema or version, which the registry checks as one types. -->
<script lang="ts">
  import { untrack } from 'svelte'
  import { goto } from '$app/navigation'
  import { subjectAddress } from '$lib/address'
  import { registry, type Schema, type SchemaType, type Version } from '$lib/api/registry'
  import { pause, Resource } from '$lib/api/resource.svelte'
  import { useFrame } from '$lib/frame/context'
  import Choice from '$lib/ui/Choice.svelte'
  import Editor from '$lib/ui/Editor.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import { addVersion } from './register'
  import { lineOf, reasonsOf, sourceOf } from './subjects'

  let {
    subject,
    latest,
    onclose,
    onregistered,
  }: { subject: string; latest?: Version; onclose: () => void; onregistered?: () => void } = $props()

  const TEMPLATES: Record<SchemaType, string> = {
    AVRO: '{"type":"record","name":"Event","fields":[{"name":"id","type":"string"}]}',
    PROTOBUF: 'syntax = "proto3";\n\nmessage Event {\n  string id = 1;\n}',
    JSON: '{"type":"object","properties":{"id":{"type":"string"}},"additionalProperties":false}',
  }
  const template = (schemaType: SchemaType) => sourceOf({ schemaType, schema: TEMPLATES[schemaType] })

  const frame = useFrame()
  let name = $state(untrack(() => subject))
  let type = $state(untrack(() => latest?.schemaType ?? 'AVRO'))
  let text = $state(untrack(() => (latest ? sourceOf(latest) : template(type))))

  const schema: Schema = $derived({ schema: text, schemaType: type, references: latest?.references })
  const unchanged = $derived(!!latest && text === sourceOf(latest))
  const check = new Resource(
    signal => {
      const [api, trial] = [registry.subject(name.trim()), schema]
      return name.trim() && !unchanged ? pause(300, signal).then(() => api.check(trial, signal)) : undefined
    },
    { keep: true },
  )
  const config = new Resource(signal => latest && registry.subject(subject).compatibility(signal))
  const isInvalid = $derived(!!check.error || !!check.data?.messages?.some(message => message.startsWith('Invalid schema')))
  const reasons = $derived(
    check.error ? [check.error.message] : check.data?.is_compatible === false ? reasonsOf(check.data.messages ?? []) : [],
  )
  const problem = $derived(reasons.length && !check.pending ? { message: reasons[0], line: lineOf(reasons[0], text) } : undefined)

  function changeType(next: SchemaType) {
    if (text === template(type)) text = template(next)
    type = next
  }

  async function register() {
    const version = await addVersion(name.trim(), schema)
    showToast(`Registered version ${version}`)
    frame.subjects.refresh()
    onregistered?.()
    await goto(subjectAddress(name.trim()), { replaceState: true })
  }
</script>

<Sheet
  title={latest ? `New version of ${subject}` : 'Register a schema'}
  submit="Register"
  width={720}
  ready={!unchanged && !problem}
  onsubmit={register}
  {onclose}
>
  {#if !latest}
    <Field label="Subject" hint="TOPIC-value for the values of a topic, TOPIC-key for its keys.">
      <input bind:value={name} required spellcheck="false" autocomplete="off" data-autofocus />
    </Field>
    <Choice
      label="Format"
      options={[
        ['AVRO', 'Avro'],
        ['PROTOBUF', 'Protobuf'],
        ['JSON', 'JSON Schema'],
      ]}
      value={type}
      onchange={changeType}
    />
  {/if}
  <Editor
    label="Schema"
    bind:value={text}
    json={type !== 'PROTOBUF'}
    height={Math.max(240, innerHeight - (latest ? 280 : 410))}
    {problem}
  />
  <div class="verdict" role="status">
    {#if reasons.length || check.data?.is_compatible === false}
      <b class="bad">{isInvalid ? 'Not accepted' : 'Not compatible'}</b>
      {#each reasons as reason, index (index)}<p><Text text={reason} multiline /></p>{/each}
    {:else if check.data && config.data?.compatibilityLevel === 'NONE'}
      <b class="warn">Compatibility was not checked</b>
      <p>The schema is valid, but this subject's compatibility is NONE.</p>
    {:else if check.data}
      <b class="ok">{latest && config.data ? `Compatible with version ${latest.version}` : 'The registry accepts this schema'}</b>
    {:else}
      <span class="muted">The registry checks the schema as you type.</span>
    {/if}
  </div>
</Sheet>

<style>
  .verdict {
    overflow-wrap: anywhere;
  }
</style>
