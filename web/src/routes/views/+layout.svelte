<script lang="ts" module>
  import type { ViewsContext } from './context'

  // A statement can end after its user has left these pages.
  const outcome: ViewsContext['outcome'] = $state({ warnings: [] })
</script>

<script lang="ts">
  import type { Snippet } from 'svelte'
  import { parameter } from '$lib/address'
  import { listings } from '$lib/api/listings'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { useFrame } from '$lib/frame/context'
  import { setViews } from './context'
  import Forms from './forms/Forms.svelte'
  import { indexObjects } from './objects'

  let { children }: { children: Snippet } = $props()

  const frame = useFrame()
  const connectors = new Resource(listings.connectors, { everyMs: REFRESH_MS })
  const views = new Resource(listings.views, { everyMs: REFRESH_MS })
  const objects = $derived(indexObjects(connectors.data, views.data))
  setViews({
    connectors,
    views,
    get objects() {
      return objects
    },
    outcome,
    refresh() {
      frame.report.refresh()
      return Promise.all([connectors.refresh(), views.refresh()])
    },
  })

  const action = $derived(parameter('action'))
  const on = $derived(parameter('on'))
</script>

{@render children()}
<!-- The form checks the user's rights once, and they come with the cluster. -->
{#if action && !connectors.pending && !views.pending && !frame.cluster.pending}
  {#key `${action} ${on}`}<Forms {action} {on} />{/key}
{/if}
