<!-- @component Finds pages, names and actions. `flights 3 168193` opens a record. -->
<script lang="ts">
  import Search from '@lucide/svelte/icons/search'
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { page } from '$app/state'
  import {
    brokerAddress,
    connectorAddress,
    groupAddress,
    recordAddress,
    routeName,
    subjectAddress,
    topicAddress,
  } from '$lib/address'
  import { connect } from '$lib/api/connect'
  import { Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { preferences } from '$lib/preferences.svelte'
  import { matches } from '$lib/text/safe'
  import Modal from '$lib/ui/Modal.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { useFrame } from './context'
  import { PAGES } from './pages'

  let { onclose }: { onclose: () => void } = $props()

  type Entry = { label: string; kind: string; run: () => unknown }
  const MAX_RESULTS = 50

  const frame = useFrame()
  const names = new Resource(api.names)
  const connectors = new Resource(connect.names)
  frame.subjects.refresh()
  let search = $state('')
  let active = $state(0)

  const link = (kind: string, label: string, address: string): Entry => ({ kind, label, run: () => goto(address) })
  const writes = $derived([
    ...(page.params.topic
      ? [link('Action', `Produce to ${routeName('topic')}`, `${topicAddress(routeName('topic'))}?produce=new`)]
      : []),
    ...(page.params.group ? [link('Action', `Reset offsets of ${routeName('group')}`, `${page.url.pathname}?reset=true`)] : []),
    link('Action', 'Create a topic', `${base}/topics?create=true`),
    ...['source', 'view', 'sink'].map(kind => link('Action', `Create a ${kind}`, `${base}/views?action=create-${kind}`)),
    link('Action', 'Register a schema', `${base}/schemas?register=true`),
    link('Action', 'Grant access', `${base}/access?edit=acl`),
  ])
  const entries = $derived([
    ...PAGES.map(({ label, address }) => link('Page', label, address)),
    ...(frame.session.read_only ? [] : writes),
    ...(frame.savedSearches.data ?? []).map(saved =>
      link(
        'Saved search',
        saved.owner && saved.owner !== frame.session.user ? `${saved.name} (${saved.owner})` : saved.name,
        `${topicAddress(saved.topic)}?${saved.query}`,
      ),
    ),
    ...(names.data?.topics ?? []).map(name => link('Topic', name, topicAddress(name))),
    ...(names.data?.groups ?? []).map(id => link('Group', id, groupAddress(id))),
    ...(frame.subjects.data ?? []).map(name => link('Schema', name, subjectAddress(name))),
    ...(connectors.data ?? []).map(name => link('Connector', name, connectorAddress(name))),
    ...frame.platform.jobs.flatMap(({ subject: { kind, name }, freshness }) =>
      kind === 'query' ? link(freshness ? 'View' : 'Query', name, frame.platform.addressOfQuery(name)) : [],
    ),
    ...(names.data?.brokers ?? []).map(id => link('Broker', `Broker ${id}`, brokerAddress(id))),
    ...(['light', 'dark', 'system'] as const).map(theme => ({
      kind: 'Action',
      label: `Use the ${theme} theme`,
      run: () => (preferences.theme = theme),
    })),
    {
      kind: 'Action',
      label: `Show ${preferences.utc ? 'local times' : 'times in UTC'}`,
      run: () => (preferences.utc = !preferences.utc),
    },
  ])

  const results = $derived.by(() => {
    const text = search.trim().toLowerCase()
    const [, topic, partition, offset] = /^(\S+)\s+(\d+)\s+(\d+)$/.exec(search.trim()) ?? []
    if (names.data?.topics.includes(topic)) {
      return [
        link('Record', `${topic}, partition ${partition}, offset ${offset}`, recordAddress(topic, Number(partition), offset)),
      ]
    }
    const rank = ({ label }: Entry) => (label.toLowerCase() === text ? 0 : label.toLowerCase().startsWith(text) ? 1 : 2)
    const found = entries.filter(entry => matches(`${entry.label} ${entry.kind}`, text))
    return found.sort((a, b) => rank(a) - rank(b)).slice(0, MAX_RESULTS)
  })

  function choose(entry: Entry) {
    entry.run()
    onclose()
  }

  function onkeydown(event: KeyboardEvent) {
    if (!results.length) return
    if (event.key === 'Enter') choose(results[active] ?? results[0])
    else if (event.key === 'ArrowDown') active = (active + 1) % results.length
    else if (event.key === 'ArrowUp') active = (active + results.length - 1) % results.length
    else return
    event.preventDefault()
    document.getElementById(`palette-${active}`)?.scrollIntoView({ block: 'nearest' })
  }
</script>

<Modal label="Go to" width={560} {onclose}>
  <div class="field inline">
    <Search class="muted" />
    <input
      bind:value={search}
      oninput={() => (active = 0)}
      {onkeydown}
      role="combobox"
      aria-label="Go to"
      aria-expanded="true"
      aria-controls="palette-results"
      aria-activedescendant={results.length ? `palette-${active}` : undefined}
      placeholder="Topic, group, schema or action"
      spellcheck="false"
      autocomplete="off"
    />
  </div>
  <div id="palette-results" role="listbox" aria-label="Results">
    {#each results as entry, index (index)}
      <button
        type="button"
        id="palette-{index}"
        class="inline"
        role="option"
        tabindex="-1"
        aria-selected={index === active}
        onpointermove={() => (active = index)}
        onclick={() => choose(entry)}
      >
        <span class="grow clip"><Text text={entry.label} marks={search.split(/\s+/)} /></span><span class="note">
          {entry.kind}
        </span>
      </button>
    {/each}
  </div>
  {#if !results.length}<p class="padded muted">
      {names.error?.message ?? (names.data ? 'No page, name or action matches.' : 'Loading names…')}
    </p>{/if}
  <p class="foot">A topic, a partition and an offset open that record: <code>flights 3 168193</code></p>
</Modal>

<style>
  .field {
    padding: 0 16px;
    border-bottom: 1px solid var(--line);
  }
  .field input[role] {
    flex: 1;
    height: 48px;
    padding: 0;
    border: 0;
    outline: none;
  }
  [role='listbox'] {
    max-height: min(360px, 50vh);
    padding: 4px;
    overflow-y: auto;
  }
  button {
    width: 100%;
    height: 32px;
    padding: 0 12px;
    border-radius: var(--radius);
  }
  [aria-selected='true'] {
    background: var(--selected);
  }
</style>
