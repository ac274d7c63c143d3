<!-- @component The name of a topic, group, subject or connector, as a link to its page. A job's group is shown as “query DELAYS”. -->
<script lang="ts">
  import { connectorAddress, groupAddress, subjectAddress, topicAddress } from '$lib/address'
  import { useFrame } from '$lib/frame/context'
  import { groupLabel } from '$lib/platform/report'
  import { visible } from '$lib/text/safe'
  import Text from './Text.svelte'

  const ADDRESSES = { topic: topicAddress, group: groupAddress, subject: subjectAddress, connector: connectorAddress }
  let { kind, name, search = '' }: { kind: keyof typeof ADDRESSES; name: string; search?: string } = $props()

  const frame = useFrame()
  const label = $derived(kind === 'group' ? groupLabel(frame.platform, name) : name)
</script>

<a href={ADDRESSES[kind](name)} title={visible(name)}>
  <Text text={label.trim() ? label : `"${name}"`} marks={search.split(/\s+/)} />
</a>
