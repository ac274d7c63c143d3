<!-- @component "May X read Y?", with the ACL that decides. The question is kept in the address. -->
<script lang="ts">
  import { parameter, setParameters } from '$lib/address'
  import { pause, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { Acl, Verdict } from '$lib/api/types'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { CLUSTER_NAME, describeAcl, lowerCase, OPERATIONS, verb } from './words'

  let { principals, acls }: { principals: string[]; acls: Acl[] } = $props()

  const ANSWERS: Record<Verdict, [answer: string, tone: string]> = {
    allowed: ['Yes.', 'ok'],
    denied: ['No.', 'bad'],
    not_by_acls: ['Not by its ACLs.', 'bad'],
    depends_on_host: ['That depends on the address.', 'warn'],
  }

  let principal = $state(parameter('who'))
  let type = $state(Object.hasOwn(OPERATIONS, parameter('type')) ? parameter('type') : 'TOPIC')
  let operation = $state(parameter('operation') || 'READ')
  let name = $state(parameter('name'))
  let host = $state(parameter('host'))

  const aclsText = $derived(JSON.stringify(acls))
  const decision = new Resource(
    signal => {
      // The decision is taken again when an ACL changes.
      void aclsText
      const query = {
        principal: principal.trim(),
        operation,
        resource_type: type,
        resource_name: type === 'CLUSTER' ? CLUSTER_NAME : name,
        host,
      }
      return query.principal && query.resource_name ? pause(200, signal).then(() => api.checkAccess(query, signal)) : undefined
    },
    { keep: true },
  )

  function remember() {
    if (!OPERATIONS[type].includes(operation)) operation = OPERATIONS[type][0]
    setParameters({ who: principal, operation, type, name, host })
  }
</script>

<section class="padded stack" aria-label="Check access">
  <div class="inline wrap" onchange={remember}>
    <span class="lead">May</span>
    <input
      aria-label="User to check"
      placeholder="user"
      list="principals"
      bind:value={principal}
      spellcheck="false"
      autocomplete="off"
    />
    <datalist id="principals">
      {#each principals as value, index (index)}<option {value}></option>{/each}
    </datalist>
    <select aria-label="Operation to check" bind:value={operation}>
      {#each OPERATIONS[type] as value (value)}<option {value}>{verb(value)}</option>{/each}
    </select>
    <select aria-label="Resource type to check" bind:value={type}>
      {#each Object.keys(OPERATIONS) as value (value)}<option {value}>{lowerCase(value)}</option>{/each}
    </select>
    {#if type !== 'CLUSTER'}<input
        aria-label="Resource to check"
        placeholder="name"
        bind:value={name}
        spellcheck="false"
        autocomplete="off"
      />{/if}
    <span class="lead">from</span>
    <input aria-label="Address to check" placeholder="any IP address" bind:value={host} spellcheck="false" autocomplete="off" />
    <span class="lead">?</span>
  </div>
  <div role="status">
    {#if decision.error}
      <ErrorNote what="Could not check" error={decision.error} flush />
    {:else if decision.data}
      {const { verdict, reason, acl, caveat } = $derived(decision.data)}
      {const [answer, tone] = $derived(ANSWERS[verdict])}
      <p><b class={tone}>{answer}</b> <Text text={reason} /></p>
      <p class="note">
        {#if acl}The ACL: <Text text="{acl.principal} {describeAcl(acl)}" />.{/if}
        <Text text={caveat ?? ''} />
      </p>
    {:else}
      <p class="muted">Name a user and a resource to see the ACL that decides.</p>
    {/if}
  </div>
</section>

<style>
  section {
    border-bottom: 1px solid var(--line);
  }
  [role='status'] {
    min-height: 40px;
  }
</style>
