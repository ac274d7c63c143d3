<script lang="ts">
  import { objectAddress } from '$lib/address'
  import { catalogName, createSource, tidied, urlLiteral } from '../statements'
  import DatabaseFields from './DatabaseFields.svelte'
  import NameField from './NameField.svelte'
  import StatementSheet from './StatementSheet.svelte'
  import TableFields from './TableFields.svelte'

  let name = $state('')
  let database = $state({ address: '', user: '', password: '' })
  let tables = $state([{ schema: '', table: '', alias: '' }])
</script>

<StatementSheet
  title="Create a source"
  submit="Create the source"
  statement={isMasked => createSource(name, urlLiteral(database, isMasked), tables.map(tidied))}
  ready={!!name.trim() && !!database.address.trim() && tables.some(choice => choice.table.trim())}
  next={objectAddress('source', catalogName(name))}
>
  <p class="muted">The statement first checks the database, and names what its administrator must still do.</p>
  <NameField bind:name />
  <DatabaseFields bind:database kind="source" />
  <TableFields bind:tables />
</StatementSheet>
