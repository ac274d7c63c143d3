<script lang="ts">
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { useFrame } from '$lib/frame/context'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Command from '$lib/ui/Command.svelte'
  import Empty from '$lib/ui/Empty.svelte'

  const frame = useFrame()
  const servers = $derived(frame.cluster.data?.bootstrap_servers)
</script>

<Empty title="No topics yet">
  {#if frame.session.user}<p>Only topics that you may describe are listed.</p>{/if}
  {#if servers}
    <p>Clients connect to <code>{servers}</code>. This command writes each line that you type as a record:</p>
    <Command words={['headwater', 'produce', '--bootstrap-server', servers, 'greetings']} />
  {/if}
  <ActionButton label="Create a topic" forbidden={frame.forbidden()} onclick={() => goto(`${base}/topics?create=true`)} />
</Empty>
