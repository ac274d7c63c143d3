<!-- @component A form at the right edge. A failure of `onsubmit` is shown above the buttons, and closing asks before it drops typed text. -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x'
  import type { Snippet } from 'svelte'
  import { Action } from '$lib/api/resource.svelte'
  import ErrorNote from './ErrorNote.svelte'
  import { mayDiscard, protectWork } from './forms'
  import Modal from './Modal.svelte'
  import Submit from './Submit.svelte'
  import Text from './Text.svelte'

  interface Props {
    title: string
    onclose: () => void
    /** The label of the button that submits. */
    submit?: string
    onsubmit?: () => Promise<unknown>
    ready?: boolean
    width?: number
    children: Snippet
    status?: Snippet
  }
  let { title, onclose, submit, onsubmit, ready = true, width = 480, children, status }: Props = $props()

  const action = new Action()
  /** Whether text was typed since the form was opened or last sent. */
  let hasWork = false
  protectWork(() => hasWork)

  function noteTyping({ target }: Event) {
    hasWork ||= !!onsubmit && !(target as Element).matches('select, [type=checkbox], [type=radio], [type=file]')
  }

  async function send() {
    const hadWork = hasWork
    hasWork = false
    await action.run(onsubmit!)
    if (action.error) hasWork ||= hadWork
  }

  function mayClose() {
    hasWork &&= !mayDiscard()
    return !hasWork
  }
  const close = () => mayClose() && onclose()
</script>

<Modal label={title} {onclose} {mayClose} sheet {width}>
  <form onsubmit={event => event.preventDefault()} oninput={noteTyping}>
    <div class="top inline">
      <h2 class="lead grow clip"><Text text={title} /></h2>
      <button type="button" class="button icon quiet" aria-label="Close" onclick={close}><X /></button>
    </div>
    <div class="scroll stack padded">{@render children()}</div>
    {#if action.error}<ErrorNote what="{submit} failed" error={action.error} />{/if}
    {#if submit}
      <div class="bottom inline">
        <div class="grow note" role="status">{@render status?.()}</div>
        <button type="button" class="button" onclick={close}>Cancel</button>
        <Submit label={submit} disabled={!ready || action.running} onsend={send} />
      </div>
    {/if}
  </form>
</Modal>

<style>
  form {
    display: flex;
    flex-direction: column;
    height: 100%;
  }
  .top {
    height: 48px;
    padding: 0 8px 0 16px;
    border-bottom: 1px solid var(--line);
  }
  .stack {
    gap: 16px;
  }
  .bottom {
    padding: 12px 16px;
    border-top: 1px solid var(--line);
  }
</style>
