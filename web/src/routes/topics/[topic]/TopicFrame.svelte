<!-- @component A topic's head, tabs and actions. It is created anew for each topic. -->
<script lang="ts">
  import { untrack, type Snippet } from 'svelte'
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { page } from '$app/state'
  import { parameter, setParameters, topicAddress, withQuery } from '$lib/address'
  import { listings } from '$lib/api/listings'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { useFrame } from '$lib/frame/context'
  import { useShortcuts } from '$lib/keys.svelte'
  import { describeFreshness } from '$lib/platform/freshness'
  import { preferences, toggled } from '$lib/preferences.svelte'
  import { DELETE_PROTECTION } from '$lib/settings/readable'
  import { bytes, plural, rate } from '$lib/text/numbers'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Menu, { type MenuItem } from '$lib/ui/Menu.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { retentionOf } from '../retention'
  import { setTopic } from './context'
  import OrphanedSearches from './OrphanedSearches.svelte'
  import { describeOwner } from './owner'
  import ImportFile from './produce/ImportFile.svelte'
  import Produce from './produce/Produce.svelte'
  import { tierTotal } from './tiers'
  import TopicAction from './TopicAction.svelte'

  const props: { name: string; children: Snippet } = $props()

  const frame = useFrame()
  const name = untrack(() => props.name)
  const topicApi = api.topic(name)
  const details = new Resource(topicApi.describe, { everyMs: REFRESH_MS })
  const groups = new Resource(topicApi.groups, { everyMs: REFRESH_MS })
  const producers = new Resource(topicApi.producers, { everyMs: 3 * REFRESH_MS })
  const revision = $state({ value: 0 })
  const forbidden = (operation: string) =>
    details.error?.detail.kind === 'forbidden' ? details.error.message : frame.forbidden(operation, details.data?.denied ?? [])
  // Without a SQL service that responds, no topic has an owner.
  const ownedTopics = new Resource(listings.ownedTopics, { everyMs: 3 * REFRESH_MS })
  const sqlOwner = $derived.by(() => {
    const explanation = ownedTopics.data?.find(({ topic }) => topic === name)?.explanation
    return explanation ? describeOwner(name, explanation, frame.platform) : undefined
  })
  setTopic({
    name,
    api: topicApi,
    details,
    groups,
    producers,
    revision,
    forbidden,
    get owner() {
      return sqlOwner
    },
  })

  const missing = $derived(details.error?.detail.kind === 'not_found')
  const pinned = $derived(preferences.pinnedTopics.includes(name))
  const togglePin = () => (preferences.pinnedTopics = toggled(preferences.pinnedTopics, name))
  const produce = (what: string) => forbidden('WRITE') || setParameters({ produce: what }, true)
  useShortcuts({ p: () => produce('new') })

  const tiers = $derived(details.data?.tiers)
  const facts = $derived.by(() => {
    if (!details.data || missing) return []
    const { records, size_bytes, rate: perSecond, is_protected } = details.data.stats
    const owner = frame.platform.owner('topic', name)
    return [
      owner && `owned by ${frame.platform.describe(owner)}`,
      plural(details.data.partitions.length, 'partition'),
      records !== null && `${records ? 'up to ' : ''}${plural(records, 'record')}`,
      size_bytes !== null && `${tiers ? 'local ' : ''}${bytes(size_bytes)}`,
      tiers && `remote ${tierTotal(tiers, 'remote_bytes')}`,
      !!perSecond && rate(perSecond),
      retentionOf(details.data.stats, 'kept '),
      is_protected && 'protected against deletion',
    ]
  })
  const tab = (label: string, count?: number) => ({ label, count, address: topicAddress(name, label.toLowerCase()) })
  const deadLetters = { label: 'Dead letters', address: topicAddress(name, 'dead-letters') }
  const hasDeadLetters = $derived(
    /dlt|dlq|dead/i.test(name) ||
      frame.platform.deadLetters.some(({ topic }) => topic === name) ||
      page.url.pathname === deadLetters.address,
  )
  const tabs = $derived([
    { label: 'Messages', address: topicAddress(name) },
    ...(hasDeadLetters ? [deadLetters] : []),
    tab('Groups', groups.data?.length),
    tab('Producers', producers.data?.length),
    tab('Partitions'),
    tab('Schema'),
    tab('Settings'),
    tab('Metrics'),
  ])

  const cannotBeEmptied = $derived(
    details.data?.stats.can_be_emptied === false
      ? 'A topic can be emptied only if its cleanup.policy includes delete.'
      : undefined,
  )
  const isProtected = $derived(details.data?.stats.is_protected ?? undefined)
  const mayNotDelete = $derived(
    forbidden('DELETE') ?? (isProtected ? 'The topic is protected against deletion. Lift the protection first.' : undefined),
  )
  const protection: MenuItem = $derived({
    label: isProtected ? 'Lift the protection…' : 'Protect against deletion…',
    forbidden: forbidden('ALTER_CONFIGS'),
    run: () => goto(withQuery(topicAddress(name, 'settings'), { q: DELETE_PROTECTION })),
  })
  let action = $state<'partitions' | 'empty' | 'delete'>()
  const items: MenuItem[] = $derived([
    { label: pinned ? 'Unpin' : 'Pin to the sidebar', run: togglePin },
    { label: 'Produce from a file…', forbidden: forbidden('WRITE'), run: () => produce('file') },
    { label: 'Redrive dead letters…', run: () => goto(deadLetters.address) },
    { label: 'Add partitions…', forbidden: forbidden('ALTER'), run: () => (action = 'partitions') },
    ...(isProtected === undefined ? [] : [protection]),
    {
      label: 'Empty the topic…',
      danger: true,
      divided: true,
      forbidden: mayNotDelete ?? cannotBeEmptied,
      run: () => (action = 'empty'),
    },
    { label: 'Delete the topic…', danger: true, forbidden: mayNotDelete, run: () => (action = 'delete') },
  ])
</script>

<PageHead title={name} parent={['Topics', `${base}/topics`]} {facts} tabs={missing ? undefined : tabs}>
  {#if !missing}
    <ActionButton
      primary={!sqlOwner && page.url.pathname !== deadLetters.address}
      label="Produce"
      forbidden={forbidden('WRITE')}
      onclick={() => produce('new')}
    />
    <Menu label="More actions" {items} />
  {/if}
</PageHead>

{#if missing}
  <Empty title="There is no topic {name}">
    <p>It may have been deleted. This page opens it as soon as it exists.</p>
    <div class="inline">
      <a class="button" href="{base}/topics">Show all topics</a>{#if pinned}<button
          type="button"
          class="button"
          onclick={togglePin}
        >
          Unpin
        </button>{/if}
    </div>
    <OrphanedSearches />
  </Empty>
{:else}
  {#if sqlOwner?.object}
    {const { kind, name: owner, address, freshness } = $derived(sqlOwner.object)}
    <p class="problem">
      This topic belongs to the {kind} <a href={address}><Text text={owner} /></a>{#if freshness}{const { text, tone, cause } =
          $derived(describeFreshness(freshness))}, which is
        <b class={tone}>{text}</b>. <Text text={cause ?? ''} />{:else}, and changes only with its database.{/if}
    </p>
  {:else if sqlOwner}
    <p class="problem"><Text text={sqlOwner.explanation} /></p>
  {/if}
  {#each tiers?.problems ?? [] as problem, index (index)}
    <p class="problem" role="status"><b class="bad">Tiered storage:</b> <Text text={problem} /></p>
  {/each}
  {@render props.children()}
  {#if parameter('produce') === 'file'}
    <ImportFile onclose={() => setParameters({ produce: null })} />
  {:else if parameter('produce')}
    <Produce source={parameter('produce')} onclose={() => setParameters({ produce: null })} />
  {/if}
  {#if action && details.data}<TopicAction {action} details={details.data} onclose={() => (action = undefined)} />{/if}
{/if}

<style>
  .problem {
    flex: none;
    padding: 8px 16px;
    border-bottom: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
</style>
