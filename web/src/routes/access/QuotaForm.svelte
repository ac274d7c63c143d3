<script lang="ts">
  import { untrack } from 'svelte'
  import { api } from '$lib/api/routes'
  import type { Quota } from '$lib/api/types'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import { describeEntity, entityKey, QUOTAS } from './words'

  interface Props {
    quotas: Quota[]
    /** The quota to change. Without it, the form asks for the entity. */
    quota?: Quota
    onclose: (done?: string) => Promise<void>
  }
  let { quotas, quota, onclose }: Props = $props()

  const ENTITIES = { user: 'User', 'client-id': 'Client id', ip: 'IP address' }

  let kind = $state('user')
  const names = $state<Record<string, string>>({})
  /** The limits that were edited, each with what its field showed before. */
  const edits = $state<Record<string, { seen?: number; value: number | null }>>({})

  const types = $derived(kind.split(' ') as (keyof typeof ENTITIES)[])
  const entity = $derived(quota?.entity ?? Object.fromEntries(types.map(type => [type, names[type]?.trim() || null])))
  const applicable = $derived(Object.keys(QUOTAS).filter(name => (name === 'connection_creation_rate') === 'ip' in entity))
  const key = $derived(entityKey(entity))
  const stored = $derived(quotas.find(other => entityKey(other.entity) === key)?.values ?? {})
  const changed = $derived(applicable.filter(name => edits[name] && edits[name].value !== (stored[name] ?? null)))
  const limit = (name: string) => (edits[name] ? edits[name].value : stored[name])

  function edit(name: string, value: number | null | undefined) {
    edits[name] = { seen: edits[name] ? edits[name].seen : stored[name], value: value ?? null }
  }

  /** What was seen belongs to one entity, and is replaced once a conflict has shown the current value. */
  function seeAgain() {
    for (const name in edits) edits[name].seen = stored[name]
  }

  async function save() {
    const values = Object.fromEntries(changed.map(name => [name, edits[name].value]))
    const seen = Object.fromEntries(changed.flatMap(name => (edits[name].seen === undefined ? [] : [[name, edits[name].seen]])))
    await api.setQuota({ entity, values, seen }).finally(seeAgain)
    await onclose('Saved the quota')
  }

  $effect(() => {
    void key
    untrack(seeAgain)
  })
</script>

<Sheet
  title={quota ? `Quota of ${describeEntity(quota)}` : 'Set a quota'}
  submit="Save"
  ready={changed.length > 0}
  onsubmit={save}
  onclose={() => onclose()}
>
  {#if !quota}
    <Field label="Applies to">
      <select bind:value={kind}>
        <option value="user">A user</option><option value="client-id">A client id</option><option value="user client-id">
          A user with a client id
        </option><option value="ip">An IP address</option>
      </select>
    </Field>
    {#each types as type (type)}<Field label={ENTITIES[type]}>
        <input bind:value={names[type]} placeholder="Each one, by default" spellcheck="false" />
      </Field>{/each}
  {/if}
  {#each applicable as name (name)}
    {const { label, unit, format } = $derived(QUOTAS[name])}
    {const value = $derived(limit(name))}
    <Field {label} hint="{unit}{value ? `: ${format(value)}` : ''}">
      <input type="number" min="0" step="any" bind:value={() => value, typed => edit(name, typed)} placeholder="No limit" />
    </Field>
  {/each}
</Sheet>
