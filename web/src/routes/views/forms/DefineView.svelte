<!-- @component Creates a view, or replaces the query of one. -->
<script lang="ts">
  import { untrack } from 'svelte'
  import { objectAddress } from '$lib/address'
  import { Resource } from '$lib/api/resource.svelte'
  import { sql } from '$lib/api/sql'
  import Editor from '$lib/ui/Editor.svelte'
  import type { View } from '../objects'
  import { defineView, newViewHead, parseQuery, splitDefinition, viewKey, withLinesOfQuery } from '../statements'
  import NameField from './NameField.svelte'
  import StatementSheet from './StatementSheet.svelte'

  let { view }: { view?: View } = $props()

  const names = new Resource(sql.names)
  const stored = untrack(() => view?.query && splitDefinition(view.query))
  let name = $state('')
  let text = $state(stored?.query ?? '')
  const head = $derived(stored?.head ?? newViewHead(name))
  const { query, problem } = $derived(parseQuery(text))

  // The sheet itself submits on Ctrl+Enter.
  const support = { names: () => names.data, run() {} }
</script>

<StatementSheet
  title={view ? `Replace the view ${view.name}` : 'Create a view'}
  submit={view ? 'Replace the view' : 'Create the view'}
  statement={() => defineView(head, text)}
  explain={message => withLinesOfQuery(message, head, text)}
  ready={!!query && !problem && (!!view || !!name.trim())}
  next={view ? undefined : objectAddress('view', viewKey(name))}
>
  {#if view}
    <p class="muted">
      The new result is computed beside the old one, and then written to the same topic. Sinks and other views follow. It can add
      columns, and drop those that nothing uses.
    </p>
  {:else}<NameField bind:name />{/if}
  <div class="stack">
    <b>Query</b>
    <Editor label="Query" bind:value={text} height={200} sql={support} />
    {#if problem}<p class="note" role="alert"><span class="bad">{problem}</span></p>
    {:else}<p class="note">A SELECT in PostgreSQL's dialect. Ctrl+Space completes names.</p>{/if}
  </div>
</StatementSheet>

<style>
  div {
    gap: 4px;
  }
</style>
