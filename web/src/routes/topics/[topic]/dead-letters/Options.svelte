<!-- @component The less common options of a redrive. Each is a parameter of the address. -->
<script lang="ts">
  import { parameter, setParameters } from '$lib/address'
  import { fromInput, toInput, zone } from '$lib/text/time'
  import Field from '$lib/ui/Field.svelte'

  const setTime = (name: string, text: string) => setParameters({ [name]: text && fromInput(text) })
</script>

{#snippet input(name: string, hint = '')}
  <input
    value={parameter(name)}
    placeholder={hint}
    spellcheck="false"
    onchange={event => setParameters({ [name]: event.currentTarget.value })}
  />
{/snippet}

{#snippet time(name: string, label: string)}
  <Field label="{label} ({zone()})">
    <input
      type="datetime-local"
      step="1"
      value={parameter(name) && toInput(Number(parameter(name)))}
      onchange={event => setTime(name, event.currentTarget.value)}
    />
  </Field>
{/snippet}

{#snippet choice(name: string, label: string, disabled = false)}
  <label class="inline">
    <input
      type="checkbox"
      {disabled}
      checked={!!parameter(name)}
      onchange={event => setParameters({ [name]: event.currentTarget.checked })}
    />
    {label}
  </label>
{/snippet}

<section aria-label="Options">
  <div class="stack">
    <Field label="Only from the topic">{@render input('source', 'Any')}</Field>
    <div class="inline wrap">{@render time('since', 'Since')}{@render time('until', 'Before')}</div>
    {@render choice('again', 'Also records that have failed again')}
    {@render choice('trust_offsets', 'Also records that only their offset identifies')}
    {@render choice('allow_duplicates', 'Also letters that may have been sent before a restore')}
  </div>
  <div class="stack">
    <Field label="Topic for letters that name no source">{@render input('to')}</Field>
    {@render choice('ignore_source', 'Send all letters there', !parameter('to'))}
    {@render choice('keep_timestamps', 'Keep the original timestamps')}
  </div>
  <div class="stack">
    <div class="pair">
      <Field label="Replace in each value">{@render input('old')}</Field>
      <Field label="With">{@render input('new')}</Field>
    </div>
    <Field label="Edits" hint="One on each line. A path without = removes the field or header.">
      <textarea
        class="mono"
        rows="2"
        spellcheck="false"
        placeholder="value.count=5"
        value={parameter('edits')}
        onchange={event => setParameters({ edits: event.currentTarget.value })}></textarea>
    </Field>
  </div>
</section>

<style>
  section {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(340px, 100%), 1fr));
    gap: 16px 32px;
    margin-bottom: 8px;
    padding: 16px;
    border-block: 1px solid var(--line);
    background: var(--panel);
  }
</style>
