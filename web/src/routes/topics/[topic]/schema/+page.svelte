<script lang="ts">
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { withQuery } from '$lib/address'
  import { SCHEMA_TYPES } from '$lib/api/registry'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { useFrame } from '$lib/frame/context'
  import FieldTable from '$lib/schemas/FieldTable.svelte'
  import NoRegistry from '$lib/schemas/NoRegistry.svelte'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Name from '$lib/ui/Name.svelte'
  import { useTopic } from '../context'

  const frame = useFrame()
  const topic = useTopic()
  const schemas = new Resource(topic.api.schemas, { everyMs: REFRESH_MS })
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (it may have no controls, and the keyboard must be able to scroll it) -->
<div class="scroll" tabindex="0" role="region" aria-label="Schemas">
  {#if frame.cluster.data?.has_registry === false}
    <NoRegistry />
  {:else}
    <Load resource={schemas} what="the schemas">
      {#snippet children({ key, value })}
        {#each [value, key].filter(latest => latest !== null) as latest (latest.subject)}
          <div class="heading">
            <h2>{latest === value ? 'Value' : 'Key'}</h2>
            <span class="link"><Name kind="subject" name={latest.subject} /></span>
            <span class="muted">version {latest.version} · {SCHEMA_TYPES[latest.outline.schema_type]}</span>
          </div>
          <FieldTable label="Fields of {latest.subject}" fields={latest.outline.fields} />
        {:else}
          <Empty title="This topic has no schema">
            <p>The registry has neither <code>{topic.name}-value</code> nor <code>{topic.name}-key</code>.</p>
            <ActionButton
              label="Register a schema"
              forbidden={topic.forbidden('WRITE')}
              onclick={() => goto(withQuery(`${base}/schemas`, { register: true, subject: `${topic.name}-value` }))}
            />
          </Empty>
        {/each}
      {/snippet}
    </Load>
  {/if}
</div>
