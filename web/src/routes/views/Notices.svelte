<!-- @component What could not be loaded, the listings' own warnings, and what remains of the last statement. -->
<script lang="ts">
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { useViews } from './context'

  const context = useViews()
  const { outcome } = context
  const resources = [
    ['the sources and sinks', context.connectors],
    ['the views', context.views],
  ] as const

  function dismiss() {
    outcome.warnings = []
    outcome.failure = undefined
  }
</script>

{#each resources as [what, resource] (what)}
  {#if resource.error && !(resource.error.unreachable && resource.data)}
    <ErrorNote what="Could not load {what}" error={resource.error} retry={() => resource.refresh()} />
  {/if}
{/each}
{#each context.objects.warnings as { message } (message)}<p class="notice warn"><Text text={message} /></p>{/each}
{#if outcome.failure || outcome.warnings.length}
  <div class="notice inline" role="status">
    <div class="grow">
      {#if outcome.failure}<ErrorNote what="The last statement failed" error={outcome.failure} flush />{/if}
      {#each outcome.warnings as warning, index (index)}<p>
          <b class="warn">Warning:</b>
          <Text text={warning} multiline />
        </p>{/each}
    </div>
    <button type="button" class="button" onclick={dismiss}>Dismiss</button>
  </div>
{/if}

<style>
  .notice {
    flex: none;
    padding: 8px 16px;
    border-bottom: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
</style>
