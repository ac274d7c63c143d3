import { onDestroy } from 'svelte'
import { goto } from '$app/navigation'
import { Failure } from '$lib/api/client'
import { showToast } from '$lib/ui/toasts.svelte'
import { execute } from '../../queries/script.svelte'
import { closeForm } from '../actions'
import { useViews } from '../context'

/**
 * Returns the function with which a form runs its statement, and then closes or opens the address `next`. Closing the form does
 * not interrupt the statement, because that could leave a source or sink incomplete.
 */
export function useSubmit() {
  const { outcome, refresh } = useViews()
  let isOpen = true
  onDestroy(() => (isOpen = false))

  return async (statement: string, next?: string) => {
    outcome.warnings = []
    outcome.failure = undefined

    let messages: string[]
    try {
      messages = await execute(statement)
    } catch (error) {
      refresh()
      if (isOpen) throw error
      outcome.failure = Failure.from(error)
      return
    }

    // The warnings precede the result.
    outcome.warnings = messages.slice(0, -1)
    await refresh()
    showToast(messages.at(-1) ?? 'The statement has completed')
    if (isOpen) await (next ? goto(next, { replaceState: true }) : closeForm())
  }
}
