<script lang="ts">
  import X from '@lucide/svelte/icons/x'
  import { parameter, setParameters } from '$lib/address'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { Acl, Quota } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { plural } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Menu from '$lib/ui/Menu.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Table from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import AclForm from './AclForm.svelte'
  import Check from './Check.svelte'
  import Identity from './Identity.svelte'
  import QuotaForm from './QuotaForm.svelte'
  import UserForm from './UserForm.svelte'
  import { asTyped, describeAcl, describeEntity, describeLimits, entityKey } from './words'

  /** A broker learns of a change a moment after the controller has accepted it. */
  const PROPAGATION_MS = 500

  const frame = useFrame()
  const access = new Resource(api.access, { everyMs: REFRESH_MS })
  const search = $derived(parameter('q'))
  const edit = $derived(parameter('edit'))
  const noAuthorizer = $derived(access.data?.acls_error?.kind === 'unsupported')
  const mayNotAlter = $derived(frame.forbidden('ALTER'))
  const mayNotGrant = $derived(mayNotAlter ?? (noAuthorizer ? 'This cluster has no authorizer, so it has no ACLs.' : undefined))
  const mayNotLimit = $derived(frame.forbidden('ALTER_CONFIGS'))

  const nodeUsers = $derived(access.data?.node_users ?? [])
  const principals = $derived.by(() => {
    const all = new Map<string, { mechanisms?: string[]; acls: Acl[] }>()
    for (const name of nodeUsers) all.set(`User:${name}`, { acls: [] })
    for (const { name, mechanisms } of access.data?.users ?? []) all.set(`User:${name}`, { mechanisms, acls: [] })
    for (const acl of access.data?.acls ?? [])
      (all.get(acl.principal) ?? all.set(acl.principal, { acls: [] }).get(acl.principal)!).acls.push(acl)
    return [...all]
      .map(([principal, rights]) => ({ principal, name: principal.replace(/^User:/, ''), ...rights }))
      .sort((a, b) => a.name.localeCompare(b.name))
  })
  const found = $derived(
    principals.filter(({ name, acls }) => matches([name, ...acls.map(acl => acl.resource_name)].join(' '), search)),
  )
  let limit = $state(100)

  const quota = $derived(access.data?.quotas.find(({ entity }) => entityKey(entity) === parameter('entity')))
  let removal = $state.raw<{ title: string; consequence: string; name?: string; run: () => Promise<void> }>()
  const open = (edit: string, user?: string) => setParameters({ edit, user }, true)

  async function close(done?: string) {
    await setParameters({ edit: null, user: null, entity: null })
    removal = undefined
    if (!done) return
    showToast(done)
    access.refresh()
    setTimeout(() => access.refresh(), PROPAGATION_MS)
  }

  function removeUser(name: string, acls: number) {
    const consequence = `The user can no longer authenticate with SCRAM, and keeps ${plural(acls, 'ACL')}. Headwater's brokers also close the user's connections, and remove the user's delegation tokens.`
    removal = { title: `Delete the user ${name}?`, name, consequence, run: () => api.deleteUser({ name }) }
  }

  function removeQuota({ entity, values: seen }: Quota) {
    return api.setQuota({ entity, values: Object.fromEntries(Object.keys(seen).map(name => [name, null])), seen })
  }
</script>

<PageHead
  title="Access"
  facts={access.data && [
    !access.data.users_error && plural(access.data.users.length, 'SCRAM user'),
    noAuthorizer ? 'no authorizer' : !access.data.acls_error && plural(access.data.acls.length, 'ACL'),
    !access.data.quotas_error && plural(access.data.quotas.length, 'quota'),
  ]}
>
  <ActionButton primary label="Grant access" forbidden={mayNotGrant} onclick={() => open('acl')} />
  <Menu
    label="More actions"
    items={[
      { label: 'Create a user…', forbidden: mayNotAlter, run: () => open('user') },
      { label: 'Set a quota…', forbidden: mayNotLimit, run: () => open('quota') },
    ]}
  />
</PageHead>

<div class="scroll">
  <Identity />
  <Load resource={access} what="users and ACLs">
    {#snippet children(data)}
      {#if noAuthorizer}
        <div class="padded">
          <h2 class="lead">Every client may do everything</h2>
          <p class="muted">This cluster has no authorizer. <code>headwater start --secure</code> sets up TLS, users and ACLs.</p>
        </div>
      {:else if data.acls_error}
        <ErrorNote what="Could not list the ACLs" error={data.acls_error} />
      {:else}
        <Check principals={principals.map(({ principal }) => asTyped(principal))} acls={data.acls} />
      {/if}

      <div class="heading users">
        <h2 class="grow">Users</h2>
        {#if principals.length}<Search label="Search users and resources" />{/if}
      </div>
      {#if data.users_error}<ErrorNote what="Could not list the users" error={data.users_error} />{/if}
      {#each found.slice(0, limit) as { principal, name, mechanisms, acls } (principal)}
        {const ofNodes = $derived(nodeUsers.includes(name))}
        <section class="user" aria-label={principal}>
          <div>
            <h3><Text text={name === '*' ? 'Every user' : name} marks={[search]} /></h3>
            {#if ofNodes}<p class="note">PLAIN, in the nodes' configuration</p>{/if}
            <p class="note">{mechanisms?.join(', ') ?? (name === '*' || ofNodes ? '' : 'no SCRAM password')}</p>
          </div>
          <ul>
            {#each acls as acl, index (index)}
              {const words = $derived(describeAcl(acl))}
              <li class={['inline', { bad: acl.permission === 'DENY' }]}>
                <Text text={words} marks={[search]} />
                {#if !mayNotAlter}
                  <button
                    type="button"
                    class="button icon quiet"
                    aria-label="Remove: {words}"
                    onclick={() =>
                      (removal = {
                        title: 'Remove this ACL?',
                        consequence: `${principal} ${words}. This is 1 of its ${plural(acls.length, 'ACL')}, and clients are affected at once.`,
                        run: () => api.deleteAcl(acl),
                      })}
                  >
                    <X />
                  </button>
                {/if}
              </li>
            {:else}<li class="inline muted">{noAuthorizer ? 'may do everything' : 'has no ACLs'}</li>{/each}
          </ul>
          <Menu
            label="Actions for {name}"
            class="button icon quiet"
            items={[
              { label: 'Grant access…', forbidden: mayNotGrant, run: () => open('acl', asTyped(principal)) },
              ...(name === '*' || ofNodes
                ? []
                : [{ label: 'Set the password…', forbidden: mayNotAlter, run: () => open('user', name) }]),
              ...(mechanisms
                ? [
                    {
                      label: 'Delete the user…',
                      danger: true,
                      divided: true,
                      forbidden: mayNotAlter,
                      run: () => removeUser(name, acls.length),
                    },
                  ]
                : []),
            ]}
          />
        </section>
      {:else}
        {#if !data.users_error}<p class="none muted">
            {search ? `No user or resource matches “${search}”.` : 'No user has a SCRAM password or an ACL.'}
          </p>{/if}
      {/each}
      {#if found.length > limit}<button type="button" class="link padded" onclick={() => (limit *= 4)}>
          Show more ({found.length - limit} left)
        </button>{/if}

      <div class="heading"><h2>Quotas</h2></div>
      {#if data.quotas_error}
        <ErrorNote what="Could not list the quotas" error={data.quotas_error} />
      {:else if data.quotas.length}
        <Table
          label="Quotas"
          columns={[{ title: 'Applies to', width: 264 }, { title: 'Limits' }, { title: 'Actions', width: 56, untitled: true }]}
          rows={data.quotas}
          key={row => entityKey(row.entity)}
        >
          {#snippet row(item)}
            {const entity = $derived(describeEntity(item))}
            <td><b><Text text={entity} /></b></td>
            <td>{describeLimits(item)}</td>
            <td>
              <Menu
                label="Actions for {entity}"
                class="button icon quiet"
                items={[
                  {
                    label: 'Change…',
                    forbidden: mayNotLimit,
                    run: () => setParameters({ edit: 'quota', entity: entityKey(item.entity) }, true),
                  },
                  {
                    label: 'Remove…',
                    danger: true,
                    forbidden: mayNotLimit,
                    run: () =>
                      (removal = {
                        title: `Remove the quota of ${entity}?`,
                        consequence: `These limits end at once: ${describeLimits(item)}.`,
                        run: () => removeQuota(item),
                      }),
                  },
                ]}
              />
            </td>
          {/snippet}
        </Table>
      {:else}
        <p class="none muted">No quotas: no client is throttled.</p>
      {/if}
    {/snippet}
  </Load>
</div>

{#if edit === 'acl'}<AclForm user={parameter('user')} users={access.data?.users ?? []} onclose={close} />
{:else if edit === 'user'}<UserForm user={parameter('user')} users={access.data?.users ?? []} onclose={close} />
{:else if edit === 'quota' && access.data && (quota || !parameter('entity'))}<QuotaForm
    quotas={access.data.quotas}
    {quota}
    onclose={close}
  />{/if}
{#if removal}
  {const { title, name, consequence, run } = $derived(removal)}
  <Confirm {title} {name} verb="Remove" onconfirm={() => run().then(() => close('Removed'))} onclose={() => close()}>
    <p><Text text={consequence} /></p>
  </Confirm>
{/if}

<style>
  .users {
    align-items: center;
    padding-top: 16px;
  }
  .user {
    display: grid;
    grid-template-columns: minmax(0, 236px) minmax(50%, 1fr) auto;
    gap: 24px;
    padding: 8px 16px;
    border-top: 1px solid var(--hover);
    overflow-wrap: anywhere;
  }
  .user:hover {
    background: var(--panel);
  }
  h3 {
    padding-top: 4px;
    font-weight: 500;
  }
  li {
    min-height: 28px;
    gap: 4px;
  }
  @media (hover: hover) {
    li:not(:hover, :focus-within) button {
      opacity: 0;
    }
  }
  .none {
    padding: 0 16px;
  }
</style>
