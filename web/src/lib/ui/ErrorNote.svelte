<!-- @component A failure in place: what failed, why, what to do, and Kafka's error code. -->
<script lang="ts">
  import CircleAlert from '@lucide/svelte/icons/circle-alert'
  import { Failure } from '$lib/api/client'
  import type { ApiError } from '$lib/api/types'
  import { describeMissingAcl } from '$lib/frame/context'
  import Text from './Text.svelte'

  let {
    what,
    error,
    retry,
    flush = false,
  }: { what: string; error: Failure | ApiError; retry?: () => void; flush?: boolean } = $props()
  const detail = $derived(error instanceof Failure ? error.detail : error)
</script>

<div class={['error', { flush }]} role="alert">
  <CircleAlert class="bad" />
  <div class="grow">
    <b><Text text={what} /></b>
    <p>
      <span class="message"><Text text={detail.message} multiline /></span>
      {#if detail.kafka_code}<code class="muted">{detail.kafka_code}</code>{/if}
    </p>
    {#if detail.missing_acl}<p class="muted">
        <Text text={describeMissingAcl(detail.missing_acl)} /> An administrator can grant it under Access.
      </p>{/if}
  </div>
  {#if retry}<button type="button" class="button" onclick={retry}>Retry</button>{/if}
</div>

<style>
  .error {
    display: flex;
    flex: none;
    gap: 8px;
    max-height: 200px;
    margin: 8px 16px;
    padding: 8px 12px;
    overflow: auto;
    border-left: 2px solid var(--bad);
    border-radius: 0 var(--radius) var(--radius) 0;
    background: var(--panel);
    overflow-wrap: anywhere;
  }
  .message {
    white-space: pre-wrap;
  }
  .flush {
    margin: 0;
  }
  .error > :global(svg) {
    margin-top: 2px;
  }
</style>
