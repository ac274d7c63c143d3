// What all forms have in common: they write once for each gesture, and ask before they drop typed work.
import { beforeNavigate } from '$app/navigation'

export const mayDiscard = () => confirm('Discard what you have typed? It is not saved.')

/** Asks before a navigation, a reload or the closing of the tab while `hasWork` is true. */
export function protectWork(hasWork: () => boolean) {
  beforeNavigate(({ type, from, to, cancel }) => {
    const changesParameters = type === 'goto' && from?.url.pathname === to?.url.pathname
    if (changesParameters || !hasWork()) return
    // For a page that unloads, cancelling makes the browser ask.
    if (type === 'leave' || !mayDiscard()) cancel()
  })
}

/** Whether an element is in the dialog that is above all others. */
export const isInTopDialog = (element: Element) => !![...document.querySelectorAll('dialog[open]')].at(-1)?.contains(element)

/**
 * Drops the second click of a double click, and the repetitions of a held Enter, on any button with a label. The first may have
 * finished its write by then, or have put another button into its place.
 */
export function dropRepetition(event: MouseEvent | KeyboardEvent) {
  const isRepeated = 'key' in event ? event.key === 'Enter' && event.repeat : event.detail > 1
  if (!isRepeated || !(event.target as Element).closest('.button:not(.icon), [role=menuitem]')) return
  event.preventDefault()
  event.stopPropagation()
}
