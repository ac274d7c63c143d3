<script lang="ts">
  import { recordAddress } from '$lib/address'
  import type { RecordLocation } from '$lib/api/platform'

  let { record, label = 'Show the record' }: { record: RecordLocation | null | undefined; label?: string } = $props()
</script>

{#if record}<a class="link" href={recordAddress(record.topic, record.partition, record.offset)}>{label}</a>{/if}
