<!-- @component Path, name, one line of facts, and the page's actions. -->
<script lang="ts">
  import type { Snippet } from 'svelte'
  import { page } from '$app/state'
  import { visible } from '$lib/text/safe'
  import Text from './Text.svelte'

  interface Props {
    title: string
    parent?: [label: string, address: string]
    facts?: (string | false | null | undefined)[]
    tabs?: { label: string; address: string; count?: number }[]
    children?: Snippet
  }
  let { title, parent, facts = [], tabs, children }: Props = $props()
</script>

<svelte:head><title>{visible(title)} · Headwater</title></svelte:head>

<header>
  <div class="inline">
    {#if parent}<a class="muted parent" href={parent[1]}>{parent[0]} /</a>{/if}
    <h1 class="clip"><Text text={title} /></h1>
    <p class="muted clip grow"><Text text={facts.filter(Boolean).join(' · ')} /></p>
    <span class="inline actions">{@render children?.()}</span>
  </div>
  {#if tabs}
    <nav aria-label="Sections">
      {#each tabs as tab (tab.address)}
        <a href={tab.address} aria-current={page.url.pathname === tab.address ? 'page' : undefined}>
          {tab.label}
          {tab.count || ''}
        </a>
      {/each}
    </nav>
  {/if}
</header>

<style>
  header {
    flex: none;
    border-bottom: 1px solid var(--line);
  }
  div {
    height: 48px;
    padding: 0 16px;
  }
  .parent {
    flex: none;
  }
  p {
    margin-left: 8px;
  }
  nav {
    display: flex;
    gap: 20px;
    margin-bottom: -1px;
    padding: 0 16px;
    overflow-x: auto;
    scrollbar-width: none;
  }
  nav a {
    height: 32px;
    border-bottom: 2px solid transparent;
    color: var(--muted);
    line-height: 30px;
    white-space: nowrap;
  }
  nav a[aria-current] {
    border-color: var(--accent);
    color: var(--text);
    font-weight: 500;
  }
  @media (max-width: 600px) {
    div {
      flex-wrap: wrap;
      row-gap: 4px;
      height: auto;
      padding-block: 10px;
    }
    h1 {
      flex: auto;
    }
    .actions {
      flex-wrap: wrap;
    }
    .parent {
      display: none;
    }
    p.grow {
      flex: 100%;
      order: 1;
      margin: 0;
    }
  }
</style>
