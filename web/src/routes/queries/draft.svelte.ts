// The editor's text, which outlasts a visit to another page and a reload.

const STORAGE_KEY = 'headwater.sql'

/** Such a text is kept only in memory, and out of the address. */
export const mayHaveSecret = (text: string) => /\b(CONNECTOR|DEFINE)\b|:\/\/[^]*@|password/i.test(text)

function stored(): string {
  try {
    return sessionStorage.getItem(STORAGE_KEY) ?? ''
  } catch {
    return ''
  }
}

export const draft = $state({ text: stored() })

/** Stores the text for a reload of this tab. */
export function storeDraft() {
  try {
    sessionStorage.setItem(STORAGE_KEY, mayHaveSecret(draft.text) ? '' : draft.text)
  } catch {
    // Without storage the text lasts until the page is closed.
  }
}
