<!-- @component Changes the URL of a source or sink, or adds tables to a source. -->
<script lang="ts">
  import { untrack } from 'svelte'
  import { identifier } from '$lib/text/sql'
  import type { Managed } from '../objects'
  import { addTables, tidied, urlLiteral } from '../statements'
  import DatabaseFields from './DatabaseFields.svelte'
  import StatementSheet from './StatementSheet.svelte'
  import TableFields from './TableFields.svelte'

  let { object, action }: { object: Managed; action: string } = $props()

  const { kind, name } = $derived(object)
  let database = $state({ address: untrack(() => object.status.database), user: '', password: '' })
  let tables = $state([{ schema: '', table: '', alias: '' }])
</script>

{#if action === 'set-url'}
  <StatementSheet
    title="Change the URL of the {kind} {name}"
    submit="Change the URL"
    statement={isMasked => `ALTER ${kind.toUpperCase()} ${identifier(name)} SET URL ${urlLiteral(database, isMasked)};`}
    ready={!!database.address.trim()}
  >
    <p class="muted">
      This changes the credentials, or the address of the same database. The stored credentials and parameters for TLS are not
      shown, so enter them again.
    </p>
    <DatabaseFields bind:database {kind} />
  </StatementSheet>
{:else}
  <StatementSheet
    title="Add tables to the source {name}"
    submit="Add the tables"
    statement={() => addTables(name, tables.map(tidied))}
    ready={tables.some(choice => choice.table.trim())}
  >
    <TableFields bind:tables />
  </StatementSheet>
{/if}
