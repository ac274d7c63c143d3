<!-- @component Confirms a destructive action. The content states its consequence; `name` has to be typed. -->
<script lang="ts">
  import type { Snippet } from 'svelte'
  import { Action } from '$lib/api/resource.svelte'
  import { visible } from '$lib/text/safe'
  import ErrorNote from './ErrorNote.svelte'
  import Modal from './Modal.svelte'
  import Submit from './Submit.svelte'
  import Text from './Text.svelte'

  interface Props {
    title: string
    verb: string
    name?: string
    /** False while the content's own fields are incomplete. */
    ready?: boolean
    onconfirm: () => Promise<unknown>
    onclose: () => void
    children: Snippet
  }
  let { title, verb, name = '', ready: isComplete = true, onconfirm, onclose, children }: Props = $props()

  const action = new Action()
  let typed = $state('')
  const ready = $derived(isComplete && typed.trim() === visible(name).trim())
</script>

<Modal label={title} {onclose}>
  <form class="stack padded" onsubmit={event => event.preventDefault()}>
    <h2 class="lead"><Text text={title} /></h2>
    {@render children()}
    {#if name}
      <label class="stack">
        <span class="muted">Type <code><Text text={name} /></code> to confirm</span>
        <input class="mono" bind:value={typed} autocomplete="off" spellcheck="false" />
      </label>
    {/if}
    {#if action.error}<ErrorNote what="{verb} failed" error={action.error} flush />{/if}
    <div class="inline">
      <span class="grow"></span>
      <button type="button" class="button" onclick={onclose}>Cancel</button>
      <Submit label={verb} danger disabled={!ready || action.running} onsend={() => action.run(onconfirm)} />
    </div>
  </form>
</Modal>

<style>
  form {
    overflow-wrap: anywhere;
  }
  label {
    gap: 4px;
  }
  code {
    color: var(--text);
  }
</style>
