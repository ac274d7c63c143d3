<!-- @component The gaps of a source or sink, with the actions that end them. -->
<script lang="ts">
  import { connect } from '$lib/api/connect'
  import type { ManagedStatus } from '$lib/api/listings'
  import { Action } from '$lib/api/resource.svelte'
  import { useFrame } from '$lib/frame/context'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import Gap from '../../../connectors/[connector]/Gap.svelte'
  import { useViews } from '../../context'

  let { status }: { status: ManagedStatus } = $props()

  const frame = useFrame()
  const context = useViews()
  const api = $derived(connect.connector(status.connector))
  const repair = new Action()

  async function finish(done: string) {
    showToast(`${done} a gap of ${status.name}`)
    await context.refresh()
  }
</script>

<div class="heading"><h2>Gaps</h2></div>
{#if repair.error}<ErrorNote what="The repair was refused" error={repair.error} />{/if}
<ol>
  {#each status.gaps as gap (gap.id)}
    <Gap
      {gap}
      forbidden={frame.forbidden('ALTER')}
      onrepair={() => repair.run(() => api.repairGap(gap).then(() => finish('Repairing')))}
      onacknowledge={shown => api.acknowledgeGap(shown).then(() => finish('Acknowledged'))}
    />
  {/each}
</ol>
