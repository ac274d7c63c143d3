<!-- @component Creates or edits a connector. The fields are the settings that the worker lists for its class, transforms and converters. -->
<script lang="ts">
  import { untrack } from 'svelte'
  import { goto } from '$app/navigation'
  import { connectorAddress } from '$lib/address'
  import { connect, HIDDEN, type Config, type Validation } from '$lib/api/connect'
  import { Action, pause, Resource } from '$lib/api/resource.svelte'
  import { plural } from '$lib/text/numbers'
  import Choice from '$lib/ui/Choice.svelte'
  import Editor from '$lib/ui/Editor.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import ClassPicker from './ClassPicker.svelte'
  import { changes, fromJson, looksSecret, toJson } from './config'
  import Settings from './Settings.svelte'
  import { shortClass } from './status'

  let { stored, onclose }: { stored?: Config; onclose: () => unknown } = $props()

  let config = $state.raw<Config>(untrack(() => stored ?? {}))
  let view = $state<'form' | 'json'>('form')
  /** The settings when the JSON view was opened, whose passwords it hides. */
  let behindJson: Config = {}
  let json = $state('')
  let jsonError = $state<string>()
  let checked = $state.raw<{ config: Config; validation: Validation }>()
  let formerClass = ''
  const checking = new Action()

  const classes = new Resource(connect.classes)
  // Without a name the worker does not connect to the external system, which must not see half-typed passwords.
  const typed = new Resource(
    signal => {
      const trial = { ...config, name: '' }
      return config['connector.class'] ? pause(250, signal).then(() => connect.validate(trial, signal)) : undefined
    },
    { keep: true },
  )
  const isChecked = $derived(checked?.config === config)
  const entries = $derived((isChecked ? checked?.validation : typed.data)?.configs ?? [])
  const problems = $derived(entries.flatMap(({ value }) => (isChecked || value.name !== 'name' ? value.errors : [])))
  const warnings = $derived(entries.flatMap(({ value }) => value.warnings ?? []))
  const hasHidden = $derived(Object.values(config).some(value => value.includes(HIDDEN)))
  const ready = $derived(!!config.name && !!config['connector.class'] && !jsonError)
  const current = $derived(config['connector.class'] ?? '')
  const errorOf = (name: string) => isChecked && entries.find(({ value }) => value.name === name)?.value.errors.join(' ')
  const isSecret = (name: string) => {
    const definition = entries.find(({ value }) => value.name === name)?.definition
    return definition ? definition.type === 'PASSWORD' : looksSecret(name)
  }

  function set(name: string, value: string) {
    const changed = { ...config, [name]: value }
    if (!value) delete changed[name]
    config = changed
  }

  /** The settings of one class mean nothing to another, and can have its password. */
  function choose(name: string) {
    const alias = (full: string) => shortClass(full).replace(/Connector$/, '')
    const isAnother = !!formerClass && alias(name) !== alias(formerClass)
    if (isAnother) config = config.name ? { name: config.name } : {}
    set('connector.class', name)
  }

  function leaveClass() {
    formerClass = current
    set('connector.class', '')
  }

  function show(next: typeof view) {
    behindJson = config
    json = toJson(config, isSecret)
    view = next
    jsonError = undefined
  }

  function readJson(text: string) {
    json = text
    try {
      config = fromJson(text, behindJson)
      jsonError = undefined
    } catch (error) {
      jsonError = (error as Error).message
    }
  }

  async function check(): Promise<boolean> {
    const trial = config
    const [validation, taken] = await Promise.all([connect.validate(trial), stored ? [] : connect.names()])
    // The worker validates for creations and changes alike, so it accepts any existing name.
    if (taken.some(name => name === trial.name.trim()))
      validation.configs
        .find(({ value }) => value.name === 'name')
        ?.value.errors.push('A connector with this name exists already.')
    checked = { config: trial, validation }
    return validation.configs.every(({ value }) => !value.errors.length)
  }

  async function submit() {
    const changed = changes(stored ?? {}, config)
    const incomplete = Object.keys(changed).find(name => changed[name]?.includes(HIDDEN))
    if (incomplete) throw new Error(`Enter the password in ${incomplete} again.`)
    if (!hasHidden && !(await check())) throw new Error('Correct the settings first.')
    await (stored ? connect.connector(stored.name).change(changed) : connect.create(config))
    showToast(`${stored ? 'Saved' : 'Created'} ${config.name}`)
    await (stored ? onclose() : goto(connectorAddress(config.name.trim()), { replaceState: true }))
  }
</script>

<Sheet
  title={stored ? `Edit ${stored.name}` : 'Create a connector'}
  submit={stored ? 'Save' : 'Create'}
  width={640}
  {ready}
  onsubmit={submit}
  {onclose}
>
  <Choice
    label="View"
    options={[
      ['form', 'Form'],
      ['json', 'JSON'],
    ]}
    value={view}
    onchange={show}
  />
  {#if view === 'json'}
    <Editor label="Settings" bind:value={() => json, readJson} json height={Math.max(240, innerHeight - 360)} />
    {#each jsonError ? [jsonError] : problems as problem, index (index)}<p class="bad" role="alert">
        <Text text={problem} />
      </p>{/each}
    {#each warnings as warning, index (index)}<p class="warn"><Text text={warning} /></p>{/each}
  {:else}
    {#if !stored}
      <Field label="Name" error={errorOf('name')}>
        <input
          bind:value={() => config.name ?? '', name => set('name', name)}
          spellcheck="false"
          autocomplete="off"
          data-autofocus
        />
      </Field>
    {/if}
    {#if current}
      <div class="inline">
        <p class="grow clip" title={current}>
          <b><Text text={shortClass(current)} /></b> <span class="note"><Text text={current} /></span>
        </p>
        <button type="button" class="button" onclick={leaveClass}>Change the class</button>
      </div>
      {#if errorOf('connector.class')}<p class="bad" role="alert"><Text text={errorOf('connector.class') || ''} /></p>{/if}
    {:else if classes.data}
      <ClassPicker plugins={classes.data} onchoose={choose} />
    {/if}
    {#if classes.error}<ErrorNote what="Could not load the classes" error={classes.error} flush />{/if}
    <!-- The definitions move each field to its group, which replaces an input that is being typed in. -->
    {#if !current || typed.data || typed.error}
      {#key current}<Settings {entries} {config} {isSecret} showsMissing={isChecked} onchange={set} />{/key}
    {/if}
  {/if}
  {#if typed.error ?? checking.error}<ErrorNote
      what="Could not check the settings"
      error={(typed.error ?? checking.error)!}
      flush
    />{/if}
  {#snippet status()}
    <div class="inline">
      {#if !hasHidden}<button
          type="button"
          class="button"
          disabled={!ready || checking.running}
          onclick={() => checking.run(check)}
        >
          Check
        </button>{/if}
      {#if checking.running}Connecting…
      {:else if isChecked && problems.length}<b class="bad">{plural(problems.length, 'problem')}</b>
      {:else if isChecked}<b class="ok">
          The settings work{warnings.length ? `, with ${plural(warnings.length, 'warning')}` : ''}
        </b>
      {:else}{hasHidden ? 'Saving checks the settings.' : 'Connects, and changes nothing.'}{/if}
    </div>
  {/snippet}
</Sheet>
