<!-- @component The selected record, beside the list. -->
<script lang="ts">
  import Link from '@lucide/svelte/icons/link'
  import X from '@lucide/svelte/icons/x'
  import { parameter, recordAddress, setParameters } from '$lib/address'
  import { Resource } from '$lib/api/resource.svelte'
  import type { Format, FormatQuery, RecordId } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { useShortcuts } from '$lib/keys.svelte'
  import { preferences } from '$lib/preferences.svelte'
  import { shellWord } from '$lib/text/safe'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Menu, { type MenuItem } from '$lib/ui/Menu.svelte'
  import Skeleton from '$lib/ui/Skeleton.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { copy } from '$lib/ui/toasts.svelte'
  import { useTopic } from '../../context'
  import { describeSchema, DELETE_PREFIX, FORMAT_NAMES, parseRecordKey, recordAsJson, recordKey } from '../records'
  import Comparison from './Comparison.svelte'
  import Contents from './Contents.svelte'
  import EraseKey from './EraseKey.svelte'
  import Facts from './Facts.svelte'
  import KeyHistory from './KeyHistory.svelte'
  import Splitter from './Splitter.svelte'

  interface Props {
    id: RecordId
    query: FormatQuery
    marks: string[]
    onfilter: (condition: string) => void
    oncolumn: (name: string) => void
  }
  let { id, query, marks, onfilter, oncolumn }: Props = $props()

  const VIEWS = [
    ['', 'Tree'],
    ['text', 'Text'],
    ['bytes', 'Bytes'],
    ['key', 'This key'],
  ]
  const CHOICES: [Format | undefined, string][] = [
    [undefined, 'detected'],
    ['avro', 'by its schema'],
    ['json', 'as JSON'],
    ['msgpack', 'as MessagePack'],
    ['text', 'as text'],
    ['integer', 'as an integer'],
    ['hex', 'as hex'],
  ]

  const frame = useFrame()
  const topic = useTopic()
  const formats = $derived({ key_format: query.key_format, value_format: query.value_format })
  const detail = new Resource(signal => topic.api.record(id, formats, signal), { keep: true })
  const record = $derived(detail.error ? undefined : detail.data)
  const view = $derived(parameter('view'))
  const compare = $derived(parameter('compare'))
  const compared = $derived(parseRecordKey(compare))
  const link = $derived(location.origin + recordAddress(topic.name, id.partition, id.offset))

  // It keeps its key, because the record is gone after the erasure.
  let erasing = $state<{ key: string; label: string }>()
  const mayNotErase = $derived(
    topic.forbidden('DELETE') ??
      (topic.details.data?.stats.is_protected ? 'The topic is protected against deletion.' : undefined),
  )

  function endErasure(isErased: boolean) {
    erasing = undefined
    if (isErased) setParameters({ record: null, compare: null })
  }

  const formatItems = $derived(
    (['value_format', 'key_format'] as const).flatMap(part =>
      CHOICES.map(([format, label], index): MenuItem => ({
        label: `${part === 'key_format' ? 'Key' : 'Value'} ${label}`,
        checked: formats[part] === format,
        divided: part === 'key_format' && !index,
        run: () => setParameters({ [part]: format }),
      })),
    ),
  )

  const copyValue = () => record && copy(record.value.text, 'the value')

  function copyCommand() {
    const servers = frame.cluster.data?.bootstrap_servers ?? 'localhost:9092'
    copy(
      ['kcat', '-C', '-b', servers, '-t', topic.name, '-p', `${id.partition}`, '-o', id.offset, '-c', '1']
        .map(shellWord)
        .join(' '),
      'the command',
    )
  }

  useShortcuts({ c: copyValue })
</script>

<aside aria-label="Record" style:--width="{preferences.panelWidth}px">
  <Splitter bind:width={preferences.panelWidth} />
  <div class="top inline">
    <h2 class="mono clip">
      {#if record?.key.text}<Text text={record.key.text.slice(0, 200)} />{:else}Record{/if}
    </h2>
    <span class="muted position">partition {id.partition}, offset {id.offset}</span>
    <button
      type="button"
      class="button icon quiet"
      aria-label="Copy the link to this record"
      onclick={() => copy(link, 'the link')}
    >
      <Link />
    </button>
    <button
      type="button"
      class="button icon quiet"
      aria-label="Close"
      onclick={() => setParameters({ record: null, compare: null })}
    >
      <X />
    </button>
  </div>
  <div class="views">
    {#each VIEWS as [name, label] (name)}
      <button type="button" class="view" aria-pressed={view === name} onclick={() => setParameters({ view: name })}>
        {label}
      </button>
    {/each}
    <span class="grow"></span>
    {#if record}
      <Menu label="Format" class="link clip" items={formatItems}>
        {FORMAT_NAMES[record.value.format]}{#if record.value.schema}&nbsp;· <Text
            text={describeSchema(record.value.schema)}
          />{/if}
      </Menu>
    {/if}
  </div>
  <div class="scroll">
    {#if detail.error}
      <ErrorNote what="Could not load the record" error={detail.error} retry={() => detail.refresh()} />
    {:else if record}
      {#if compared}<Comparison base={compared} {record} {formats} />{/if}
      {#key `${recordKey(record)} ${view}`}
        {#if view === 'key'}<KeyHistory {record} {formats} />{:else}<Contents
            {record}
            {view}
            {marks}
            {onfilter}
            {oncolumn}
          />{/if}
      {/key}
      <section class="stack">
        <Facts {record} />
        <div class="inline wrap">
          <ActionButton
            label="Produce again"
            forbidden={topic.forbidden('WRITE')}
            onclick={() => setParameters({ produce: recordKey(id) }, true)}
          />
          {#if record.key.base64 !== null}
            <ActionButton
              label="Delete this key"
              forbidden={topic.forbidden('WRITE')}
              onclick={() => setParameters({ produce: DELETE_PREFIX + recordKey(id) }, true)}
            />
            {#if topic.details.data && topic.details.data.stats.has_key_versions !== false}
              <ActionButton
                label="Erase this key…"
                forbidden={mayNotErase}
                onclick={() => (erasing = { key: record.key.base64!, label: record.key.text.slice(0, 80) })}
              />
            {/if}
          {/if}
          <button
            type="button"
            class="button"
            aria-pressed={!!compared}
            onclick={() => setParameters({ compare: compared ? null : recordKey(id) })}
          >
            Compare
          </button>
          <Menu
            label="Copy"
            items={[
              { label: 'Value', run: copyValue },
              { label: 'Record as JSON', run: () => copy(recordAsJson(topic.name, record), 'the record') },
              { label: 'Link', run: () => copy(link, 'the link') },
              { label: 'kcat command', run: copyCommand },
            ]}
          >
            Copy
          </Menu>
        </div>
      </section>
    {:else}
      <Skeleton height={24} />
    {/if}
  </div>
</aside>
{#if erasing}<EraseKey {...erasing} onclose={endErasure} />{/if}

<style>
  aside {
    position: relative;
    z-index: 3;
    display: flex;
    flex: none;
    flex-direction: column;
    width: min(var(--width), 80%);
    border-left: 1px solid var(--line);
    background: var(--bg);
  }
  aside :global(section) {
    padding: 8px 16px;
    border-bottom: 1px solid var(--line);
  }
  aside :global(section > h3) {
    margin: 2px 0 4px;
  }
  section.stack {
    padding-block: 8px 16px;
    border: 0;
  }
  .top {
    gap: 0;
    height: 40px;
    padding: 0 8px 0 16px;
  }
  h2 {
    margin-right: 8px;
    font-weight: 600;
  }
  .position {
    flex: 1 0 auto;
  }
  .views {
    display: flex;
    gap: 20px;
    padding: 0 16px;
    border-bottom: 1px solid var(--line);
  }
  .view {
    flex: none;
    height: 32px;
    margin-bottom: -1px;
    border-bottom: 2px solid transparent;
    color: var(--muted);
  }
  .view[aria-pressed='true'] {
    border-color: var(--accent);
    color: var(--text);
    font-weight: 500;
  }
  .views > :global(.link) {
    font-size: 12px;
  }
  @media (max-width: 1100px) {
    aside {
      position: absolute;
      inset: 0 0 0 auto;
      box-shadow: var(--shadow);
    }
  }
  @media (max-width: 699px) {
    aside {
      width: 100%;
      border: 0;
    }
  }
</style>
