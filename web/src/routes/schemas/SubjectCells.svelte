<!-- @component A subject's row. It loads its own details, so only visible rows cost requests. -->
<script lang="ts">
  import { registry, SCHEMA_TYPES } from '$lib/api/registry'
  import { pause, Resource } from '$lib/api/resource.svelte'
  import Name from '$lib/ui/Name.svelte'
  import { levelName, topicOf } from './subjects'

  let { subject, search, topics }: { subject: string; search: string; topics: Set<string> } = $props()

  const details = new Resource(signal => {
    const api = registry.subject(subject)
    return pause(50, signal).then(() => Promise.all([api.version('latest', signal), api.compatibility(signal)]))
  })
  const [latest, config] = $derived(details.data ?? [])
</script>

<td><Name kind="subject" name={subject} {search} /></td>
<td title={details.error?.message}>
  {#if latest}{SCHEMA_TYPES[latest.schemaType ?? 'AVRO']}{:else if details.error}<span class="bad">not loaded</span>{/if}
</td>
<td class="right">{latest?.version}</td>
<td class="right wide muted">{latest?.id}</td>
<td class="wide muted">{config && levelName(config.compatibilityLevel)}</td>
<td class="wide">
  {#if topics.has(topicOf(subject))}<Name kind="topic" name={topicOf(subject)} />{:else}<span class="muted">–</span>{/if}
</td>
