<!-- @component SQL to read and to copy. -->
<script lang="ts">
  import Copy from '@lucide/svelte/icons/copy'
  import Text from './Text.svelte'
  import { copy } from './toasts.svelte'

  let { text }: { text: string } = $props()
</script>

<figure aria-label="Statement">
  <pre class="grow"><Text {text} multiline /></pre>
  <button type="button" class="button icon quiet" aria-label="Copy the statement" onclick={() => copy(text, 'the statement')}>
    <Copy />
  </button>
</figure>

<style>
  figure {
    display: flex;
    gap: 8px;
    padding: 4px 4px 4px 12px;
    border-radius: var(--radius);
    background: var(--panel);
  }
  pre {
    padding: 4px 0;
  }
</style>
