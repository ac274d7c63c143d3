<script lang="ts">
  import { base } from '$app/paths'
  import { page } from '$app/state'
  import Empty from '$lib/ui/Empty.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
</script>

{#if page.status === 404}
  <PageHead title="Not found" />
  <Empty title="The console has no page at this address"><a class="button" href="{base}/">Go to the overview</a></Empty>
{:else}
  <PageHead title="Error" />
  <Empty title="This page could not be loaded">
    <p>The console's server may have stopped, or been upgraded since this tab was opened.</p>
    <button type="button" class="button" onclick={() => location.reload()}>Reload</button>
  </Empty>
{/if}
