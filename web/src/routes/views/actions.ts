// What can be done with a source, view or sink in its present state.
import { setParameters } from '$lib/address'
import type { Frame } from '$lib/frame/context'
import { identifier } from '$lib/text/sql'
import type { MenuItem } from '$lib/ui/Menu.svelte'
import { isAlarm, type Dependant, type Managed, type Objects, type SqlObject, type View } from './objects'

export interface ObjectAction {
  /** The value of the parameter `action` that opens its form. */
  id: string
  label: string
  forbidden?: string
  /** Set if the form has no fields. */
  fixed?: { statement: string; effect: string }
}

export function usedBy(dependants: Dependant[]): string | undefined {
  const names = dependants.map(({ kind, name }) => `the ${kind} ${name}`)
  return names.length ? `It is used by ${names.join(', ')}. Drop ${names.length > 1 ? 'those' : 'that'} first.` : undefined
}

function ofManaged({ kind, name, status, writes }: Managed, objects: Objects, frame: Frame): ObjectAction[] {
  const forbidden = frame.forbidden('ALTER')
  const alter = (id: string, label: string, effect: string): ObjectAction => ({
    id: id.toLowerCase(),
    label,
    forbidden,
    fixed: { statement: `ALTER ${kind.toUpperCase()} ${identifier(name)} ${id};`, effect },
  })
  const form = (id: string, label: string): ObjectAction => ({ id, label, forbidden })
  const drop = { id: 'drop', label: 'Drop', forbidden: forbidden ?? usedBy(objects.dependantsOf(writes)) }
  const [addTables, dropTables] = [form('add-tables', 'Add tables'), form('drop-tables', 'Drop tables')]

  const has = (code: string) => status.codes?.includes(code)
  if (status.state === 'MISSING') return [drop]
  if (has('copied'))
    return [alter('ADOPT', 'Adopt', `This cluster takes over the ${kind}. Stop it in the former cluster first.`), drop]
  if (status.state === 'INCOMPLETE')
    return [...(has('unfinished-addition') ? [addTables] : []), ...(has('unfinished-removal') ? [dropTables] : []), drop]

  const whilePaused =
    kind === 'source'
      ? 'Its tables and their views stop changing. The database must keep its log until the source is resumed.'
      : 'Its table stops changing until the sink is resumed.'
  const resume = alter('RESUME', status.state === 'FAILED' ? 'Restart' : 'Resume', `The ${kind} continues where it has stopped.`)
  const ofSource = [
    addTables,
    ...(writes.length > 1 ? [dropTables] : []),
    alter('REFRESH', 'Refresh the columns', 'The tables get the columns that the database has now. No rows are read again.'),
  ]
  const repair = alter(
    'REPAIR',
    'Repair',
    'This removes the stale rows of the table, writes all others again, and ends the gaps. It also creates a table that was dropped.',
  )
  return [
    ['PAUSED', 'STOPPED', 'FAILED'].includes(status.state) ? resume : alter('PAUSE', 'Pause', whilePaused),
    ...(kind === 'source' ? ofSource : [repair]),
    form('set-url', 'Change the URL'),
    ...(has('owner-denied') || has('owner-removed') ? [alter('ADOPT', 'Adopt', `You become the owner of the ${kind}.`)] : []),
    drop,
  ]
}

function ofView({ name, summary, query, replacement, writes, warnings }: View, objects: Objects, frame: Frame): ObjectAction[] {
  // Nothing can change a view during the switch to its replacement.
  if (!query) return []

  const forbidden = frame.forbidden()
  const notOwned = query.createdBy === frame.session.user ? forbidden : frame.forbidden('ALTER')
  const onQuery = (verb: string, label: string, effect: string, id = query.id): ObjectAction => ({
    id: verb.toLowerCase(),
    label,
    forbidden,
    fixed: { statement: `${verb} ${identifier(id)};`, effect },
  })
  const refresh = {
    id: 'refresh',
    label: 'Refresh',
    fixed: {
      statement: `REFRESH MATERIALIZED VIEW ${identifier(name)};`,
      effect: 'This waits until the view has everything that is committed now, also in its databases. It computes nothing again.',
    },
  }
  const hasDamage = warnings.some(warning => warning.queryId === query.id && warning.severity === 'damage' && isAlarm(warning))

  return [
    { id: 'replace', label: 'Replace', forbidden: notOwned },
    summary.freshness?.state !== 'STOPPED' && refresh,
    query.state === 'ERROR' && onQuery('RESUME', 'Restart', 'The view continues with the record at which it has failed.'),
    query.state === 'PAUSED'
      ? onQuery('RESUME', 'Resume', 'The view continues where it has stopped.')
      : onQuery('PAUSE', 'Pause', 'The view keeps its rows, and stops changing until it is resumed.'),
    hasDamage &&
      onQuery('ACKNOWLEDGE', 'Acknowledge the damage', 'This ends the alarm about the damage so far, and changes no data.'),
    replacement
      ? onQuery('TERMINATE', 'Cancel the replacement', 'The view keeps its present query and rows.', replacement.id)
      : { id: 'create-sink', label: 'Create a sink', forbidden: frame.forbidden('ALTER') },
    { id: 'drop', label: 'Drop', forbidden: notOwned ?? usedBy(objects.dependantsOf(writes)) },
  ].filter(action => !!action)
}

export const actionsOf = (object: SqlObject, objects: Objects, frame: Frame): ObjectAction[] =>
  object.kind === 'view' ? ofView(object, objects, frame) : ofManaged(object, objects, frame)

/** Opens a form. Its address runs nothing. */
export const openForm = (action: string, object?: SqlObject) =>
  setParameters({ action, on: object && `${object.kind}:${object.name}` }, true)

export const closeForm = () => setParameters({ action: null, on: null })

export const menuOf = (object: SqlObject, actions: ObjectAction[]): MenuItem[] =>
  actions.map(({ id, label, forbidden }, index) => ({
    label: `${label}…`,
    forbidden,
    danger: id === 'drop',
    divided: id === 'drop' && index > 0,
    run: () => openForm(id, object),
  }))
