<!-- @component A field for each setting, by group. At first only the important ones, and those with a value or a problem. -->
<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity'
  import type { Config, Validation } from '$lib/api/connect'
  import { visible } from '$lib/text/safe'
  import Field from '$lib/ui/Field.svelte'
  import Text from '$lib/ui/Text.svelte'

  type Entry = Validation['configs'][number]
  interface Props {
    entries: Entry[]
    config: Config
    isSecret: (name: string) => boolean
    /** Whether a setting without a value shows its errors. */
    showsMissing: boolean
    onchange: (name: string, value: string) => void
  }
  let { entries, config, isSecret, showsMissing, onchange }: Props = $props()

  /** Kafka ranks these low, but records in another format than the worker's default fail the connector. */
  const FORMAT = ['value.converter', 'value.converter.schemas.enable']
  const FORMAT_HINT = ' For plain JSON, name JsonConverter and turn its schemas off. For text, name StringConverter.'

  let showsAll = $state(false)
  /** A field stays when its value is deleted. */
  const edited = new SvelteSet<string>()

  const all: Entry[] = $derived.by(() => {
    const listed = entries.map(({ value }) => value.name)
    const others = [...new Set([...Object.keys(config), ...edited])].filter(name => !listed.includes(name))
    const unlisted = others.map(name => ({
      definition: null,
      value: { name, recommended_values: [], errors: [], value: null, visible: true },
    }))
    return [...entries, ...unlisted].filter(({ value }) => !['name', 'connector.class'].includes(value.name))
  })
  const isShown = ({ definition, value }: Entry) =>
    showsAll ||
    definition?.importance === 'HIGH' ||
    FORMAT.includes(value.name) ||
    value.name in config ||
    edited.has(value.name) ||
    value.errors.length ||
    value.warnings
  const hintOf = (name: string, definition: Entry['definition']) =>
    `${definition?.required ? 'Required. ' : ''}${definition?.documentation ?? ''}${name === FORMAT[0] ? FORMAT_HINT : ''}`
  const groupOf = ({ definition }: Entry) => (definition ? (definition.group ?? 'Settings') : 'Other settings')
  const groups = $derived([...new Set(all.filter(isShown).map(groupOf))])

  function change(name: string, value: string) {
    edited.add(name)
    onchange(name, value)
  }
</script>

{#each groups as group (group)}
  <fieldset class="stack">
    <legend><h3 class="muted"><Text text={group} /></h3></legend>
    {#each all.filter(entry => groupOf(entry) === group && isShown(entry)) as { definition, value: { name, recommended_values, errors, warnings } } (name)}
      {const value = $derived(config[name] ?? '')}
      {const options = $derived(
        definition?.type === 'BOOLEAN' ? ['true', 'false'] : definition?.type === 'LIST' ? [] : recommended_values,
      )}
      {const error = $derived((showsMissing || name in config) && errors.join(' '))}
      <Field label={visible(name)} hint={hintOf(name, definition)} {error}>
        {#if options.length}
          <select {value} onchange={event => change(name, event.currentTarget.value)}>
            <option value="">{definition?.default_value ? `Default: ${definition.default_value}` : ''}</option>
            {#each new Set([...options, value].filter(Boolean)) as option (option)}<option value={option}>{option}</option>{/each}
          </select>
        {:else}
          <input
            type={isSecret(name) ? 'password' : 'text'}
            {value}
            placeholder={definition?.default_value}
            aria-invalid={!!error}
            spellcheck="false"
            autocomplete={isSecret(name) ? 'new-password' : 'off'}
            oninput={event => change(name, event.currentTarget.value)}
          />
        {/if}
      </Field>
      {#each warnings ?? [] as warning, index (index)}<p class="note">
          <span class="warn">Warning: <Text text={warning} /></span>
        </p>{/each}
    {/each}
  </fieldset>
{/each}
{#if entries.length}
  <div>
    <button type="button" class="link" onclick={() => (showsAll = !showsAll)}>
      {showsAll ? 'Show fewer settings' : `Show all ${all.length} settings`}
    </button>
  </div>
{/if}

<style>
  legend {
    padding: 8px 0;
  }
</style>
