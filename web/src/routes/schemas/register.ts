import { Failure } from '$lib/api/client'
import { registry, type Schema } from '$lib/api/registry'
import { reasonsOf } from './subjects'

/** Registers a schema, and returns its version. It fails if the subject had it already, which the registry reports as success. */
export async function addVersion(name: string, schema: Schema): Promise<number> {
  const subject = registry.subject(name)
  // The refusal of the registration itself has these reasons in one raw message.
  const { is_compatible, messages } = await subject.check(schema)
  if (!is_compatible) throw Failure.of('conflict', reasonsOf(messages ?? []).join('\n'))

  const before = await subject.versions().catch((error): number[] => {
    if (Failure.from(error).detail.kind === 'not_found') return []
    throw error
  })
  const { id } = await subject.register(schema)
  const version = await subject.versionOf(id)
  if (before.includes(version))
    throw Failure.of('conflict', `No version was added, because this schema is version ${version} already.`)
  return version
}
