<script lang="ts">
  import { base } from '$app/paths'
  import { routeName } from '$lib/address'
  import Empty from '$lib/ui/Empty.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Skeleton from '$lib/ui/Skeleton.svelte'
  import { useViews } from '../../context'
  import Notices from '../../Notices.svelte'
  import Details from './Details.svelte'

  const context = useViews()
  const [kind, name] = $derived([routeName('kind'), routeName('name')])
  const object = $derived(context.objects.find(kind, name))
  const listing = $derived(kind === 'view' ? context.views : context.connectors)
</script>

{#if object}
  {#key `${kind} ${name}`}<Details {object} />{/key}
{:else}
  <PageHead title={name} parent={['Sources, views and sinks', `${base}/views`]} />
  <Notices />
  {#if listing.data}
    <Empty title="There is no {kind} {name}"><a class="button" href="{base}/views">Show all sources, views and sinks</a></Empty>
  {:else if !listing.error}
    <Skeleton />
  {/if}
{/if}
