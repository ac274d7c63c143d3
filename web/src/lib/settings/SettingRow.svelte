<script lang="ts">
  import type { Setting } from '$lib/api/types'
  import Text from '$lib/ui/Text.svelte'
  import { DELETE_PROTECTION, inOwnUnit, readable } from './readable'

  interface Props {
    setting: Setting
    search: string
    /** The unsaved value: null for the default, undefined for no change. */
    change: string | null | undefined
    locked: boolean
    onchange: (value: string | null | undefined) => void
  }
  let { setting, search, change, locked, onchange }: Props = $props()

  const SOURCES: Record<string, string> = {
    DEFAULT_CONFIG: 'default',
    STATIC_BROKER_CONFIG: "from the broker's file",
    DYNAMIC_BROKER_CONFIG: 'set on the broker',
    DYNAMIC_DEFAULT_BROKER_CONFIG: 'set for all brokers',
  }

  const value = $derived((change === undefined ? setting.value : (change ?? setting.default)) ?? '')
  const source = $derived(
    change !== undefined ? 'not saved' : setting.overridden ? 'set here' : (SOURCES[setting.source] ?? setting.source),
  )
  const [summary, more] = $derived(/^(.*?\.)\s+([A-Z].*)$/s.exec(setting.doc ?? '')?.slice(1) ?? [setting.doc ?? ''])
  // The cluster refuses to remove this protection: only the value false lifts it.
  const isProtecting = $derived(setting.name === DELETE_PROTECTION && setting.value === 'true')
  let expanded = $state(false)

  const edit = (value: string) => onchange(value === (setting.value ?? '') ? undefined : value)
</script>

<div class="setting">
  <div>
    <code><Text text={setting.name} marks={search.split(/\s+/)} /></code>
    <p class="note">
      <Text text={summary} />
      {#if expanded}<Text text={more} multiline />{:else if more}<button
          type="button"
          class="link"
          aria-label="More about {setting.name}"
          onclick={() => (expanded = true)}
        >
          More
        </button>{/if}
    </p>
  </div>
  {#if locked || setting.read_only}
    <code class={['fixed', { muted: !value }]}><Text text={setting.sensitive ? 'hidden' : value || 'not set'} /></code>
  {:else if setting.value_type === 'BOOLEAN'}
    <select class="mono" aria-label={setting.name} {value} onchange={event => edit(event.currentTarget.value)}>
      <option>true</option><option>false</option>
    </select>
  {:else}
    <input
      class="mono"
      type={setting.sensitive ? 'password' : 'text'}
      aria-label={setting.name}
      {value}
      oninput={event => edit(event.currentTarget.value)}
      onchange={event => edit(inOwnUnit(setting.name, event.currentTarget.value))}
      spellcheck="false"
      autocomplete="off"
    />
  {/if}
  <div class="inline wrap state">
    {#if readable(setting.name, value)}<b>{readable(setting.name, value)}</b>{/if}
    <span class="note">
      <span class={{ warn: change !== undefined }}>{source}</span>{setting.read_only ? ', needs a restart' : ''}
    </span>
    {#if setting.overridden && !locked && change !== null && !isProtecting}
      <button
        type="button"
        class="link"
        aria-label="Reset {setting.name}"
        title="Back to {setting.default ?? 'not set'}"
        onclick={() => onchange(null)}
      >
        Reset
      </button>
    {/if}
  </div>
</div>

<style>
  .setting {
    display: grid;
    grid-template-columns: minmax(0, 1fr) 220px 240px;
    align-items: start;
    gap: 4px 24px;
    padding: 10px 16px;
    border-top: 1px solid var(--hover);
    overflow-wrap: anywhere;
  }
  .setting:hover {
    background: var(--panel);
  }
  .setting :is(input, select).mono:not(:hover, :focus) {
    border-color: var(--faint);
  }
  p {
    max-width: 90ch;
  }
  .fixed {
    padding: 4px 9px;
  }
  .state {
    gap: 0 8px;
    min-height: var(--control);
  }
  @media (max-width: 900px) {
    .setting {
      grid-template-columns: repeat(2, minmax(0, 1fr));
    }
    .setting > :first-child {
      grid-column: 1 / -1;
    }
  }
</style>
