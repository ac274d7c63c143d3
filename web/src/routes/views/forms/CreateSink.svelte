<script lang="ts">
  import { objectAddress } from '$lib/address'
  import { listings } from '$lib/api/listings'
  import { Resource } from '$lib/api/resource.svelte'
  import { visible } from '$lib/text/safe'
  import Field from '$lib/ui/Field.svelte'
  import Load from '$lib/ui/Load.svelte'
  import { catalogName, createSink, tidied, urlLiteral } from '../statements'
  import DatabaseFields from './DatabaseFields.svelte'
  import NameField from './NameField.svelte'
  import StatementSheet from './StatementSheet.svelte'

  let { input = '' }: { input?: string } = $props()

  const tables = new Resource(listings.tables)
  let name = $state('')
  let database = $state({ address: '', user: '', password: '' })
  let destination = $state({ schema: '', table: '' })
  const lacksTable = $derived(!!destination.schema && !destination.table.trim())
</script>

<StatementSheet
  title="Create a sink"
  submit="Create the sink"
  statement={isMasked => createSink(name, input, urlLiteral(database, isMasked), tidied({ ...destination, alias: '' }))}
  ready={!!name.trim() && !!input && !!database.address.trim() && !lacksTable}
  next={objectAddress('sink', catalogName(name))}
>
  <NameField bind:name />
  <Load resource={tables} what="the views and tables" rows={1}>
    {#snippet children(all)}
      {const inputs = $derived(all.filter(table => ['AVRO', 'JSON'].includes(table.valueFormat)))}
      <Field label="View or table" hint="To write a stream, or a table in a format other than AVRO or JSON, create a view of it.">
        <select aria-label="View or table" bind:value={input} required>
          <option value="" disabled>{inputs.length ? 'Choose one' : 'There is none yet'}</option>
          {#each inputs as table (table.name)}<option value={table.name}>{visible(table.name)}</option>{/each}
        </select>
      </Field>
    {/snippet}
  </Load>
  <DatabaseFields bind:database kind="sink" />
  <div class="pair">
    <Field label="Schema">
      <input class="mono" bind:value={destination.schema} placeholder="The user's default" spellcheck="false" />
    </Field>
    <Field label="Table" hint="The sink creates it." error={lacksTable && 'A schema needs a table.'}>
      <input class="mono" bind:value={destination.table} placeholder={input.toLowerCase()} spellcheck="false" />
    </Field>
  </div>
</StatementSheet>
