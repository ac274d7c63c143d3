<script lang="ts">
  import { parameter, setParameters } from '$lib/address'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { useFrame } from '$lib/frame/context'
  import GroupTable from '$lib/groups/GroupTable.svelte'
  import { groupLabel } from '$lib/platform/report'
  import { plural, sum } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import Choice from '$lib/ui/Choice.svelte'
  import Command from '$lib/ui/Command.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'

  const frame = useFrame()
  const groups = new Resource(api.groups, { everyMs: REFRESH_MS })
  const search = $derived(parameter('q'))

  // Groups keep the place that they had when the page opened, so that no row moves under the pointer.
  const places = new Map<string, number>()
  const ordered = $derived.by(() => {
    for (const { id } of groups.data ?? []) if (!places.has(id)) places.set(id, places.size)
    return (groups.data ?? []).toSorted((a, b) => places.get(a.id)! - places.get(b.id)!)
  })
  const show = $derived(parameter('show'))
  const ordinary = $derived(ordered.filter(group => !frame.platform.owner('group', group.id)))
  const internal = $derived(ordered.filter(group => frame.platform.owner('group', group.id)))
  const listed = $derived(show ? internal : search ? ordered : ordinary)
  const rows = $derived(
    listed.filter(group => matches([group.id, groupLabel(frame.platform, group.id), ...group.topics].join(' '), search)),
  )
  const stuck = $derived(ordered.filter(group => group.pace.type === 'stuck').length)
</script>

<PageHead
  title="Groups"
  facts={groups.data && [
    plural(ordinary.length, 'group'),
    plural(
      sum(ordinary, group => group.members),
      'member',
    ),
    internal.length > 0 && `${internal.length} internal`,
    stuck > 0 && `${stuck} stuck`,
  ]}
/>

<div class="toolbar">
  <Search label="Search groups and their topics" />
  <Choice
    label="Which groups"
    options={[
      ['', 'Applications'],
      ['internal', 'Internal'],
    ]}
    value={show}
    onchange={show => setParameters({ show })}
  />
</div>
<div class="scroll">
  <Load resource={groups} what="the groups">
    {#if rows.length}
      <GroupTable groups={rows} {search} />
    {:else if search}
      <Empty title="No group matches “{search}”" />
    {:else if show}
      <Empty title="No internal groups" />
    {:else}
      <Empty title="No groups yet">
        <p>A group appears when a consumer with a <code>group.id</code> joins it or commits an offset. For example:</p>
        {#if frame.cluster.data}<Command
            words={[
              'headwater',
              'consume',
              '--bootstrap-server',
              frame.cluster.data.bootstrap_servers,
              '--group',
              'readers',
              'greetings',
            ]}
          />{/if}
      </Empty>
    {/if}
  </Load>
</div>
