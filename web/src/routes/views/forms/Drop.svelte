<!-- @component Drops a source, view or sink, or some tables of a source. -->
<script lang="ts">
  import { base } from '$app/paths'
  import { identifier, relationKey } from '$lib/text/sql'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Statement from '$lib/ui/Statement.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { closeForm, usedBy } from '../actions'
  import { useViews } from '../context'
  import type { SqlObject } from '../objects'
  import { useSubmit } from './submit'

  let { object, onlyTables }: { object: SqlObject; onlyTables: boolean } = $props()

  const KINDS = {
    source: {
      keyword: 'SOURCE',
      effect:
        'This removes the source, its SQL tables, its connector, and the replication slot and publication that it has created.',
      option: 'Also delete the topics, with all their records',
      clause: ' DELETE TOPICS',
    },
    view: {
      keyword: 'MATERIALIZED VIEW',
      effect: 'This removes the view, and the state and offsets of its query. If its topic stays, no new view can use that.',
      option: 'Also delete the topic, with all its records',
      clause: ' DELETE TOPIC',
    },
    sink: {
      keyword: 'SINK',
      effect: 'This removes the sink and its connector.',
      option: 'Also delete the table in the database, with all its rows',
      clause: ' DELETE TABLE',
    },
  }

  const context = useViews()
  const send = useSubmit()
  const { kind, name, writes } = $derived(object)
  const { keyword, effect, option, clause } = $derived(KINDS[kind])
  const hasSlot = $derived(object.kind === 'source' && /^(jdbc:)?postgres/.test(object.status.database))
  let deletesRows = $state(false)
  let keepsSlot = $state(false)
  let tables = $state<string[]>([])

  const statement = $derived.by(() => {
    const deletion = deletesRows ? clause : ''
    if (onlyTables)
      return `ALTER SOURCE ${identifier(name)} DROP TABLES (${tables.map(identifier).join(', ') || '…'})${deletion};`
    const target = kind === 'view' ? relationKey(name) : identifier(name)
    return `DROP ${keyword} ${target}${deletion}${keepsSlot ? ' KEEP SLOT' : ''};`
  })
</script>

<Confirm
  title={onlyTables ? `Drop tables of the source ${name}?` : `Drop the ${kind} ${name}?`}
  verb={onlyTables ? 'Drop the tables' : `Drop the ${kind}`}
  {name}
  ready={!onlyTables || (tables.length > 0 && tables.length < writes.length)}
  onconfirm={() => send(statement, onlyTables ? undefined : `${base}/views`)}
  onclose={closeForm}
>
  {#if onlyTables}
    <p>The source stops capturing these tables, and keeps at least one. The database's tables stay.</p>
    <fieldset>
      <legend class="sr-only">Tables</legend>
      {#each writes as table (table.name)}
        {const blocked = $derived(usedBy(context.objects.dependantsOf([table])))}
        <label class="inline">
          <input type="checkbox" value={table.name} bind:group={tables} disabled={!!blocked} />
          <span><Text text={table.name} /> <span class="note"><Text text={blocked ?? ''} /></span></span>
        </label>
      {/each}
    </fieldset>
  {:else}<p>{effect}</p>{/if}
  <label class="inline"><input type="checkbox" bind:checked={deletesRows} /> {option}</label>
  {#if hasSlot && !onlyTables}
    <label class="inline">
      <input type="checkbox" bind:checked={keepsSlot} /> Do not contact the database, because it is gone
    </label>
    {#if keepsSlot}<p class="warn">
        If the database still exists, it keeps all its log until you drop the replication slot.
      </p>{/if}
  {/if}
  <Statement text={statement} />
</Confirm>
