<script lang="ts">
  import type { Snippet } from 'svelte'
  import { base } from '$app/paths'
  import PageHead from '$lib/ui/PageHead.svelte'

  let { queries, facts, children }: { queries?: number; facts?: string[]; children?: Snippet } = $props()
</script>

<PageHead
  title="SQL"
  {facts}
  tabs={[
    { label: 'Editor', address: `${base}/queries` },
    { label: 'Running queries', address: `${base}/queries/running`, count: queries },
  ]}
>
  {@render children?.()}
</PageHead>
