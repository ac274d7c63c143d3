<script lang="ts">
  import { connectorAddress, groupAddress, parameter, topicAddress } from '$lib/address'
  import { useFrame } from '$lib/frame/context'
  import Graph from '$lib/platform/Graph.svelte'
  import Problems from '$lib/platform/Problems.svelte'
  import { describeSubject } from '$lib/platform/report'
  import { plural } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Text from '$lib/ui/Text.svelte'

  const ADDRESSES = {
    connector: connectorAddress,
    query: (name: string) => frame.platform.addressOfQuery(name),
    group: groupAddress,
    topic: (name: string) => topicAddress(name, 'dead-letters'),
    service: () => undefined,
  }

  const frame = useFrame()
  const search = $derived(parameter('q'))
  const jobs = (kind: string) => frame.platform.jobs.filter(job => job.subject.kind === kind).length
  const problems = $derived(
    frame.platform.problems
      .map(problem => ({ ...problem, address: ADDRESSES[problem.subject.kind](problem.subject.name) }))
      .toSorted((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical')),
  )
</script>

<PageHead
  title="Pipeline"
  facts={frame.report.data && [plural(jobs('connector'), 'connector'), plural(jobs('query'), 'query', 'queries')]}
/>

<div class="toolbar"><Search label="Follow a topic, connector, query or group" /></div>
<div class="scroll">
  <Load resource={frame.report} what="the services' report">
    {#snippet children(report)}
      <Graph focus={subject => matches(describeSubject(subject), search)}>
        {#snippet empty()}
          <Empty title={search ? `Nothing matches “${search}”` : 'No pipeline yet'}>
            <p>Connectors, persistent queries and groups appear here, with the topics that they read and write.</p>
          </Empty>
        {/snippet}
      </Graph>
      <p class="padded muted">
        Rates count offsets, which include transaction markers. The rate of a query includes its repartition topics.
      </p>
      {#if problems.length}
        <h2 class="heading">Problems</h2>
        <section><Problems {problems} /></section>
      {/if}
      {#if report.is_partial}
        <p class="padded muted">Connectors and the services' instances need DESCRIBE on the cluster.</p>
      {:else}
        <h2 class="heading">Instances of the services</h2>
        <dl class="facts">
          {#each report.services as { name, instances, error } (name)}
            <dt>{name}</dt>
            <dd><Text text={instances.join(', ')} /> <span class="warn"><Text text={error ?? ''} /></span></dd>
          {/each}
        </dl>
      {/if}
    {/snippet}
  </Load>
</div>

<style>
  section {
    padding: 0 16px;
  }
  dl {
    padding: 0 16px 24px;
  }
</style>
