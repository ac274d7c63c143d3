// A key, value or header as the produce form holds it.
import type { Content, Input, SubjectVersion } from '$lib/api/types'
import { pretty } from '$lib/text/json'

export interface Draft {
  type: Input['type']
  text: string
  /** For the type `schema`. */
  schema?: { id: number; subject?: string; label: string }
  /** The form as a copied record filled it, and that record's bytes. */
  original?: { type: Input['type']; text: string; base64: string }
}

export const schemaOf = ({ subject, version, outline }: SubjectVersion) => ({
  id: outline.id,
  subject,
  label: `${subject} v${version}`,
})

export function newDraft(latest: SubjectVersion | null | undefined, fallback: Draft): Draft {
  return latest ? { type: 'schema', text: pretty(latest.outline.example), schema: schemaOf(latest) } : fallback
}

export function copyDraft({ format, text, size, base64, schema, prefix_bytes }: Content): Draft {
  if (base64 === null) return { type: 'null', text: '' }
  const shown = ((): Draft => {
    if (format === 'json' || format === 'msgpack') return { type: format, text: pretty(text) }
    if (format === 'integer') return { type: size === 4 ? 'int32' : 'int64', text }
    if (format === 'hex') return { type: 'hex', text }
    if (format === 'text' || format === 'empty') return { type: 'text', text }
    // The form writes a schema id only in front of the record, and not into a header.
    if (!schema?.id || !prefix_bytes) return { type: 'base64', text: base64 }
    return {
      type: 'schema',
      text: pretty(text),
      schema: {
        id: schema.id,
        subject: schema.subject ?? undefined,
        label: schema.subject ? `${schema.subject} v${schema.version}` : `Schema ${schema.id}`,
      },
    }
  })()
  return { ...shown, original: { type: shown.type, text: shown.text, base64 } }
}

export const isUnedited = ({ type, text, original }: Draft) => original?.type === type && original.text === text

/** What was not edited goes out byte for byte. The server applies an edit to the original bytes. */
export function inputOf(draft: Draft): Input {
  const { type, text, schema } = draft
  const original = draft.original?.type === type ? draft.original.base64 : undefined
  if (isUnedited(draft)) return { type: 'base64', text: original! }
  if (type === 'null') return { type }
  if (type === 'msgpack') return { type, text, original }
  return type === 'schema' ? { type, text, original, id: schema!.id, subject: schema!.subject } : { type, text }
}
