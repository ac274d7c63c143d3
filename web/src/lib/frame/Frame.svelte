<!-- @component Everything around a page, for a user who is signed in. -->
<script lang="ts">
  import type { Snippet } from 'svelte'
  import { goto } from '$app/navigation'
  import { connection } from '$lib/api/connection.svelte'
  import { registry } from '$lib/api/registry'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { SessionDetails } from '$lib/api/types'
  import { handleShortcut, useShortcuts } from '$lib/keys.svelte'
  import { indexReport } from '$lib/platform/report'
  import { clock } from '$lib/text/time'
  import { describeMissingAcl, setFrame } from './context'
  import Help from './Help.svelte'
  import { PAGES } from './pages'
  import Palette from './Palette.svelte'
  import Sidebar from './Sidebar.svelte'

  let { session, children }: { session: SessionDetails; children: Snippet } = $props()

  const cluster = new Resource(api.cluster, { everyMs: REFRESH_MS })
  const hasRegistry = $derived(cluster.data?.has_registry)
  const report = new Resource(api.platform, { everyMs: REFRESH_MS })
  const platform = $derived(indexReport(report.data))
  setFrame({
    get session() {
      return session
    },
    cluster,
    report,
    get platform() {
      return platform
    },
    subjects: new Resource(signal => (hasRegistry ? registry.subjects(signal) : undefined), { everyMs: 30_000 }),
    savedSearches: new Resource(api.savedSearches, { everyMs: 30_000 }),
    forbidden(operation, denied = cluster.data?.denied) {
      if (session.read_only) return 'This console is read-only.'
      const missing = denied?.find(acl => acl.operation === operation)
      return missing && describeMissingAcl(missing)
    },
  })

  let open = $state<'palette' | 'help'>()
  useShortcuts({
    '?': () => (open = 'help'),
    ...Object.fromEntries(PAGES.map(({ key, address }) => [`g ${key}`, () => goto(address)])),
  })

  function onkeydown(event: KeyboardEvent) {
    if (event.key !== 'k' || !(event.ctrlKey || event.metaKey)) return handleShortcut(event)
    event.preventDefault()
    open = open === 'palette' ? undefined : 'palette'
  }
</script>

<svelte:window {onkeydown} />

<div class="frame">
  <a class="skip button" href="#main">Skip to the content</a>
  <Sidebar onpalette={() => (open = 'palette')} onhelp={() => (open = 'help')} />
  <main id="main" tabindex="-1">
    {@render children()}
    {#if connection.lost}
      <p class="strip" role="alert"><b>Connection lost.</b> This page is as of {clock(connection.lastResponse)}. Retrying…</p>
    {/if}
  </main>
</div>

{#if open === 'palette'}
  <Palette onclose={() => (open = undefined)} />
{:else if open === 'help'}
  <Help onclose={() => (open = undefined)} />
{/if}

<style>
  .frame {
    display: flex;
    height: 100dvh;
  }
  main {
    position: relative;
    display: flex;
    flex: 1;
    flex-direction: column;
    min-width: 0;
    overflow: hidden;
    outline: none;
  }
  .skip {
    position: fixed;
    top: 8px;
    left: 8px;
    z-index: 9;
  }
  .skip:not(:focus) {
    translate: 0 -80px;
  }
  .strip {
    padding: 4px 16px;
    border-top: 1px solid var(--warn);
    background: var(--panel);
    color: var(--warn);
  }
</style>
