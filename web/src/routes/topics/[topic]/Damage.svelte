<!-- @component Says that a change damages the source or view that owns the topic, and asks for consent. -->
<script lang="ts">
  import Text from '$lib/ui/Text.svelte'
  import { useTopic } from './context'

  let { verb, isForced = $bindable() }: { verb: string; isForced: boolean } = $props()

  const topic = useTopic()
  // The statement is between backquotes, and can have more of them.
  const [before, statement, after] = $derived(topic.owner?.explanation.split(/`((?:DROP|ALTER) .*)`/) ?? [])
</script>

{#if topic.owner}
  <div class="stack">
    <p>
      <Text text={before} /><code><Text text={statement ?? ''} /></code><Text text={after ?? ''} />
      {#if topic.owner.object}<a href={topic.owner.object.address}>Open the {topic.owner.object.kind}</a>{/if}
    </p>
    <label class="inline bad">
      <input type="checkbox" bind:checked={isForced} />
      {verb} anyway, although this damages its owner
    </label>
  </div>
{/if}

<style>
  div {
    gap: 8px;
    padding: 8px 12px;
    border-left: 2px solid var(--bad);
    border-radius: 0 var(--radius) var(--radius) 0;
    background: var(--panel);
    overflow-wrap: anywhere;
  }
</style>
