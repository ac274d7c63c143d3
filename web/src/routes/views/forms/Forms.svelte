<!-- @component The form that the parameters `action` and `on` name. It is created anew for each. -->
<script lang="ts">
  import { untrack } from 'svelte'
  import { useFrame } from '$lib/frame/context'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { actionsOf, closeForm } from '../actions'
  import { useViews } from '../context'
  import AlterManaged from './AlterManaged.svelte'
  import CreateSink from './CreateSink.svelte'
  import CreateSource from './CreateSource.svelte'
  import DefineView from './DefineView.svelte'
  import Drop from './Drop.svelte'
  import StatementSheet from './StatementSheet.svelte'

  const props: { action: string; on: string } = $props()

  const frame = useFrame()
  // The form keeps the object as it was, so that it stays open while its own statement changes that.
  const { action, on } = untrack(() => ({ ...props }))
  const { objects } = useViews()
  const [, kind, name] = /^(\w+):([^]*)$/.exec(on) ?? []
  const object = objects.find(kind, name)
  const offered = object && actionsOf(object, objects, frame).find(({ id }) => id === action)

  function whyUnavailable(): string | undefined {
    if (!on && ['create-source', 'create-sink'].includes(action)) return frame.forbidden('ALTER')
    if (!on && action === 'create-view') return frame.forbidden()
    if (!object) return `There is no ${kind ?? 'such action'} ${name ?? ''}`.trim() + '.'
    return offered ? offered.forbidden : `That is not possible while the ${kind} ${name} is ${object.state.text}.`
  }
  const unavailable = whyUnavailable()
</script>

{#if unavailable}
  <Sheet title={offered ? `${offered.label}: ${name}` : 'Not available'} onclose={closeForm}>
    <p><Text text={unavailable} /></p>
  </Sheet>
{:else if offered?.fixed}
  {const { statement, effect } = offered.fixed}
  <StatementSheet title="{offered.label}: {kind} {name}" submit={offered.label} statement={() => statement}>
    <p>{effect}</p>
  </StatementSheet>
{:else if action === 'create-source'}
  <CreateSource />
{:else if action === 'create-sink'}
  <CreateSink input={object?.name} />
{:else if object && action.startsWith('drop')}
  <Drop {object} onlyTables={action === 'drop-tables'} />
{:else if object && object.kind !== 'view'}
  <AlterManaged {object} {action} />
{:else}
  <DefineView view={object} />
{/if}
