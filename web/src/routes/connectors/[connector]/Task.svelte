<!-- @component The state of a task or of its connector, with all that it has reported. -->
<script lang="ts">
  import type { ConnectorGap, RunStatus } from '$lib/api/platform'
  import RecordLink from '$lib/platform/RecordLink.svelte'
  import Amount from '$lib/ui/Amount.svelte'
  import Meter from '$lib/ui/Meter.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { describeProgress, describeRun } from '../status'

  let { title, run, gaps = [] }: { title: string; run: RunStatus; gaps?: ConnectorGap[] } = $props()
  const { text, tone, cause } = $derived(describeRun(run))
  // The first warnings repeat the gaps, which the page shows separately.
  const warnings = $derived((run.warnings ?? []).slice(gaps.length ? (run.gap_warnings ?? 0) : 0))
</script>

<li class="stack">
  <div class="inline wrap">
    <b>{title}</b>
    <span class={tone}>{text}</span>
    {#if run.worker_id}<span class="note">on <Text text={run.worker_id} /></span>{/if}
    {#each Object.entries(run.gauges ?? {}) as [name, value] (name)}
      <span class="note">
        {name.replaceAll('_', ' ')}
        <Amount {value} unit={name.endsWith('_bytes') ? 'bytes' : undefined} />
      </span>
    {/each}
  </div>
  {#if cause}<p class="cause {tone}"><Text text={cause} multiline /></p>{/if}
  {#if run.failed_record || run.skipped_record}
    <div class="inline wrap">
      <RecordLink record={run.failed_record} />
      <RecordLink record={run.skipped_record} label="Show the last skipped record" />
    </div>
  {/if}
  {#if run.progress}
    <div class="inline progress">
      <Text text={describeProgress(run.progress)} />
      {#if run.progress.total}<Meter value={run.progress.done} of={run.progress.total} />{/if}
    </div>
  {/if}
  {#each warnings as warning, index (index)}<p><span class="warn">Warning:</span> <Text text={warning} /></p>{/each}
</li>

<style>
  li {
    gap: 4px;
    padding: 10px 16px;
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
  li:last-child {
    border-bottom: 1px solid var(--line);
  }
  .cause {
    white-space: pre-wrap;
  }
  .progress {
    max-width: 720px;
  }
</style>
