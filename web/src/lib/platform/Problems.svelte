<!-- @component Problems, each with links to its page and to the record that caused it. -->
<script lang="ts">
  import CircleAlert from '@lucide/svelte/icons/circle-alert'
  import TriangleAlert from '@lucide/svelte/icons/triangle-alert'
  import type { Problem } from '$lib/api/platform'
  import Text from '$lib/ui/Text.svelte'
  import RecordLink from './RecordLink.svelte'

  type Item = Pick<Problem, 'title' | 'detail' | 'record'> & { severity: string; address?: string }
  let { problems }: { problems: Item[] } = $props()
</script>

<ul>
  {#each problems as { severity, title, detail, record, address }, index (index)}
    <li>
      {#if severity === 'critical'}<span class="inline severity bad"><CircleAlert />Critical</span>
      {:else}<span class="inline severity warn"><TriangleAlert />Warning</span>{/if}
      <span class="text"><b><Text text={title} /></b> <span class="muted"><Text text={detail} /></span></span>
      <RecordLink {record} />
      {#if address}<a class="link" href={address} aria-label="Details: {title}">Details</a>{/if}
    </li>
  {/each}
</ul>

<style>
  ul {
    border-radius: var(--radius);
    background: var(--panel);
  }
  li {
    display: flex;
    flex-wrap: wrap;
    gap: 2px 16px;
    padding: 8px 12px;
    overflow-wrap: anywhere;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  .severity {
    width: 80px;
    height: 20px;
  }
  .text {
    flex: 1 1 300px;
  }
  b {
    display: block;
  }
</style>
