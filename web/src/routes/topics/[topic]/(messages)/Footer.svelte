<!-- @component Says which part of the topic has been read, and offers to go on. -->
<script lang="ts">
  import { setParameters } from '$lib/address'
  import { count, exact, plural } from '$lib/text/numbers'
  import { moment } from '$lib/text/time'
  import Menu from '$lib/ui/Menu.svelte'
  import type { Feed } from './feed.svelte'

  let { feed, live }: { feed: Feed; live: boolean } = $props()

  const { query, progress, start } = $derived(feed)
  const scanning = $derived(feed.bottom.state === 'scanning' || feed.top.state === 'scanning')
  const complete = $derived(feed.bottom.state === 'exhausted' && feed.top.state === 'exhausted')
  const forward = $derived(start?.direction === 'forward')
  const rows = $derived(feed.items.filter(item => item.type === 'row').length)

  const extent = $derived.by(() => {
    if (!start || (!rows && !query.filter)) return ''
    const keyPartitions = start.key_partitions ? ` of the key's partition ${start.key_partitions.join(' and ')}` : ''
    const reached = !complete && progress.reached !== null ? `, ${forward ? 'up' : 'back'} to ${moment(progress.reached)}` : ''
    const total = `about ${count(Math.max(start.total, rows))}`
    if (!query.filter) return complete ? (forward ? 'oldest first' : 'newest first') : `of ${total}${reached}`
    if (live) return `in new records and ${count(progress.scanned)} earlier ones${keyPartitions}`
    const scanned = complete ? `all ${plural(progress.scanned, 'record')}` : `${exact(progress.scanned)} of ${total} records`
    return `in ${scanned}${keyPartitions}${reached} · ${(progress.elapsedMs / 1000).toFixed(1)} s`
  })

  const views = $derived([
    {
      label: 'Committed records only',
      checked: !query.uncommitted && !query.latest,
      run: () => setParameters({ uncommitted: null, latest: null }, true),
    },
    {
      label: 'With aborted and open transactions',
      checked: !!query.uncommitted,
      run: () => setParameters({ uncommitted: true, latest: null }, true),
    },
    {
      label: 'Latest value of each key',
      checked: !!query.latest,
      run: () => setParameters({ latest: true, uncommitted: null, start: null, live: null }, true),
    },
  ])
</script>

<div class="foot">
  <p class="clip" role="status" aria-busy={scanning || live}>
    {#if start}<b>{query.filter ? plural(rows, 'match', 'matches') : plural(rows, query.latest ? 'key' : 'record')}</b>
      {extent}{/if}
    {#if progress.warning}<span class="warn">· {progress.warning}</span>{/if}
    {#if progress.undecodable}<span class="warn">· {count(progress.undecodable)} could not be decoded</span>{/if}
  </p>
  {#if scanning}
    {#if query.filter || query.to}<button type="button" class="link" onclick={() => feed.stop()}>Stop</button>{/if}
  {:else if start}
    {#if feed.top.state !== 'exhausted'}<button type="button" class="link" onclick={() => feed.extend(feed.top)}>
        {forward ? 'Earlier' : 'Later'} records
      </button>{/if}
    {#if feed.bottom.state === 'paused' || (query.filter && feed.bottom.state === 'more')}<button
        type="button"
        class="link"
        onclick={() => feed.extend(feed.bottom)}
      >
        Search further
      </button>{/if}
  {/if}
  {#if start?.key_partitions}<button type="button" class="link" onclick={() => setParameters({ key_partitions: null }, true)}>
      Search all partitions
    </button>{:else if start?.filter.kind === 'key' && !complete && !query.partitions && query.all_partitions !== false}<button
      type="button"
      class="link"
      title="Faster, but finds only text and integer keys that a default partitioner has placed"
      onclick={() => setParameters({ key_partitions: true }, true)}
    >
      Search only the key's partition
    </button>{/if}
  <span class="grow"></span>
  <Menu label="Which records" class="clip" items={views}>{views.find(view => view.checked)?.label}</Menu>
</div>

<style>
  b {
    margin-right: 4px;
  }
  .link {
    flex: none;
  }
</style>
