<!-- @component The button that sends its form, as Ctrl+Enter does. It is no submit button, because Enter in a field would press that. -->
<script lang="ts">
  import { isInTopDialog } from './forms'

  let {
    label,
    disabled,
    danger = false,
    onsend,
  }: { label: string; disabled: boolean; danger?: boolean; onsend: () => void } = $props()

  let button: HTMLButtonElement

  function send() {
    if (!disabled && button.form!.reportValidity()) onsend()
  }

  function sendOnControlEnter(event: KeyboardEvent) {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey) || !isInTopDialog(button)) return
    event.preventDefault()
    event.stopPropagation()
    if (!event.repeat) send()
  }
</script>

<svelte:window onkeydowncapture={sendOnControlEnter} />

<button bind:this={button} type="button" class={['button', danger ? 'danger' : 'primary']} {disabled} onclick={send}>
  {label}
</button>
