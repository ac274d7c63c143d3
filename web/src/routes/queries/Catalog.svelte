<!-- @component Streams and tables with their columns, and topics. A click inserts a name into the editor. -->
<script lang="ts">
  import type { SqlNames } from '$lib/api/sql'
  import { useFrame } from '$lib/frame/context'
  import { count } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import Text from '$lib/ui/Text.svelte'

  let { names, oninsert }: { names: SqlNames; oninsert: (name: string) => void } = $props()

  const MAX_SHOWN = 50
  const frame = useFrame()
  let search = $state('')
  const sources = $derived(names.sources.filter(({ name, columns }) => matches([name, ...columns].join(' '), search)))
  const topics = $derived(names.topics.filter(name => matches(name, search)))
  const omitted = $derived(Math.max(0, sources.length - MAX_SHOWN) + Math.max(0, topics.length - MAX_SHOWN))

  function describe(name: string, kind: string | undefined) {
    const state = frame.platform.freshnessOf(name.replaceAll('`', ''))?.state
    return [kind, state].filter(Boolean).join(', ').toLowerCase()
  }
</script>

{#snippet entry(name: string, note = '', isColumn = false)}
  <button type="button" class={['inline', { column: isColumn }]} onclick={() => oninsert(name)}>
    <span class={['grow clip', { mono: isColumn }]}><Text text={name} marks={[search]} /></span>
    <span class="note clip" title={note}><Text text={note} /></span>
  </button>
{/snippet}

<aside aria-label="Streams, tables and topics">
  <input aria-label="Find a name or column" placeholder="Find a name or column" spellcheck="false" bind:value={search} />
  {#each sources.slice(0, MAX_SHOWN) as { name, kind, columns, types } (name)}
    <section>
      {@render entry(name, describe(name, kind))}
      {#each columns as column, index (index)}{@render entry(column, types?.[index], true)}{/each}
    </section>
  {/each}
  <section>
    {#each topics.slice(0, MAX_SHOWN) as name (name)}{@render entry(name, 'topic')}{/each}
  </section>
  {#if omitted}<p class="note">Search for the other {count(omitted)}.</p>{/if}
</aside>

<style>
  aside {
    flex: none;
    width: 260px;
    padding: 12px 8px;
    overflow-y: auto;
    border-left: 1px solid var(--line);
  }
  input,
  button {
    width: 100%;
  }
  section {
    margin-top: 8px;
  }
  button {
    min-height: 24px;
    padding: 0 8px;
    border-radius: var(--radius);
    font-weight: 500;
  }
  button:hover {
    background: var(--hover);
  }
  button .note {
    max-width: 45%;
  }
  .column {
    padding-left: 20px;
  }
  @media (max-width: 900px) {
    aside {
      width: auto;
      max-height: 25%;
      border-top: 1px solid var(--line);
      border-left: 0;
    }
  }
</style>
