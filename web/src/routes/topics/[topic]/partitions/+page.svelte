<script lang="ts">
  import { brokerAddress, parameter, setParameters, topicAddress } from '$lib/address'
  import { Action, REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import type { Partition } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { bytes, largest, plural, sum } from '$lib/text/numbers'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Amount from '$lib/ui/Amount.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Meter from '$lib/ui/Meter.svelte'
  import Replicas from '$lib/ui/Replicas.svelte'
  import Stats from '$lib/ui/Stats.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { useTopic } from '../context'
  import { tierTotal } from '../tiers'
  import Reassign from './Reassign.svelte'

  /** A partition with this many times the average is called out, unless the topic is too small to tell. */
  const SKEW = 1.5

  const frame = useFrame()
  const topic = useTopic()
  const moving = new Resource(topic.api.reassignments, { everyMs: REFRESH_MS })
  const targets = $derived(new Map(moving.data?.map(change => [change.partition, change.new])))
  const cancelling = new Action()
  const refresh = () => Promise.all([moving.refresh(), topic.details.refresh()])
  const records = ({ start_offset, end_offset }: Partition) =>
    start_offset && end_offset ? Number(BigInt(end_offset) - BigInt(start_offset)) : null
  const partitions = $derived(topic.details.data?.partitions ?? [])
  const most = $derived(largest(partitions, records))

  const [sentence, tone] = $derived.by(() => {
    const offline = partitions.filter(partition => partition.leader === null).length
    const behind = partitions.filter(partition => partition.isr.length < partition.replicas.length).length
    const average = sum(partitions, records) / partitions.length
    if (offline) return [`${plural(offline, 'partition has', 'partitions have')} no leader`, 'bad']
    if (targets.size) return [`${plural(targets.size, 'partition is', 'partitions are')} being reassigned`, '']
    if (behind) return [`${plural(behind, 'partition is', 'partitions are')} under-replicated`, 'warn']
    if (average < 100 || most < SKEW * average) return ['All replicas are in sync', '']
    return [
      `All replicas are in sync. Partition ${partitions.find(partition => records(partition) === most)?.partition} has ${(most / average).toFixed(1)} times the average of records`,
      '',
    ]
  })

  const tiers = $derived(topic.details.data?.tiers)
  const localBytes = $derived(topic.details.data?.stats.size_bytes ?? null)
  const tiersOf = ({ partition }: Partition) => tiers?.partitions[partition]
  const tierColumns: Column<Partition>[] = [
    { title: 'Remote', width: 92, wide: true, right: true, sort: partition => tiersOf(partition)?.remote_bytes },
    { title: 'Copy lag', width: 92, wide: true, right: true, sort: partition => tiersOf(partition)?.copy_lag_bytes },
  ]
  const columns: Column<Partition>[] = $derived([
    { title: 'Partition', width: 84, sort: partition => partition.partition },
    { title: 'Records', width: 84, right: true, sort: records },
    { title: 'Share', untitled: true, wide: true, width: tiers && 48 },
    { title: tiers ? 'Local' : 'Size', width: 92, wide: true, right: true, sort: partition => partition.size_bytes },
    ...(tiers ? tierColumns : []),
    { title: 'Start offset', width: 130, right: true, wide: true },
    { title: 'End offset', width: 130, right: true, wide: true },
    { title: 'Leader', width: 72, right: true, sort: partition => partition.leader },
    { title: 'Replicas' },
  ])
</script>

<div class="scroll">
  <Load resource={topic.details} what="the partitions">
    <div class="inline padded">
      <h2 class="lead grow {tone}">{sentence}</h2>
      {#if targets.size}
        <ActionButton
          label="Cancel the reassignment"
          forbidden={frame.forbidden('ALTER')}
          onclick={() => cancelling.run(() => topic.api.cancelReassignments().then(refresh))}
        />
      {:else}
        <ActionButton
          label="Reassign…"
          forbidden={frame.forbidden('ALTER')}
          onclick={() => setParameters({ reassign: true }, true)}
        />
      {/if}
    </div>
    {#if tiers}
      <Stats
        stats={[
          ['Local', localBytes === null ? 'unknown' : bytes(localBytes)],
          ['Remote', tierTotal(tiers, 'remote_bytes')],
          ['Copy lag', tierTotal(tiers, 'copy_lag_bytes')],
        ]}
      />
    {/if}
    {#if cancelling.error}<ErrorNote what="Could not cancel the reassignment" error={cancelling.error} />{/if}
    {#if parameter('reassign')}<Reassign {partitions} onclose={() => setParameters({ reassign: null }).then(refresh)} />{/if}
    <Table label="Partitions" {columns} rows={partitions} key={partition => partition.partition}>
      {#snippet row(partition)}
        {const localStart = $derived(tiersOf(partition)?.local_start_offset)}
        <td>
          <a
            href="{topicAddress(topic.name)}?partitions={partition.partition}"
            aria-label="Messages of partition {partition.partition}"
          >
            {partition.partition}
          </a>
        </td>
        <td class="right"><Amount value={records(partition)} /></td>
        <td class="bad wide" title={partition.error?.message}>
          {#if partition.error}<Text text={partition.error.message} />{:else}<Meter
              value={records(partition) ?? 0}
              of={most}
            />{/if}
        </td>
        <td class="right wide"><Amount value={partition.size_bytes} unit="bytes" /></td>
        {#if tiers}
          <td class="right wide"><Amount value={tiersOf(partition)?.remote_bytes} unit="bytes" /></td>
          <td class="right wide"><Amount value={tiersOf(partition)?.copy_lag_bytes} unit="bytes" /></td>
        {/if}
        <td class="right wide mono muted" title={localStart && `The local log starts at offset ${localStart}`}>
          {partition.start_offset}
        </td>
        <td class="right wide mono">{partition.end_offset}</td>
        <td class="right">
          {#if partition.leader === null}<span class="bad">none</span>{:else}<a href={brokerAddress(partition.leader)}>
              {partition.leader}
            </a>{/if}
        </td>
        <td>
          <Replicas replicas={partition.replicas} isr={partition.isr} />
          {#if targets.has(partition.partition)}<span class="muted">to {targets.get(partition.partition)!.join(', ')}</span>{/if}
        </td>
      {/snippet}
    </Table>
  </Load>
</div>
