<!-- @component Why the list is empty. It never says "no results" of a part without naming the part. -->
<script lang="ts">
  import { setParameters, topicAddress } from '$lib/address'
  import { useFrame } from '$lib/frame/context'
  import { duration, plural } from '$lib/text/numbers'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Command from '$lib/ui/Command.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Skeleton from '$lib/ui/Skeleton.svelte'
  import { useTopic } from '../context'
  import type { Feed } from './feed.svelte'
  import UnknownFields from './UnknownFields.svelte'

  let { feed }: { feed: Feed } = $props()

  const frame = useFrame()
  const topic = useTopic()
  const { query } = $derived(feed)
  const details = $derived(topic.details.data)
  const part = $derived(
    [
      query.partitions && `in partition ${query.partitions}`,
      (query.from || query.to) && 'in this time range',
      query.start && query.start !== 'oldest' && 'from this position on',
    ]
      .filter(Boolean)
      .join(', '),
  )
  const hadRecords = $derived(details?.partitions.some(partition => partition.start_offset && partition.start_offset !== '0'))
  const retention = $derived(details?.stats.retention_ms ?? -1)
</script>

{#if feed.bottom.state === 'scanning' || (!feed.start && !feed.error)}
  <Skeleton rows={14} height={28} />
{:else if feed.error}
  <!-- The page shows the error. -->
{:else if Object.keys(feed.partitionErrors).length}
  <Empty title="No records from the partitions that could be read" />
{:else if query.filter}
  <Empty title="No match in {plural(feed.progress.scanned, 'record')} {part}">
    {#if feed.bottom.state !== 'exhausted'}
      <p>The search has not reached the {feed.start?.direction === 'forward' ? 'end' : 'start'} of the topic.</p>
    {:else if feed.start?.key_partitions}
      <p>
        Only the partitions to which this key hashes were read. A key with a schema, or of another partitioner, can be elsewhere.
      </p>
    {/if}
    {#if feed.start?.filter.kind === 'expression'}<UnknownFields filter={query.filter} />{/if}
    <button type="button" class="button" onclick={() => setParameters({ filter: null }, true)}>Clear the filter</button>
  </Empty>
{:else if part && feed.bottom.state === 'paused'}
  <Empty title="No records {part} so far">
    <p>Timestamps can be in any order, and the search has not read all records yet.</p>
  </Empty>
{:else if part}
  <Empty title="No records {part}"><a class="button" href={topicAddress(topic.name)}>Show the newest records</a></Empty>
{:else if feed.start?.total}
  <Empty title={query.latest ? 'No key has a value' : 'No committed records'}>
    <p>
      The offsets of this topic belong to {query.latest
        ? 'deleted keys or records without a key'
        : 'aborted or open transactions, or were compacted'}.
    </p>
  </Empty>
{:else}
  <Empty title={hadRecords ? 'All records have expired or were deleted' : 'Waiting for the first record'}>
    <p>
      {hadRecords && retention > 0 ? `This topic keeps records for ${duration(retention)}.` : ''} New records appear here as they are
      written.
    </p>
    {#if frame.cluster.data}<Command
        words={[
          'headwater',
          'produce',
          '--bootstrap-server',
          frame.cluster.data.bootstrap_servers,
          ...(topic.name.startsWith('-') ? ['--'] : []),
          topic.name,
        ]}
      />{/if}
    <ActionButton
      label="Produce a record"
      forbidden={topic.forbidden('WRITE')}
      onclick={() => setParameters({ produce: 'new' }, true)}
    />
  </Empty>
{/if}
