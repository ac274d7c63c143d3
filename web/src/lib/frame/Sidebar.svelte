<script lang="ts">
  import Bookmark from '@lucide/svelte/icons/bookmark'
  import ChevronDown from '@lucide/svelte/icons/chevron-down'
  import Pin from '@lucide/svelte/icons/pin'
  import Search from '@lucide/svelte/icons/search'
  import { base } from '$app/paths'
  import { page } from '$app/state'
  import { topicAddress } from '$lib/address'
  import { api } from '$lib/api/routes'
  import { preferences } from '$lib/preferences.svelte'
  import { count, sum } from '$lib/text/numbers'
  import { localZone, zone } from '$lib/text/time'
  import Menu, { type MenuItem } from '$lib/ui/Menu.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { copy } from '$lib/ui/toasts.svelte'
  import { useFrame } from './context'
  import Logo from './Logo.svelte'
  import { PAGES } from './pages'

  let { onpalette, onhelp }: { onpalette: () => void; onhelp: () => void } = $props()

  const HEALTH = { healthy: ['Healthy', 'ok'], warning: ['Warning', 'warn'], critical: ['Critical', 'bad'] }
  const THEMES = [
    ['system', 'System theme'],
    ['light', 'Light theme'],
    ['dark', 'Dark theme'],
  ] as const

  const frame = useFrame()
  const cluster = $derived(frame.cluster.data)
  const [health, tone] = $derived(frame.cluster.error ? ['Offline', 'bad'] : cluster ? HEALTH[cluster.health] : [])
  const jobs = (kind: string) => frame.platform.jobs.filter(job => job.subject.kind === kind)
  const failed = (kind: string) => jobs(kind).filter(job => job.state === 'failed').length
  const failures: Record<string, number> = $derived({ SQL: failed('query'), Connectors: failed('connector') })
  const counts: Record<string, number | undefined> = $derived({
    Topics: cluster?.topics,
    Groups: cluster?.groups ?? undefined,
    'Dead letters': sum(frame.platform.deadLetters, topic => topic.waiting),
    SQL: jobs('query').length,
    Connectors: jobs('connector').length,
    Schemas: frame.subjects.data?.length,
    Brokers: cluster?.brokers,
  })
  const pinned = $derived([
    ...preferences.pinnedTopics.map(name => ({ name, address: topicAddress(name), icon: Pin })),
    ...(frame.savedSearches.data ?? [])
      .filter(({ owner }) => !owner || owner === frame.session.user)
      .map(({ name, topic, query }) => ({
        name,
        address: `${topicAddress(topic)}?${query}`,
        icon: Bookmark,
      })),
  ])

  async function signOut() {
    // The next user of this tab must not find the text of the SQL editor.
    sessionStorage.clear()
    await api.signOut().finally(() => location.reload())
  }

  const items: MenuItem[] = $derived([
    ...(cluster
      ? [{ label: 'Copy the bootstrap servers', run: () => copy(cluster.bootstrap_servers, 'the bootstrap servers') }]
      : []),
    ...THEMES.map(([theme, label]) => ({
      label,
      checked: preferences.theme === theme,
      divided: theme === 'system',
      run: () => (preferences.theme = theme),
    })),
    { label: `Local times (${localZone()})`, checked: !preferences.utc, divided: true, run: () => (preferences.utc = false) },
    { label: 'Times in UTC', checked: preferences.utc, run: () => (preferences.utc = true) },
    { label: 'Keyboard shortcuts', divided: true, run: onhelp },
    ...(frame.session.user ? [{ label: `Sign out ${frame.session.user}`, run: () => signOut() }] : []),
  ])
</script>

<nav aria-label="Main">
  <div class="cluster inline">
    <Menu label="Cluster and preferences" class="entry" {items}>
      <Logo /><span class="label clip name"><Text text={cluster?.name ?? 'Headwater'} /></span><span class="label inline muted">
        <ChevronDown />
      </span>
    </Menu>
    {#if health}<a href="{base}/" class="label health {tone}">{health}</a>{/if}
  </div>
  <button type="button" class="entry muted go" onclick={onpalette}>
    <Search /><span class="label grow">Go to…</span><kbd class="label">
      {navigator.platform.startsWith('Mac') ? '⌘' : 'Ctrl'} K
    </kbd>
  </button>
  {#each PAGES as { label, address, icon: Icon } (address)}
    <a
      class="entry"
      href={address}
      title={label}
      aria-current={`${base}/${page.route.id?.split('/')[1]}` === address ? 'page' : undefined}
    >
      <Icon /><span class="label grow">{label}</span>
      {#if label === 'Overview' && tone && tone !== 'ok'}<span class="dot {tone}" role="img" aria-label={health}></span>{/if}
      {#if failures[label]}<span class="label note"><span class="bad">{failures[label]} failed</span></span>
      {:else if counts[label]}<span class="label note">{count(counts[label])}</span>{/if}
    </a>
  {/each}
  <div class="pinned grow">
    {#if pinned.length}<p class="note">Pinned</p>{/if}
    {#each pinned as { name, address, icon: Icon }, index (index)}
      <a class="entry" href={address}><Icon /><span class="clip"><Text text={name} /></span></a>
    {/each}
  </div>
  {#if frame.session.user || frame.session.read_only}
    <p class="bottom inline">
      {#if frame.session.user}<span class="clip"><Text text={frame.session.user} /></span>{/if}
      {#if frame.session.read_only}<span class="tag">Read-only</span>{/if}
    </p>
  {/if}
  <div class="bottom inline">
    <button
      type="button"
      class="grow clip muted"
      title="Switch between local times and UTC"
      onclick={() => (preferences.utc = !preferences.utc)}
    >
      Times in {zone()}
    </button>
    <button type="button" aria-label="Keyboard shortcuts" onclick={onhelp}><kbd>?</kbd></button>
  </div>
</nav>

<style>
  nav {
    display: flex;
    flex: none;
    flex-direction: column;
    gap: 2px;
    width: 208px;
    padding: 10px 8px 8px;
    border-right: 1px solid var(--line);
    background: var(--panel);
  }
  nav :global(.entry) {
    display: flex;
    align-items: center;
    gap: 8px;
    min-width: 0;
    min-height: var(--control);
    padding: 0 8px;
    border-radius: var(--radius);
  }
  nav :global(.entry:is(:hover, [aria-current])) {
    background: var(--hover);
    color: var(--text);
  }
  .entry[aria-current] {
    font-weight: 500;
  }
  .entry:not([aria-current]) > :global(svg) {
    color: var(--muted);
  }
  .cluster {
    justify-content: space-between;
    gap: 0;
  }
  .name {
    font-weight: 600;
  }
  .health {
    padding-right: 8px;
    font-size: 12px;
  }
  .go {
    margin: 2px 0 8px;
  }
  .pinned {
    min-height: 0;
    overflow-y: auto;
  }
  .pinned p {
    padding: 16px 8px 4px;
  }
  .bottom {
    height: 28px;
    padding: 0 8px;
  }
  .dot {
    display: none;
  }
  @media (max-width: 1100px) {
    .dot {
      display: block;
      flex: none;
      width: 8px;
      height: 8px;
      margin: -14px 0 0 -11px;
      border-radius: 50%;
      background: currentColor;
    }
    nav {
      width: 49px;
    }
    .label {
      position: absolute;
      width: 1px;
      height: 1px;
      overflow: hidden;
      clip-path: inset(50%);
    }
    .pinned,
    .bottom,
    .health {
      display: none;
    }
  }
</style>
