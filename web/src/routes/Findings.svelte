<!-- @component The findings of `headwater doctor`. They read records, so they are loaded once and then only on request. -->
<script lang="ts">
  import { Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { plural } from '$lib/text/numbers'
  import Command from '$lib/ui/Command.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Text from '$lib/ui/Text.svelte'

  const SHOWN_AT_FIRST = 5

  // Round 0 does not watch the traffic, so that most findings appear at once.
  let round = $state(0)
  let showsAll = $state(false)
  const findings = new Resource(signal => api.findings({ watch: round > 0 }, signal), { keep: true })
  $effect(() => {
    if (round === 0 && findings.data) round = 1
  })
</script>

{#if findings.error?.detail.kind !== 'forbidden'}
  <section aria-label="Doctor">
    <div class="heading">
      <h2>Doctor</h2>
      <span class="muted grow" role="status">
        {#if findings.data}
          {findings.data.length ? plural(findings.data.length, 'finding') : 'No findings in settings and usage'}{findings.pending
            ? '; watching the traffic…'
            : ''}
        {/if}
      </span>
      <button type="button" class="button" disabled={findings.pending} onclick={() => round++}>Check again</button>
    </div>
    <Load resource={findings} what="the findings" rows={1}>
      {#snippet children(all)}
        {#each showsAll ? all : all.slice(0, SHOWN_AT_FIRST) as finding, index (index)}
          <div class="finding">
            <p><b><Text text={finding.title} /></b> <span class="muted"><Text text={finding.evidence} /></span></p>
            <p><Text text={finding.advice} /></p>
            {#if finding.command}<Command quoted={finding.command} />{/if}
          </div>
        {/each}
        {#if !showsAll && all.length > SHOWN_AT_FIRST}
          <p class="padded"><button type="button" class="button" onclick={() => (showsAll = true)}>Show all findings</button></p>
        {/if}
      {/snippet}
    </Load>
  </section>
{/if}

<style>
  section {
    padding-bottom: 16px;
  }
  .finding {
    display: grid;
    gap: 4px;
    padding: 8px 16px;
    overflow-wrap: anywhere;
  }
  b {
    margin-right: 4px;
  }
</style>
