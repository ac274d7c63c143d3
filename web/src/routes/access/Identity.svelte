<!-- @component The principals that ACLs can name to give this user access. -->
<script lang="ts">
  import { useFrame } from '$lib/frame/context'
  import Text from '$lib/ui/Text.svelte'

  const { user, groups } = useFrame().session
  const principals = [`User:${user}`, ...groups.map(name => `Group:${name}`)]
</script>

{#if user}
  <section class="inline wrap" aria-label="Your principals">
    <span class="muted">You are</span>
    {#each principals as principal (principal)}<span class="tag clip"><Text text={principal} /></span>{/each}
  </section>
{/if}

<style>
  section {
    padding: 8px 16px;
    border-bottom: 1px solid var(--line);
  }
  .tag {
    max-width: 100%;
    color: var(--text);
  }
</style>
