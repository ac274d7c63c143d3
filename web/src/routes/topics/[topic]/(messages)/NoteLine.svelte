<!-- @component A thin row between records. -->
<script lang="ts">
  import { groupAddress } from '$lib/address'
  import { useFrame } from '$lib/frame/context'
  import { describePace } from '$lib/groups/pace'
  import { groupLabel } from '$lib/platform/report'
  import { plural } from '$lib/text/numbers'
  import { day } from '$lib/text/time'
  import Text from '$lib/ui/Text.svelte'
  import type { Line } from './items'
  import { describeSchema } from './records'

  let { line }: { line: Line } = $props()
  const frame = useFrame()
</script>

{#if line.type === 'day'}
  {day(line.time, true)}
{:else if line.type === 'gap'}
  {plural(line.count, 'offset')} compacted in partition {line.partition}
{:else if line.type === 'skipped'}
  {plural(line.count, 'record')} skipped to keep up
{:else if line.type === 'schema'}
  <Text text={describeSchema(line.row.value.schema!)} /> begins in partition {line.row.partition}
{:else if line.type === 'group'}
  <a class="link" tabindex="-1" href={groupAddress(line.group.id)}><Text text={groupLabel(frame.platform, line.group.id)} /></a>
  has read partition {line.partition} up to here · {describePace(line.group).text}
{/if}
