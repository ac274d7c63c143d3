<!-- @component The settings of a topic or broker. Changes are collected, shown as a difference, and saved together. -->
<script lang="ts">
  import { parameter, setParameters } from '$lib/address'
  import { Resource } from '$lib/api/resource.svelte'
  import type { SettingsApi } from '$lib/api/routes'
  import type { Setting } from '$lib/api/types'
  import { plural } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import Choice from '$lib/ui/Choice.svelte'
  import Diff from '$lib/ui/Diff.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import { protectWork } from '$lib/ui/forms'
  import Load from '$lib/ui/Load.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import { readable } from './readable'
  import SettingRow from './SettingRow.svelte'

  let { api, forbidden, onsaved }: { api: SettingsApi; forbidden: string | undefined; onsaved?: () => void } = $props()

  const settings = new Resource(signal => api.settings(signal))
  /** By name; null returns a setting to its default. */
  let changes = $state<Record<string, string | null>>({})
  let reviewing = $state(false)
  const validation = new Resource(() => (reviewing ? api.changeSettings({ changes, validate_only: true }) : undefined))

  const search = $derived(parameter('q'))
  const differs = (setting: Setting) => setting.overridden || setting.source !== 'DEFAULT_CONFIG'
  const all = $derived(
    (settings.data ?? []).toSorted((a, b) => Number(b.overridden) - Number(a.overridden) || a.name.localeCompare(b.name)),
  )
  const scope = $derived(parameter('show') || (all.some(differs) ? 'changed' : 'all'))
  const shown = $derived(
    all.filter(setting =>
      search
        ? matches(`${setting.name} ${setting.doc ?? ''}`, search)
        : scope === 'all' || differs(setting) || setting.name in changes,
    ),
  )
  const edited = $derived(all.filter(setting => setting.name in changes))
  protectWork(() => edited.length > 0)

  function describe(setting: Setting, value: string | null): string {
    const words = readable(setting.name, value)
    return `${setting.name} = ${setting.sensitive ? '(hidden)' : (value ?? '(not set)')}${words && ` (${words})`}`
  }

  function change(name: string, value: string | null | undefined) {
    if (value === undefined) delete changes[name]
    else changes[name] = value
  }

  async function save() {
    await api.changeSettings({ changes, validate_only: false })
    showToast(`Saved ${plural(edited.length, 'setting')}`)
    // A broker applies the change a moment after the controller has accepted it, so it is shown without a new request.
    settings.data = settings.data?.map(setting => {
      const value = changes[setting.name]
      return value === undefined
        ? setting
        : {
            ...setting,
            value: setting.sensitive ? null : (value ?? setting.default),
            overridden: value !== null,
            source: value === null ? 'DEFAULT_CONFIG' : setting.source,
          }
    })
    reviewing = false
    changes = {}
    onsaved?.()
  }
</script>

<div class="toolbar">
  <Search label="Search all settings" />
  <Choice
    label="Which settings"
    options={[
      ['changed', `Changed ${all.filter(differs).length}`],
      ['all', `All ${all.length}`],
    ]}
    value={search ? 'all' : scope}
    onchange={show => setParameters({ show, q: null })}
  />
  {#if forbidden}<span class="note">{forbidden}</span>{/if}
</div>
<!-- svelte-ignore a11y_no_noninteractive_tabindex (it may have no controls, and the keyboard must be able to scroll it) -->
<div class="scroll" tabindex="0" role="region" aria-label="Settings">
  <Load resource={settings} what="the settings">
    {#each shown as setting (setting.name)}
      <SettingRow
        {setting}
        {search}
        change={changes[setting.name]}
        locked={!!forbidden}
        onchange={value => change(setting.name, value)}
      />
    {:else}
      <Empty title={search ? `No setting matches “${search}”` : 'Every setting has its default value'} />
    {/each}
  </Load>
</div>
{#if edited.length}
  <div class="toolbar unsaved">
    <b class="grow" role="status">{plural(edited.length, 'unsaved change')}</b>
    <button type="button" class="button" onclick={() => (changes = {})}>Discard</button>
    <button type="button" class="button primary" onclick={() => (reviewing = true)}>Review</button>
  </div>
{/if}

{#if reviewing}
  <Sheet
    title="Change {plural(edited.length, 'setting')}"
    submit="Save"
    ready={!validation.pending && !validation.error}
    onsubmit={save}
    onclose={() => (reviewing = false)}
  >
    {#each edited as setting (setting.name)}
      <Diff
        before={describe(setting, setting.value)}
        after={describe(setting, changes[setting.name] ?? setting.default) +
          (changes[setting.name] === null ? ', the default' : setting.sensitive ? ', changed' : '')}
      />
    {/each}
    {#if edited.some(setting => /retention|cleanup\.policy/.test(setting.name))}<p class="warn">
        Records that the new retention or cleanup policy does not keep are deleted for good.
      </p>{/if}
    {#if validation.error}<ErrorNote what="The broker refuses this change" error={validation.error} flush />{/if}
  </Sheet>
{/if}

<style>
  .unsaved {
    border-top: 1px solid var(--line);
    background: var(--selected);
  }
</style>
