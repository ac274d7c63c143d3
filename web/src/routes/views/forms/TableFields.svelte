<!-- @component The tables of a database that a source captures. -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x'
  import type { TableChoice } from '../statements'

  let { tables = $bindable() }: { tables: TableChoice[] } = $props()

  const names = (list: string) => list.split(',').flatMap(name => name.trim() || [])
</script>

<div class="stack">
  <div class="inline">
    <b class="grow">Tables</b>
    <button type="button" class="link" onclick={() => tables.push({ schema: tables.at(-1)?.schema ?? '', table: '', alias: '' })}>
      Add a table
    </button>
  </div>
  {#each tables as choice, index (choice)}
    <div class="inline">
      <input
        class="mono grow"
        aria-label="Schema {index + 1}"
        placeholder="Schema"
        spellcheck="false"
        bind:value={choice.schema}
      />
      <input class="mono grow" aria-label="Table {index + 1}" placeholder="Table" spellcheck="false" bind:value={choice.table} />
      <input
        class="mono grow"
        aria-label="Columns {index + 1}"
        placeholder="All columns"
        spellcheck="false"
        oninput={event => (choice.columns = names(event.currentTarget.value))}
      />
      <input
        class="mono grow"
        aria-label="SQL name {index + 1}"
        placeholder="SQL name"
        spellcheck="false"
        bind:value={choice.alias}
      />
      <button
        type="button"
        class="button icon quiet"
        aria-label="Remove table {index + 1}"
        disabled={tables.length === 1}
        onclick={() => tables.splice(index, 1)}
      >
        <X />
      </button>
    </div>
  {/each}
  <p class="note">
    Spell each name as the database stores it, without quotes. Only the table is required. To capture only some columns, list them
    with commas.
  </p>
</div>

<style>
  .stack {
    gap: 4px;
  }
</style>
