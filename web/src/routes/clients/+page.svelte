<script lang="ts">
  import { changed, parameter, setParameters } from '$lib/address'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { ClientInstance } from '$lib/api/types'
  import { duration, plural } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import Command from '$lib/ui/Command.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Name from '$lib/ui/Name.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import ClientMetrics from './ClientMetrics.svelte'

  const SUBSCRIBE =
    "headwater kafka-configs --bootstrap-server HOST:PORT --alter --client-metrics all --add-config 'metrics=*,interval.ms=30000'"

  const instance = $derived(parameter('instance'))
  const search = $derived(parameter('q'))
  const report = new Resource(signal => api.clients({ instance }, signal), { everyMs: REFRESH_MS, keep: true })

  const clients = $derived(report.data?.clients ?? [])
  const disabled = $derived(report.data?.disabled_brokers ?? [])
  const unread = $derived(report.data?.unread_brokers ?? [])
  const rows = $derived(
    clients.filter(it => matches([it.client_id, it.user, it.software, it.address, it.group].join(' '), search)),
  )
  const selected = $derived(clients.find(it => it.instance_id === instance && it.user === parameter('user')))

  const columns: Column<ClientInstance>[] = [
    { title: 'Client id', sort: client => client.client_id },
    { title: 'Software', wide: true, sort: client => client.software },
    { title: 'User', width: 130, wide: true, sort: client => client.user },
    { title: 'Address', width: 130, wide: true, sort: client => client.address },
    { title: 'Group', width: 150, wide: true, sort: client => client.group },
    { title: 'Latency', width: 96, right: true, sort: client => client.latency_ms },
    { title: 'Last push', width: 112, right: true, sort: client => client.push_age_ms },
  ]
</script>

<PageHead title="Clients" facts={report.data && [plural(clients.length, 'client')]} />

<div class="toolbar">
  <Search label="Search clients" />
  {#if unread.length}<span class="warn">No response from broker {unread.join(', ')}.</span>{/if}
  {#if disabled.length && clients.length}<span class="warn">Not collected on broker {disabled.join(', ')}.</span>{/if}
  {#if report.data?.dropped}<span class="warn">The brokers have dropped {plural(report.data.dropped, 'data point')}.</span>{/if}
</div>
<div class="scroll">
  <Load resource={report} what="the clients">
    {#if rows.length}
      <Table label="Clients" {columns} {rows} key={client => client.instance_id + client.user}>
        {#snippet row(client)}
          <td>
            <a href={changed({ instance: client.instance_id, user: client.user })}>
              <Text text={client.client_id || client.instance_id} marks={[search]} />
            </a>
          </td>
          <td class="wide"><Text text={client.software} /></td>
          <td class="wide"><Text text={client.user} /></td>
          <td class="wide"><Text text={client.address} /></td>
          <td class="wide">
            {#if client.group}<Name kind="group" name={client.group} />{:else}<span class="muted">–</span>{/if}
          </td>
          <td class="right">{client.latency_ms === null ? '–' : duration(client.latency_ms)}</td>
          <td class="right muted">{duration(client.push_age_ms)} ago</td>
        {/snippet}
      </Table>
    {:else if search}
      <Empty title="No client matches “{search}”" />
    {:else if disabled.length}
      <Empty title="Client metrics are not collected">
        <p>Start each Headwater broker with <code>headwater.client.metrics.enable=true</code>.</p>
      </Empty>
    {:else}
      <Empty title="No client has pushed metrics">
        <p>Clients push what a subscription asks for. Running clients notice a first subscription within five minutes:</p>
        <Command quoted={SUBSCRIBE} />
      </Empty>
    {/if}
  </Load>
</div>

{#if selected}
  <ClientMetrics client={selected} onclose={() => setParameters({ instance: null, user: null })} />
{/if}
