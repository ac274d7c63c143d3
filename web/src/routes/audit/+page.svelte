<script lang="ts">
  import { parameter, setParameters, topicAddress, withQuery } from '$lib/address'
  import { pause, REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import Choice from '$lib/ui/Choice.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Text from '$lib/ui/Text.svelte'
  import EventLine from './EventLine.svelte'
  import { KINDS, readEvents, TOPIC } from './events'

  const filter = $derived(parameter('q'))
  const partitions = $derived(parameter('kind'))
  const before = $derived(parameter('before'))
  const log = new Resource(
    signal => {
      const query = { filter, partitions, start: before && `cursor:${before}` }
      return pause(filter ? 200 : 0, signal).then(() => readEvents(query, signal))
    },
    {
      keep: true,
      // A search can read the whole topic, so only the newest page is refreshed.
      get everyMs() {
        return filter || before ? undefined : REFRESH_MS
      },
    },
  )
</script>

<PageHead title="Audit log" facts={[log.data && (before ? 'older events' : 'newest first')]}>
  {#if log.data}<a class="button" href={withQuery(topicAddress(TOPIC), { partitions })}>Open the topic</a>{/if}
</PageHead>

{#if log.data}
  <div class="toolbar wrap">
    <Search label="Search users, actions and resources" />
    <Choice label="Kind of event" options={KINDS} value={partitions} onchange={kind => setParameters({ kind, before: '' })} />
  </div>
{/if}
<div class="scroll">
  <Load resource={log} what="the audit log">
    {#snippet children(page)}
      {#if page}
        {#each page.failures as failure, index (index)}<p class="bad padded" role="alert"><Text text={failure} /></p>{/each}
        {#if page.events.length}
          <ol aria-label="Events">
            {#each page.events as event (`${event.partition}:${event.offset}`)}<EventLine
                {event}
                marks={filter.split(/\s+/)}
              />{/each}
          </ol>
        {:else}
          <Empty title={page.older || before ? 'No such events in this part of the log' : 'No such events'} />
        {/if}
        <div class="inline padded">
          {#if before}<button type="button" class="button" onclick={() => setParameters({ before: '' }, true)}>
              Newest events
            </button>{/if}
          {#if page.older}<button type="button" class="button" onclick={() => setParameters({ before: page.older }, true)}>
              Older events
            </button>{/if}
        </div>
      {:else}
        <Empty title="This cluster has no audit log">
          <p>
            It records administrative changes, denials and sign-ins. <code>headwater start --secure</code> enables it, and so does
            <code>headwater.audit.enable=true</code> on every node.
          </p>
        </Empty>
      {/if}
    {/snippet}
  </Load>
</div>
