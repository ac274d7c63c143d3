<!-- @component A form that shows its statement below its fields, and runs it. -->
<script lang="ts">
  import type { Snippet } from 'svelte'
  import { Failure } from '$lib/api/client'
  import Sheet from '$lib/ui/Sheet.svelte'
  import Statement from '$lib/ui/Statement.svelte'
  import { closeForm } from '../actions'
  import { useSubmit } from './submit'

  interface Props {
    title: string
    submit: string
    /** With `isMasked`, the statement without its password. */
    statement: (isMasked: boolean) => string
    ready?: boolean
    /** The address to open after the statement. */
    next?: string
    /** Rewrites the message of a failure. */
    explain?: (message: string) => string
    children: Snippet
  }
  let { title, submit, statement, ready = true, next, explain = message => message, children }: Props = $props()

  const send = useSubmit()
  let isRunning = $state(false)

  async function run() {
    isRunning = true
    try {
      await send(statement(false), next)
    } catch (error) {
      const { detail, unreachable } = Failure.from(error)
      throw new Failure({ ...detail, message: explain(detail.message) }, unreachable)
    } finally {
      isRunning = false
    }
  }
</script>

<Sheet {title} {submit} {ready} width={600} onsubmit={run} onclose={closeForm}>
  {@render children()}
  <div class="stack">
    <b>Statement</b>
    <Statement text={statement(true)} />
    {#if statement(true) !== statement(false)}<p class="note">The password is hidden here, and sent with the statement.</p>{/if}
  </div>
  {#snippet status()}{isRunning ? 'Running. It continues if you close this form.' : 'Ctrl+Enter runs the statement'}{/snippet}
</Sheet>

<style>
  div {
    gap: 4px;
  }
</style>
