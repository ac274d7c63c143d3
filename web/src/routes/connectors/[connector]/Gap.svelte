<!-- @component An open gap of a connector, with the actions that end it. -->
<script lang="ts">
  import type { ConnectorGap } from '$lib/api/platform'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { describeOccurrences } from '../status'

  interface Props {
    gap: ConnectorGap
    forbidden: string | undefined
    onrepair: () => unknown
    onacknowledge: (gap: ConnectorGap) => Promise<unknown>
  }

  let { gap, forbidden, onrepair, onacknowledge }: Props = $props()

  // The occurrence that the dialog shows. The worker refuses to acknowledge it after a newer one.
  let confirming = $state.raw<ConnectorGap>()

  async function acknowledge() {
    if (confirming) await onacknowledge(confirming)
    confirming = undefined
  }
</script>

<li class="stack">
  <p class="warn"><Text text={gap.cause} /></p>
  {#if gap.position}<p class="note"><Text text={describeOccurrences(gap)} /></p>{/if}
  {#if gap.remedy}<p><Text text={gap.remedy} /></p>{/if}
  {#if gap.repair_error}<p><span class="bad">The last repair failed:</span> <Text text={gap.repair_error} /></p>{/if}
  <div class="inline wrap">
    {#if gap.state === 'REPAIRING'}
      <span class="muted">A repair is requested or running.</span>
    {:else if gap.is_repairable}
      <ActionButton label="Repair" {forbidden} onclick={onrepair} />
    {/if}
    <ActionButton label="Acknowledge…" {forbidden} onclick={() => (confirming = gap)} />
  </div>
  {#if confirming}
    <Confirm title="Acknowledge the gap?" verb="Acknowledge" onconfirm={acknowledge} onclose={() => (confirming = undefined)}>
      <p><Text text={confirming.cause} /></p>
      <p>This ends the gap and its alert, and changes no data.</p>
    </Confirm>
  {/if}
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
</style>
