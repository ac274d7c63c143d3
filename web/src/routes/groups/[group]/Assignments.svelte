<!-- @component A group's partitions, each with its member and a link to its next record, and the members. -->
<script lang="ts">
  import { recordAddress } from '$lib/address'
  import type { Group, GroupPartition, Member } from '$lib/api/types'
  import { duration, largest, sum } from '$lib/text/numbers'
  import { moment } from '$lib/text/time'
  import Amount from '$lib/ui/Amount.svelte'
  import Meter from '$lib/ui/Meter.svelte'
  import Name from '$lib/ui/Name.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'

  let { group }: { group: Group } = $props()

  const members = $derived(new Map(group.members.map(member => [member.id, member])))
  /** Brokers report an address as Java prints it, after a slash. */
  const hostOf = (member: Member) => member.host.replace(/^\//, '')
  const hasUnknownLag = ({ lag, end_offset }: GroupPartition) => lag === null && end_offset !== '0'
  const mostLag = $derived(largest(group.partitions, partition => partition.lag))
  const columns: Column<GroupPartition>[] = [
    { title: 'Topic', sort: row => row.topic },
    { title: 'Partition', width: 84, right: true, sort: row => row.partition },
    { title: 'Next record', width: 120, right: true },
    { title: 'Lag', width: 88, right: true, sort: row => row.lag },
    { title: 'Share of the lag', width: 140, wide: true, untitled: true },
    { title: 'Behind', width: 170, sort: row => row.lag_ms },
    { title: 'Member', wide: true, sort: row => row.member ?? '' },
  ]
</script>

<div class="heading"><h2>Partitions</h2></div>
{#if group.partitions.length}
  <Table label="Partitions" {columns} rows={group.partitions} key={row => `${row.topic} ${row.partition}`}>
    {#snippet row({ topic, partition, committed, lag, lag_ms, stuck_since, member: memberId })}
      {const member = $derived(members.get(memberId ?? ''))}
      <td><Name kind="topic" name={topic} /></td>
      <td class="right">{partition}</td>
      <td class="right mono">
        {#if committed && lag}<a class="link" href={recordAddress(topic, partition, committed)}>{committed}</a>{:else}<span
            class="muted"
          >
            {committed ?? 'none'}
          </span>{/if}
      </td>
      <td class="right"><Amount value={lag} /></td>
      <td class="wide"><Meter value={lag ?? 0} of={mostLag} tone={stuck_since ? 'bad' : 'accent'} /></td>
      <td class={{ bad: stuck_since }}>
        {#if stuck_since}stuck since {moment(stuck_since)}{:else if lag_ms}{duration(lag_ms)}{:else}<span class="muted">
            –
          </span>{/if}
      </td>
      <td class="wide">
        {#if member}<Text text={member.client_id} /> <span class="muted"><Text text={hostOf(member)} /></span>{:else}<span
            class="muted"
          >
            not assigned
          </span>{/if}
      </td>
    {/snippet}
  </Table>
{:else}
  <p class="muted none">This group has no assigned partitions and no committed offsets.</p>
{/if}

{#if group.members.length}
  <div class="heading"><h2>Members</h2></div>
  <Table
    label="Members"
    columns={[
      { title: 'Client id' },
      { title: 'Host', width: 160 },
      { title: 'Member id', wide: true },
      { title: 'Partitions', width: 92, right: true },
      { title: 'Lag', width: 92, right: true },
    ]}
    rows={group.members}
    key={member => member.id}
  >
    {#snippet row(member)}
      {const assigned = $derived(group.partitions.filter(partition => partition.member === member.id))}
      <td>
        <Text text={member.client_id} />
        {#if member.instance_id}<span class="tag">static <Text text={member.instance_id} /></span>{/if}
      </td>
      <td><Text text={hostOf(member)} /></td>
      <td class="wide mono muted"><Text text={member.id} /></td>
      <td class="right"><Amount value={assigned.length} /></td>
      <td class="right"><Amount value={assigned.some(hasUnknownLag) ? null : sum(assigned, partition => partition.lag)} /></td>
    {/snippet}
  </Table>
{/if}

<style>
  .none {
    padding: 0 16px;
  }
</style>
