<!-- @component One audit event. Its time links to the whole record. -->
<script lang="ts">
  import { recordAddress } from '$lib/address'
  import { count } from '$lib/text/numbers'
  import { fullTime, moment } from '$lib/text/time'
  import Text from '$lib/ui/Text.svelte'
  import { TOPIC, type AuditEvent } from './events'

  let { event, marks }: { event: AuditEvent; marks: string[] } = $props()

  const TONES: Record<string, string> = { success: 'muted', denied: 'bad', failure: 'bad' }
  const { outcome = 'unreadable', action = '', resource = '', principal } = $derived(event)
  const join = (...texts: (string | undefined)[]) => texts.filter(Boolean).join(' · ')
</script>

<li>
  <a class="time muted" href={recordAddress(TOPIC, event.partition, event.offset)} title={fullTime(event.timestamp)}>
    {moment(event.timestamp)}
  </a>
  <div class="who">
    {#if principal}<p><Text text={principal} {marks} /></p>{:else}<p class="muted">No user</p>{/if}
    <p class="note"><Text text={join(event.client, event.source)} {marks} /></p>
  </div>
  <div class="what">
    <p><b><Text text={action} {marks} /></b> <Text text={resource} {marks} /></p>
    <p class="note"><Text text={join(event.error, event.detail)} {marks} />{event.value.truncated ? '…' : ''}</p>
  </div>
  <p class="outcome right {TONES[outcome] ?? 'warn'}">
    <Text text={outcome} />
    {#if Number(event.count) > 1}× {count(Number(event.count))}{/if}
  </p>
</li>

<style>
  li {
    display: grid;
    grid-template: 'time who what outcome' / 96px 220px 1fr 120px;
    gap: 2px 16px;
    align-items: start;
    padding: 8px 16px;
    border-bottom: 1px solid var(--hover);
    overflow-wrap: anywhere;
  }
  li:is(:hover, :focus-within) {
    background: var(--panel);
  }
  .time {
    grid-area: time;
  }
  .who {
    grid-area: who;
  }
  .what {
    grid-area: what;
  }
  .outcome {
    grid-area: outcome;
  }
  @media (max-width: 900px) {
    li {
      grid-template: 'what outcome' 'who time' / 1fr auto;
    }
    .who {
      display: flex;
      flex-wrap: wrap;
      align-items: baseline;
      column-gap: 8px;
    }
    .time {
      text-align: right;
    }
  }
</style>
