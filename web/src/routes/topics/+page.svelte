<script lang="ts">
  import { base } from '$app/paths'
  import { parameter, setParameters } from '$lib/address'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { TopicName, TopicStats } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { describeSubject } from '$lib/platform/report'
  import { count, plural, rate, sum } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import { moment } from '$lib/text/time'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Amount from '$lib/ui/Amount.svelte'
  import Choice from '$lib/ui/Choice.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Name from '$lib/ui/Name.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Sparkline from '$lib/ui/Sparkline.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import CreateTopic from './CreateTopic.svelte'
  import NoTopics from './NoTopics.svelte'
  import { retentionOf } from './retention'
  import { useTopicStats } from './stats.svelte'

  const DAY_MS = 86_400_000
  const FILTERS = new Map([
    [
      'idle',
      {
        test: (stats: TopicStats) => (stats.last_write ?? 0) < Date.now() - DAY_MS && !stats.rate,
        meaning: 'without a write for a day',
      },
    ],
    [
      'unread',
      { test: (stats: TopicStats) => stats.has_all_readers && !stats.readers.length, meaning: 'in which no group has offsets' },
    ],
    ['compacted', { test: (stats: TopicStats) => stats.compacted, meaning: 'with compaction' }],
  ])

  const frame = useFrame()
  const topics = new Resource(api.topics, { everyMs: 2 * REFRESH_MS })
  const search = $derived(parameter('q'))
  const show = $derived(parameter('show'))
  const filter = $derived(FILTERS.get(show))
  const isInternal = (topic: TopicName) => topic.internal || !!frame.platform.owner('topic', topic.name)
  const ordinary = $derived((topics.data ?? []).filter(topic => !isInternal(topic)))
  const named = $derived(
    (topics.data ?? []).filter(
      topic => (show === 'internal' ? isInternal(topic) : !isInternal(topic) || search) && matches(topic.name, search),
    ),
  )

  let visible = $state.raw<TopicName[]>([])
  const needsAll = $derived(!!filter || !['', 'Topic', 'Partitions'].includes(parameter('sort').replace('-', '')))
  const stats = useTopicStats(
    () => visible.map(topic => topic.name),
    () => (needsAll ? named.map(topic => topic.name) : []),
  )
  const rows = $derived(filter ? named.filter(({ name }) => stats.of(name) && filter.test(stats.of(name)!)) : named)
  const unchecked = $derived(needsAll ? named.filter(({ name }) => !stats.of(name)).length : 0)

  const columns: Column<TopicName>[] = [
    { title: 'Topic', sort: topic => topic.name },
    { title: 'Last hour', width: 96, wide: true },
    { title: 'Rate', width: 76, right: true, sort: ({ name }) => stats.of(name)?.rate },
    { title: 'Records', width: 92, right: true, sort: ({ name }) => stats.of(name)?.records },
    { title: 'Size', width: 92, wide: true, right: true, sort: ({ name }) => stats.of(name)?.size_bytes },
    { title: 'Last write', width: 140, right: true, wide: true, sort: ({ name }) => stats.of(name)?.last_write },
    { title: 'Readers', width: 240, wide: true, sort: ({ name }) => stats.of(name)?.readers[0]?.lag },
    { title: 'Partitions', width: 96, wide: true, right: true, sort: topic => topic.partitions },
    { title: 'Retention', width: 108, right: true, wide: true, sort: ({ name }) => stats.of(name)?.retention_ms },
  ]
</script>

<PageHead
  title="Topics"
  facts={topics.data && [
    plural(ordinary.length, 'topic'),
    plural(
      sum(ordinary, topic => topic.partitions),
      'partition',
    ),
    `${count(topics.data.length - ordinary.length)} internal`,
  ]}
>
  <ActionButton
    primary
    label="Create topic"
    forbidden={frame.forbidden()}
    onclick={() => setParameters({ create: true }, true)}
  />
</PageHead>

<div class="toolbar">
  <Search label="Search topics" focused={!parameter('create')} />
  <Choice
    label="Which topics"
    options={[
      ['', 'All'],
      ['idle', 'Idle'],
      ['unread', 'Unread'],
      ['compacted', 'Compacted'],
      ['internal', 'Internal'],
    ]}
    value={show}
    onchange={show => setParameters({ show })}
  />
  <span class="note" role="status">
    {#if unchecked}Loading the figures of {plural(unchecked, 'topic')}…{:else if search || show}{plural(rows.length, 'topic')}
      {filter?.meaning}{/if}
  </span>
</div>
{#if stats.error}<ErrorNote what="Could not load sizes and rates" error={stats.error} />{/if}

<div class="scroll">
  <Load resource={topics} what="the topics">
    {#if rows.length}
      <Table label="Topics" {columns} {rows} key={topic => topic.name} onvisible={shown => (visible = shown)}>
        {#snippet row(topic)}
          {const figures = $derived(stats.of(topic.name))}
          {const owner = $derived(frame.platform.owner('topic', topic.name))}
          <td>
            {#if owner}<span class="tag"><Text text={describeSubject(owner)} /></span>{/if}
            <Name kind="topic" name={topic.name} {search} />
            {#if topic.offline_partitions}<span class="note"><span class="bad">{topic.offline_partitions} offline</span></span>
            {:else if topic.under_replicated_partitions}<span class="note">
                <span class="warn">{topic.under_replicated_partitions} under-replicated</span>
              </span>{/if}
          </td>
          <td class="wide">
            {#if figures}<Sparkline values={figures.sparkline} />{/if}
          </td>
          <td class={['right', { muted: !figures?.rate }]}>
            {figures ? (figures.rate === null ? '–' : rate(figures.rate)) : ''}
          </td>
          <td class="right">
            {#if figures}<Amount value={figures.records} />{/if}
          </td>
          <td class="right wide">
            {#if figures}<Amount value={figures.size_bytes} unit="bytes" />{/if}
          </td>
          <td class="right wide muted">{figures ? (figures.last_write ? moment(figures.last_write) : '–') : ''}</td>
          <td class="wide">
            {#if figures?.readers.length}
              {const [{ group, lag }, ...others] = $derived(figures.readers)}
              <div class="inline">
                <span class="clip"><Name kind="group" name={group} /></span><span class="note">
                  {lag === null ? 'lag unknown' : lag ? `lag ${count(lag)}` : ''}
                  {others.length ? `· ${others.length} more` : ''}
                </span>
              </div>
            {:else if figures}<span class="muted">–</span>{/if}
          </td>
          <td class="right wide">
            {count(topic.partitions)} <span class="muted" title="Replication factor">× {topic.replication_factor}</span>
          </td>
          <td class="right wide muted wraps">{figures && retentionOf(figures)}</td>
        {/snippet}
      </Table>
    {:else if !search && !show}
      <NoTopics />
    {:else if !unchecked}
      <Empty title="No {show} topic {search && `matches “${search}”`}">
        <a class="button" href="{base}/topics">Show all topics</a>
      </Empty>
    {/if}
  </Load>
</div>

{#if parameter('create')}<CreateTopic onclose={() => setParameters({ create: null })} />{/if}
