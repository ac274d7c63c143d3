<!-- @component The values of a client's last push. -->
<script lang="ts">
  import type { ClientInstance } from '$lib/api/types'
  import { exact } from '$lib/text/numbers'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Text from '$lib/ui/Text.svelte'

  let { client, onclose }: { client: ClientInstance; onclose: () => void } = $props()
</script>

<Sheet title={client.client_id || client.instance_id} {onclose} width={720}>
  <p class="muted">Instance <Text text={client.instance_id} /> pushes to broker {client.broker}.</p>
  {#each client.metrics as { name, labels, value }, index (index)}
    <div class="inline">
      <span class="grow wrap">
        <Text text={name.replace('kafka_client_', '')} />
        <span class="note"><Text text={labels.map(label => label.join('=')).join(' ')} /></span>
      </span>
      <b>{value === null ? '–' : exact(value)}</b>
    </div>
  {/each}
</Sheet>
