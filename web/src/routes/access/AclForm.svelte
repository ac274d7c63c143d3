<script lang="ts">
  import { api } from '$lib/api/routes'
  import type { Acl, User } from '$lib/api/types'
  import { plural } from '$lib/text/numbers'
  import Choice from '$lib/ui/Choice.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { CLUSTER_NAME, describeAcl, lowerCase, OPERATIONS, withType } from './words'

  let { user, users, onclose }: { user: string; users: User[]; onclose: (done?: string) => Promise<void> } = $props()

  let principal = $derived(user)
  let role = $state<'consumer' | 'producer' | 'custom'>('consumer')
  let customType = $state('TOPIC')
  let name = $state('')
  let group = $state('')
  let operations = $state<string[]>([])
  let permission = $state<'ALLOW' | 'DENY'>('ALLOW')
  let host = $state('')

  const type = $derived(role === 'custom' ? customType : 'TOPIC')

  function acl(operation: string, resource_type: string, pattern: string): Acl {
    const prefixed = pattern.length > 1 && pattern.endsWith('*')
    return {
      principal: users.some(({ name }) => name === principal.trim()) ? `User:${principal.trim()}` : withType(principal.trim()),
      host: host.trim() || '*',
      permission: role === 'custom' ? permission : 'ALLOW',
      operation,
      resource_type,
      resource_name: prefixed ? pattern.slice(0, -1) : pattern,
      pattern_type: prefixed ? 'PREFIXED' : 'LITERAL',
    }
  }

  const acls = $derived.by(() => {
    const resource = type === 'CLUSTER' ? CLUSTER_NAME : name.trim()
    if (!principal.trim() || !resource) return []
    if (role === 'producer') return [acl('WRITE', type, resource)]
    if (role === 'consumer') return [acl('READ', type, resource), ...(group.trim() ? [acl('READ', 'GROUP', group.trim())] : [])]
    return operations.map(operation => acl(operation, type, resource))
  })
  const PATTERN_HINT = 'A name, a prefix such as orders-*, or * for all.'
</script>

<Sheet
  title="Grant access"
  submit="Create {plural(acls.length, 'ACL')}"
  ready={acls.length > 0}
  onsubmit={() => api.createAcls(acls).then(() => onclose(`Created ${plural(acls.length, 'ACL')}`))}
  onclose={() => onclose()}
>
  <Field label="User" hint="A user name, or * for every user.">
    <input bind:value={principal} required spellcheck="false" data-autofocus />
  </Field>
  <Choice
    label="Role"
    options={[
      ['consumer', 'Consumer'],
      ['producer', 'Producer'],
      ['custom', 'Custom'],
    ]}
    bind:value={role}
  />
  {#if role === 'custom'}
    <div class="pair">
      <Field label="Permission">
        <select bind:value={permission}><option value="ALLOW">allow</option><option value="DENY">deny</option></select>
      </Field>
      <Field label="Resource type">
        <select bind:value={customType} onchange={() => (operations = [])}>
          {#each Object.keys(OPERATIONS) as value (value)}<option {value}>{lowerCase(value)}</option>{/each}
        </select>
      </Field>
    </div>
    <fieldset class="pair" aria-label="Operations">
      {#each [...OPERATIONS[type], 'ALL'] as value (value)}<label class="inline">
          <input type="checkbox" {value} bind:group={operations} /><code>{value}</code>
        </label>{/each}
    </fieldset>
  {/if}
  {#if type !== 'CLUSTER'}<Field label={role === 'custom' ? 'Resource' : 'Topic'} hint={PATTERN_HINT}>
      <input bind:value={name} required spellcheck="false" />
    </Field>{/if}
  {#if role === 'consumer'}<Field label="Group" hint={PATTERN_HINT}><input bind:value={group} spellcheck="false" /></Field>{/if}
  <Field label="From host" hint="An IP address, or a range such as 10.0.0.0/8.">
    <input bind:value={host} placeholder="Any" spellcheck="false" />
  </Field>
  <div role="status">
    {#each acls as item, index (index)}<p><b><Text text={item.principal} /></b> <Text text={describeAcl(item)} />.</p>{/each}
  </div>
</Sheet>
