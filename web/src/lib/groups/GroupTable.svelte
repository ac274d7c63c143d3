<script lang="ts">
  import type { GroupSummary } from '$lib/api/types'
  import Amount from '$lib/ui/Amount.svelte'
  import Name from '$lib/ui/Name.svelte'
  import Sparkline from '$lib/ui/Sparkline.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { describeKind, describePace } from './pace'

  let { groups, search }: { groups: GroupSummary[]; search?: string } = $props()

  const columns: Column<GroupSummary>[] = [
    { title: 'Group', sort: group => group.id },
    { title: 'Status', sort: group => group.lag_ms },
    { title: 'Lag, last hour', width: 112, wide: true },
    { title: 'Lag', width: 88, right: true, sort: group => group.lag },
    { title: 'Members', width: 92, wide: true, right: true, sort: group => group.members },
    { title: 'Kind', width: 100, wide: true, sort: describeKind },
    { title: 'Topics', wide: true },
  ]
</script>

<Table label="Groups" {columns} rows={groups} key={group => group.id}>
  {#snippet row(group)}
    {const { text, tone } = $derived(describePace(group))}
    <td><Name kind="group" name={group.id} {search} /></td>
    <td class="wraps {tone}"><Text {text} /></td>
    <td class="wide"><Sparkline values={group.sparkline} /></td>
    <td class="right"><Amount value={group.lag} /></td>
    <td class="right wide"><Amount value={group.members} /></td>
    <td class="wide muted"><Text text={describeKind(group)} /></td>
    <td class="wide muted">
      {#each group.topics.slice(0, 8) as name, index (name)}{index ? ', ' : ''}<Name kind="topic" {name} />{/each}{group.topics
        .length > 8
        ? ', …'
        : ''}
    </td>
  {/snippet}
</Table>
