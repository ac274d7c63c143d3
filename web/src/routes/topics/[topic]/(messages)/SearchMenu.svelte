<!-- @component What can be done with the current search: share, save and download it. -->
<script lang="ts">
  import Share from '@lucide/svelte/icons/share'
  import { page } from '$app/state'
  import { changed } from '$lib/address'
  import { api } from '$lib/api/routes'
  import type { DownloadFormat, ScanQuery } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import Choice from '$lib/ui/Choice.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Menu from '$lib/ui/Menu.svelte'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { copy, showToast } from '$lib/ui/toasts.svelte'
  import { useTopic } from '../context'

  let { query }: { query: ScanQuery } = $props()

  const frame = useFrame()
  const topic = useTopic()
  let open = $state<'save' | 'delete' | 'download'>()
  let name = $state('')
  let format = $state<DownloadFormat>('jsonl')
  let limit = $state(10_000)
  /** The limit at which the last download stopped while records remained. */
  let truncatedAt = $state<number>()
  let preview: AbortController | undefined

  const search = $derived(changed({ record: null, view: null, compare: null, produce: null }).split('?')[1] ?? '')
  const alike = $derived((frame.savedSearches.data ?? []).filter(other => other.topic === topic.name && other.query === search))
  const own = $derived(alike.find(({ owner = null }) => owner === frame.session.user))
  const saved = $derived(own ?? alike.at(0))

  function close() {
    preview?.abort()
    open = truncatedAt = undefined
  }

  async function finish(done: string) {
    close()
    showToast(done)
    await frame.savedSearches.refresh()
  }

  async function download() {
    const wanted = { ...query, limit }
    truncatedAt = undefined
    preview = new AbortController()
    const { truncated } = await topic.api.previewDownload(wanted, preview.signal)

    Object.assign(document.createElement('a'), { href: topic.api.downloadAddress({ ...wanted, format }), download: '' }).click()
    if (truncated) truncatedAt = wanted.limit
    else close()
  }
</script>

<Menu
  label="Share or download"
  class="button icon"
  items={[
    { label: 'Copy the link', run: () => copy(page.url.href, 'the link') },
    { label: 'Download…', run: () => (open = 'download') },
    ...(own ? [] : [{ label: 'Save this search…', forbidden: frame.forbidden(), run: () => (open = 'save') }]),
    ...(saved
      ? [
          {
            label: 'Delete this saved search…',
            danger: true,
            forbidden: frame.forbidden(own ? undefined : 'ALTER'),
            run: () => (open = 'delete'),
          },
        ]
      : []),
  ]}
>
  <Share /><span class="sr-only">Share or download</span>
</Menu>

{#if open === 'save'}
  <Sheet
    title="Save this search"
    submit="Save"
    onclose={close}
    onsubmit={() =>
      api.saveSearch({ name: name.trim(), topic: topic.name, query: search }).then(() => finish('Saved the search'))}
  >
    <Field label="Name" hint="It appears in your sidebar. Other users who may read this topic find it with Go to.">
      <input bind:value={name} required data-autofocus />
    </Field>
    {#if query.filter}<code><Text text={query.filter} /></code>{/if}
  </Sheet>
{:else if open === 'delete' && saved}
  <Confirm
    title="Delete the search {saved.name}?"
    verb="Delete"
    onclose={close}
    onconfirm={() => api.deleteSearch({ name: saved.name, topic: topic.name }).then(() => finish('Deleted the search'))}
  >
    <p>
      {#if !own && saved.owner}It belongs to <Text text={saved.owner} />.{/if} It disappears for every user of this console.
    </p>
  </Confirm>
{:else if open === 'download'}
  <Sheet title="Download records" submit="Download" onclose={close} onsubmit={download}>
    <p>The records of {topic.name}{query.filter ? ' that match the filter' : ''}, in the order of the list.</p>
    <Choice
      label="Format"
      options={[
        ['jsonl', 'JSON Lines'],
        ['csv', 'CSV'],
      ]}
      bind:value={format}
    />
    <p class="note">
      {format === 'jsonl'
        ? 'This file can be produced again, byte for byte: here up to 8 MiB, and with “headwater produce” at any size.'
        : 'For spreadsheets. No cell runs as a formula.'}
    </p>
    <Field label="Most records"><input type="number" min="1" max="1000000" bind:value={limit} required /></Field>
    {#if truncatedAt}
      <p class="warn" role="alert">
        The file is incomplete: it stops at the limit of {truncatedAt.toLocaleString('en-US')}, and more records
        {query.filter ? 'may match' : 'remain'}. Raise the limit, or use <code>headwater consume</code>.
      </p>
    {/if}
  </Sheet>
{/if}
