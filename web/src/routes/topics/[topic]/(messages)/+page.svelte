<script lang="ts">
  import ArrowUp from '@lucide/svelte/icons/arrow-up'
  import ChevronDown from '@lucide/svelte/icons/chevron-down'
  import Pause from '@lucide/svelte/icons/pause'
  import Play from '@lucide/svelte/icons/play'
  import X from '@lucide/svelte/icons/x'
  import { untrack } from 'svelte'
  import { parameter, setParameters, type Query } from '$lib/address'
  import { Resource } from '$lib/api/resource.svelte'
  import type { Format, ScanQuery } from '$lib/api/types'
  import { useShortcuts } from '$lib/keys.svelte'
  import { preferences, toggled } from '$lib/preferences.svelte'
  import { count } from '$lib/text/numbers'
  import { day, period } from '$lib/text/time'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import { useTopic } from '../context'
  import Checklist from './Checklist.svelte'
  import { fieldsOf, pickColumns } from './columns'
  import { Feed, MIN_SAMPLE } from './feed.svelte'
  import { narrowed } from './filter'
  import FilterField from './FilterField.svelte'
  import Footer from './Footer.svelte'
  import { withNotes } from './items'
  import NoRecords from './NoRecords.svelte'
  import Panel from './panel/Panel.svelte'
  import RecordGrid from './RecordGrid.svelte'
  import { parseRecordKey } from './records'
  import SearchMenu from './SearchMenu.svelte'
  import Selection from './Selection.svelte'
  import StartPicker from './StartPicker.svelte'
  import Timeline from './Timeline.svelte'

  const REMEMBERED_TOPICS = 200
  /** The parameter `columns` for no columns at all. */
  const NO_COLUMNS = ','
  const topic = useTopic()

  // The query passes through text, so that a change of another parameter does not read the records again.
  const queryText = $derived(
    JSON.stringify({
      start: parameter('start') || undefined,
      partitions: parameter('partitions') || undefined,
      filter: parameter('filter') || undefined,
      from: Number(parameter('from')) || undefined,
      to: Number(parameter('to')) || undefined,
      uncommitted: !!parameter('uncommitted'),
      all_partitions: parameter('key_partitions') ? false : undefined,
      latest: !!parameter('latest'),
      key_format: (parameter('key_format') as Format) || undefined,
      value_format: (parameter('value_format') as Format) || undefined,
    } satisfies ScanQuery),
  )
  const query: ScanQuery = $derived(JSON.parse(queryText))
  const feed: Feed = $derived.by(() => {
    void topic.revision.value
    return new Feed(topic.api, query, () => columnNames.join(','))
  })
  $effect(() => {
    const started = feed
    untrack(() => started.extend(started.bottom))
    checked = []
    return () => started.stop()
  })

  /** Reads another part of the topic, or the same part again. */
  async function show(change: Query) {
    const before = queryText
    await setParameters({ record: null, ...change }, true)
    if (queryText === before) topic.revision.value++
  }

  const rememberedColumns = $derived(preferences.columns.find(([name]) => name === topic.name)?.[1])
  const columnsParameter = $derived(parameter('columns'))
  const columnNames: string[] = $derived(
    columnsParameter
      ? [...new Set(columnsParameter.split(',').filter(Boolean))]
      : (rememberedColumns ?? pickColumns(feed.sample)),
  )
  $effect(() => {
    if (!rememberedColumns && !query.filter && feed.sample.length >= MIN_SAMPLE && columnNames.length)
      rememberColumns(columnNames)
  })

  function rememberColumns(names: string[] | undefined) {
    const others = preferences.columns.filter(([name]) => name !== topic.name).slice(0, REMEMBERED_TOPICS)
    preferences.columns = names ? [[topic.name, names], ...others] : others
  }

  async function setColumns(names: string[] | undefined) {
    await setParameters({ columns: names && (names.join(',') || NO_COLUMNS) })
    rememberColumns(names)
  }

  // The positions of groups are taken once for each feed, so that their notes do not move under the pointer.
  const hasGroups = $derived(!!topic.groups.data)
  const groups = $derived(feed && hasGroups ? untrack(() => topic.groups.data!) : [])
  const lines = $derived(withNotes(feed.items, groups, day))
  const hasRows = $derived(feed.sample.length > 0)

  let grid = $state<RecordGrid>()
  let scrolled = $state(false)
  let checked = $state.raw<string[]>([])
  let visibility = $state(document.visibilityState)
  const selected = $derived(parameter('record'))
  const selectedId = $derived(parseRecordKey(selected))

  const canBeLive = $derived(!query.start && !query.to && !query.latest)
  let liveStopped = $state(false)
  const emptyAtStart = $derived(feed.start?.total === 0 && !query.filter && !liveStopped)
  const live = $derived(canBeLive && (!!parameter('live') || emptyAtStart))
  const following = $derived(live && !scrolled && !selected && !checked.length && !feed.detached)

  // A hidden tab closes its stream, because a browser has only six connections to a host.
  $effect(() => {
    if (!live || !feed.start || visibility === 'hidden') return
    const controller = new AbortController()
    untrack(() => feed.follow(controller.signal))
    return () => controller.abort()
  })
  $effect(() => {
    if (following && feed.waiting.length) untrack(() => feed.release())
  })

  function toggleLive() {
    liveStopped = live
    if (liveStopped) setParameters({ live: null })
    else show({ live: true, start: null, from: null, to: null, latest: null })
  }

  async function showWaiting() {
    await setParameters({ record: null })
    checked = []
    if (feed.detached) topic.revision.value++
    else if (!live) feed.release()
    grid?.scrollToTop()
  }

  // The timeline is requested after the first rows, so that it never delays them.
  let settled = $state(false)
  $effect(() => {
    if (hasRows || (feed.start && feed.bottom.state !== 'scanning')) settled = true
  })
  const timeline = new Resource(
    signal => {
      const { partitions, from, to } = feed.query
      return settled && (hasRows || !live)
        ? topic.api.timeline({ partitions, from, to, buckets: innerWidth < 900 ? 60 : 120 }, signal)
        : undefined
    },
    { everyMs: 30_000, keep: true },
  )

  const searched = $derived.by((): [number, number] | undefined => {
    if (!feed.start) return
    const forward = feed.start.direction === 'forward'
    const firstRow = feed.items.find(item => item.type === 'row')?.row
    const near = feed.top.state === 'exhausted' ? (forward ? -Infinity : Infinity) : firstRow?.timestamp
    const far = feed.bottom.state === 'exhausted' ? (forward ? Infinity : -Infinity) : feed.progress.reached
    return near === undefined || far === null ? undefined : [Math.min(near, far), Math.max(near, far)]
  })

  const partitions = $derived(query.partitions?.split(',') ?? [])
  const partitionOptions = $derived(
    (topic.details.data?.partitions ?? []).map(({ partition, start_offset, end_offset }) => ({
      value: String(partition),
      label: `Partition ${partition}`,
      note: start_offset && end_offset ? count(BigInt(end_offset) - BigInt(start_offset)) : 'offline',
    })),
  )
  const partitionErrors = $derived(Object.entries(feed.partitionErrors))

  useShortcuts({
    l: toggleLive,
    Escape: () => (checked.length ? (checked = []) : setParameters({ record: null, compare: null })),
  })
</script>

<svelte:document bind:visibilityState={visibility} />

<div class="toolbar">
  <StartPicker start={query.start ?? ''} onchange={start => show({ start, live: null, latest: null })} />
  <Checklist
    label="Partitions"
    options={partitionOptions}
    chosen={partitions}
    onchange={chosen => show({ partitions: chosen.join(',') })}
    reset="All partitions"
    onreset={() => show({ partitions: null })}
  >
    {#snippet trigger()}
      {partitions.length > 1
        ? `${partitions.length} partitions`
        : partitions.length
          ? `Partition ${partitions[0]}`
          : 'All partitions'}<ChevronDown />
    {/snippet}
  </Checklist>
  {#if query.from && query.to}
    <button
      type="button"
      class="button"
      aria-pressed="true"
      title="Clear the time range"
      onclick={() => show({ from: null, to: null, start: null })}
    >
      {period(query.from, query.to)}<X />
    </button>
  {/if}
  <FilterField filter={query.filter ?? ''} rows={feed.sample} onapply={filter => show({ filter, key_partitions: null })} />
  <button type="button" class="button" aria-pressed={live} onclick={toggleLive}>
    {#if live}<Pause />{:else}<Play />{/if}Live
  </button>
  <Checklist
    label="Columns"
    options={[...new Set([...fieldsOf(feed.sample).keys(), ...columnNames])].map(name => ({ value: name, label: name }))}
    chosen={columnNames}
    onchange={setColumns}
    reset="Choose automatically"
    onreset={() => setColumns(undefined)}
  >
    {#snippet trigger()}Columns{/snippet}
  </Checklist>
  <SearchMenu {query} />
</div>

<Timeline
  timeline={timeline.data}
  {searched}
  onjump={time => show({ start: `time:${time}`, live: null, latest: null })}
  onrange={(from, to) => show({ from, to, start: query.latest ? null : 'oldest', live: null })}
/>

{#if feed.error && !(feed.error.unreachable && hasRows)}
  <ErrorNote what="Could not read the records" error={feed.error} retry={() => topic.revision.value++} />
{/if}
{#if partitionErrors.length}
  <ErrorNote
    what="Records of partition {partitionErrors.map(([partition]) => partition).join(', ')} are missing here"
    error={partitionErrors[0][1]}
    retry={() => topic.revision.value++}
  />
{/if}

<div class="body">
  {#key feed}
    <RecordGrid
      bind:this={grid}
      bind:scrolled
      {feed}
      {lines}
      {columnNames}
      {selected}
      {checked}
      {following}
      onselect={record => setParameters({ record })}
      oncheck={ids => (checked = ids)}
    >
      <NoRecords {feed} />
    </RecordGrid>
  {/key}
  <div class="waiting" role="status">
    {#if feed.waitingCount && !following}
      <button type="button" class="button primary" onclick={showWaiting}><ArrowUp />{count(feed.waitingCount)} new</button>
    {/if}
  </div>
  {#if selectedId}
    <Panel
      id={selectedId}
      {query}
      marks={feed.start?.filter.words ?? []}
      onfilter={addition => setParameters({ filter: narrowed(query.filter ?? '', feed.start?.filter.kind, addition) }, true)}
      oncolumn={name => setColumns(toggled(columnNames, name))}
    />
  {/if}
</div>

{#if checked.length}
  <Selection {checked} onclear={() => (checked = [])} />
{:else}
  <Footer {feed} {live} />
{/if}

<style>
  .body {
    position: relative;
    display: flex;
    flex: 1;
    min-height: 0;
  }
  .waiting {
    position: absolute;
    top: 36px;
    left: 30%;
    z-index: 2;
  }
  .waiting button {
    border-radius: 14px;
    box-shadow: var(--shadow);
  }
  @media (max-width: 699px) {
    .body {
      position: static;
    }
    .waiting {
      top: 50%;
    }
  }
</style>
