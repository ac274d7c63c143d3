<!-- @component A native modal dialog, open while it is mounted. `data-autofocus` marks the element that gets the focus. -->
<script lang="ts">
  import type { Snippet } from 'svelte'
  import { isInTopDialog } from './forms'

  interface Props {
    label: string
    onclose: () => void
    /** Called before Escape closes the dialog. */
    mayClose?: () => boolean
    /** A sheet is at the right edge, and a click beside it does not discard its form. */
    sheet?: boolean
    width?: number
    children: Snippet
  }
  let { label, onclose, mayClose = () => true, sheet = false, width = 440, children }: Props = $props()

  let dialog: HTMLDialogElement

  function show(dialog: HTMLDialogElement) {
    const opener = document.activeElement as HTMLElement | null
    dialog.showModal()
    dialog.querySelector<HTMLElement>('[data-autofocus]')?.focus()
    return () => queueMicrotask(() => opener?.focus())
  }

  // A browser lets a page refuse only the first of several cancel events, but every key.
  function onkeydown(event: KeyboardEvent) {
    if (event.key === 'Escape' && !event.defaultPrevented && isInTopDialog(dialog) && !mayClose()) event.preventDefault()
  }
</script>

<svelte:window {onkeydown} />

<dialog
  bind:this={dialog}
  {@attach show}
  class={{ sheet }}
  aria-label={label}
  style:width="{width}px"
  {onclose}
  oncancel={event => event.target === dialog && event.cancelable && !mayClose() && event.preventDefault()}
  onmousedown={event => !sheet && event.detail === 1 && event.target === dialog && onclose()}
>
  {@render children()}
</dialog>

<style>
  dialog {
    max-width: calc(100vw - 32px);
    max-height: 76vh;
    margin: 12vh auto auto;
    padding: 0;
    border: 1px solid var(--outline);
    border-radius: 10px;
    background: var(--bg);
    box-shadow: var(--shadow);
    color: inherit;
  }
  dialog::backdrop {
    background: light-dark(#0f121640, #00000099);
  }
  .sheet {
    max-width: 100vw;
    height: 100dvh;
    max-height: none;
    margin: 0 0 0 auto;
    border-width: 0 0 0 1px;
    border-radius: 0;
    animation: enter 120ms ease-out;
  }
  .sheet::backdrop {
    background: light-dark(#0f121614, #0000004d);
  }
  @keyframes enter {
    from {
      translate: 24px;
    }
  }
</style>
