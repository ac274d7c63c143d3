<script lang="ts">
  import { parameter, setParameters } from '$lib/address'
  import { useFrame } from '$lib/frame/context'
  import NoRegistry from '$lib/schemas/NoRegistry.svelte'
  import { plural } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Table from '$lib/ui/Table.svelte'
  import { Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import Register from './Register.svelte'
  import SubjectCells from './SubjectCells.svelte'

  const frame = useFrame()
  frame.subjects.refresh()
  const names = new Resource(api.names)
  const topics = $derived(new Set(names.data?.topics))
  const search = $derived(parameter('q'))
  const rows = $derived((frame.subjects.data ?? []).filter(subject => matches(subject, search)))
  const absent = $derived(frame.cluster.data?.has_registry === false)
</script>

<PageHead title="Schemas" facts={frame.subjects.data && [plural(frame.subjects.data.length, 'subject')]}>
  {#if !absent}<ActionButton
      primary
      label="Register schema"
      forbidden={frame.forbidden()}
      onclick={() => setParameters({ register: true }, true)}
    />{/if}
</PageHead>

{#if absent}
  <NoRegistry />
{:else}
  <div class="toolbar"><Search label="Search subjects" /></div>
  <div class="scroll">
    <Load resource={frame.subjects} what="the subjects">
      {#if rows.length}
        <Table
          label="Subjects"
          columns={[
            { title: 'Subject', sort: (subject: string) => subject },
            { title: 'Format', width: 110 },
            { title: 'Version', width: 88, right: true },
            { title: 'Id', width: 88, right: true, wide: true },
            { title: 'Compatibility', width: 200, wide: true },
            { title: 'Topic', wide: true },
          ]}
          {rows}
          key={subject => subject}
        >
          {#snippet row(subject)}<SubjectCells {subject} {search} {topics} />{/snippet}
        </Table>
      {:else if search}
        <Empty title="No subject matches “{search}”" />
      {:else}
        <Empty title="No schemas yet">
          <p>
            A serializer registers its schema with its first record. You can also register one here, in Avro, Protobuf or JSON
            Schema.
          </p>
        </Empty>
      {/if}
    </Load>
  </div>
  {#if parameter('register')}<Register
      subject={parameter('subject')}
      onclose={() => setParameters({ register: null, subject: null })}
    />{/if}
{/if}
