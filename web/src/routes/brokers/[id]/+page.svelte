<script lang="ts">
  import { base } from '$app/paths'
  import { routeName } from '$lib/address'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { useFrame } from '$lib/frame/context'
  import Settings from '$lib/settings/Settings.svelte'
  import { plural } from '$lib/text/numbers'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import LogDirectories from '../LogDirectories.svelte'

  const frame = useFrame()
  const id = $derived(Number(routeName('id')))
  const cluster = new Resource(api.brokers, { everyMs: REFRESH_MS })
  const broker = $derived(cluster.data?.brokers.find(other => other.id === id))
  const settingsApi = $derived(api.broker(id))
</script>

<PageHead
  title="Broker {routeName('id')}"
  parent={['Brokers', `${base}/brokers`]}
  facts={broker && [
    broker.address,
    broker.rack && `rack ${broker.rack}`,
    `leads ${broker.leaders} of its ${plural(broker.replicas, 'replica')}`,
  ]}
/>

<Load resource={cluster} what="the broker">
  {#if !broker}
    <Empty title="There is no broker {routeName('id')}"><a class="button" href="{base}/brokers">Show all brokers</a></Empty>
  {:else if !broker.up}
    <Empty title="Broker {id} is down">
      <p>
        Its {plural(broker.replicas, 'replica is', 'replicas are')} offline. Its settings and log directories can be read when it is
        back.
      </p>
      <a class="button" href="{base}/brokers">Show the partitions that are out of sync</a>
    </Empty>
  {:else}
    <div class="scroll directories"><LogDirectories brokers={[broker]} /></div>
    {#key id}<Settings api={settingsApi} forbidden={frame.forbidden('ALTER_CONFIGS')} />{/key}
  {/if}
</Load>

<style>
  .directories {
    flex: none;
    max-height: 30%;
    margin-bottom: 8px;
  }
</style>
