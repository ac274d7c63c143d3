<script lang="ts">
  import Editor from '$lib/ui/Editor.svelte'
  import Text from '$lib/ui/Text.svelte'
  import type { Draft } from './draft'

  let {
    label,
    draft = $bindable(),
    error,
    large = false,
  }: { label: string; draft: Draft; error: string | null | undefined; large?: boolean } = $props()

  const TYPES = {
    text: 'Text',
    json: 'JSON',
    msgpack: 'MessagePack',
    int32: '32-bit integer',
    int64: '64-bit integer',
    hex: 'Hex',
    base64: 'Base64',
    null: 'Null',
  }
  const json = $derived(['json', 'msgpack', 'schema'].includes(draft.type))
  const problem = $derived(error ? { line: Number(/\bline (\d+)/.exec(error)?.[1]) || undefined, message: error } : undefined)
</script>

<div class="stack">
  <div class="inline">
    <b class="grow">{label}</b>
    <select aria-label="{label} format" bind:value={draft.type}>
      {#if draft.schema}<option value="schema">{draft.schema.label}</option>{/if}
      {#each Object.entries(TYPES) as [value, name] (value)}<option {value}>{name}</option>{/each}
    </select>
  </div>
  {#if draft.type === 'null'}
    <p class="muted">
      {large ? 'A tombstone: in a compacted topic it deletes the key.' : 'No key: any partition may get the record.'}
    </p>
  {:else if large || json}
    <Editor {label} bind:value={draft.text} {json} {problem} height={large ? 300 : 88} />
  {:else}
    <input
      class="mono"
      aria-label={label}
      aria-invalid={!!error}
      bind:value={draft.text}
      placeholder={draft.original ? '' : 'No key'}
      spellcheck="false"
      autocomplete="off"
      {@attach input => input.focus()}
    />
  {/if}
  {#if draft.schema && draft.text && !['schema', 'hex', 'base64', 'null'].includes(draft.type)}
    <p class="warn">The topic's readers cannot decode this format. Choose {draft.schema.label}.</p>
  {/if}
  {#if error}<p class="bad" role="alert"><Text text={error} multiline /></p>{/if}
</div>

<style>
  .stack {
    gap: 4px;
    overflow-wrap: anywhere;
  }
  .inline select {
    max-width: 70%;
    border-color: transparent;
    color: var(--accent);
    text-align: right;
  }
</style>
