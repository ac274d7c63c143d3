<script lang="ts">
  import { onDestroy } from 'svelte'
  import { base } from '$app/paths'
  import { parameter, setParameters } from '$lib/address'
  import { Resource } from '$lib/api/resource.svelte'
  import { sql } from '$lib/api/sql'
  import { exact, plural } from '$lib/text/numbers'
  import Editor from '$lib/ui/Editor.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Text from '$lib/ui/Text.svelte'
  import Catalog from './Catalog.svelte'
  import { draft, mayHaveSecret, storeDraft } from './draft.svelte'
  import Head from './Head.svelte'
  import ResultTable from './ResultTable.svelte'
  import { MAX_ROWS, Script } from './script.svelte'

  /** A longer script stays out of the address, which the server limits. */
  const MAX_ADDRESS_TEXT = 4000

  const names = new Resource(sql.names)
  const script = new Script()
  // A link fills the editor and runs nothing.
  draft.text = parameter('sql') || draft.text
  const text = $derived(draft.text)
  let editor = $state<Editor>()

  const result = $derived(script.result)
  const first = $derived(names.data?.sources[0]?.name ?? names.data?.topics[0])
  const isTable = $derived((names.data?.sources[0]?.kind ?? 'STREAM') !== 'STREAM')
  const live = $derived(isTable ? `SUBSCRIBE ${first};` : `SELECT * FROM ${first} EMIT CHANGES;`)
  const examples = $derived(first ? [`SELECT * FROM ${first} LIMIT 20;`, `SELECT COUNT(*) FROM ${first};`, live] : [])

  async function run() {
    if (!text.trim()) return
    setParameters({ sql: text.length <= MAX_ADDRESS_TEXT && !mayHaveSecret(text) && text })
    await script.run(text)
    await names.refresh()
  }

  function edit(typed: string) {
    draft.text = typed
    // A reload would otherwise replace the text with the one that has last run.
    if (parameter('sql')) setParameters({ sql: null })
  }

  function runExample(example: string) {
    draft.text = example
    run()
  }

  $effect(() => void storeDraft())
  onDestroy(() => script.stop())
</script>

<svelte:window onbeforeunload={event => mayHaveSecret(text) && script.text !== text && event.preventDefault()} />

<Head
  queries={names.data?.queries.length}
  facts={names.data && [plural(names.data.sources.length, 'stream or table', 'streams and tables')]}
/>

{#if names.error}<ErrorNote what="Could not reach the SQL service" error={names.error} retry={() => names.refresh()} />{/if}
<div class="panes">
  <div class="work">
    <div class="editor">
      <Editor
        bind:this={editor}
        label="Statements"
        bind:value={() => text, edit}
        height={160}
        sql={{ names: () => names.data, run }}
        problem={script.error && { line: script.errorLine, message: script.error.message }}
      />
    </div>
    <div class="toolbar">
      <button type="button" class="button primary" disabled={!text.trim()} onclick={run}>Run</button>
      <button type="button" class="button" disabled={!script.running} onclick={() => script.stop()}>Stop</button>
      <span class="note wide"><kbd>Ctrl Enter</kbd> runs, <kbd>Ctrl Space</kbd> completes</span>
    </div>

    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <div class="scroll" role="region" aria-label="Output" tabindex="0">
      {#each script.outputs as output, index (index)}
        {#if typeof output === 'string'}<pre><Text text={output} multiline /></pre>{:else}<ResultTable result={output} />{/if}
      {/each}
      {#if script.error}
        <div class="failure"><ErrorNote what="The statement failed" error={script.error} /></div>
      {:else if script.outcome === 'Stopped waiting'}
        <p class="padded warn">
          No further statement runs, but a change that has begun can continue. The replacement of a view does, until you cancel it
          on the view's page under <a class="link" href="{base}/views">Sources and views</a>.
        </p>
      {:else if !script.outputs.length && !script.running && !script.outcome}
        <Empty title="Query a topic, a stream or a table">
          <p>
            A SELECT reads the records that exist now. With <code>EMIT CHANGES</code> it follows new ones, and
            <code>SUBSCRIBE</code> follows each commit of a table or view.
          </p>
          {#each [...examples, 'SHOW TOPICS;'] as example (example)}
            <button type="button" class="link mono" onclick={() => runExample(example)}><Text text={example} /></button>
          {/each}
        </Empty>
      {/if}
    </div>
  </div>
  {#if names.data}<Catalog names={names.data} oninsert={name => editor?.insert(name)} />{/if}
</div>

<div class="foot" role="status">
  {#if script.running}<b>{result?.live ? 'Live, newest first' : 'Running'}</b>{:else if script.outcome}<b>
      {script.outcome}
    </b>{/if}
  {#if script.running && script.progress}
    <progress aria-label="Progress" value={script.progress.read} max={script.progress.total}></progress>
    <span>{exact(script.progress.read)} of {plural(script.progress.total, 'record')} read</span>
  {/if}
  {#if result}
    <span>
      {plural(result.count, 'row')}{#if result.count > MAX_ROWS}, of which the {result.live ? 'newest' : 'first'}
        {exact(MAX_ROWS)} are shown{/if}
    </span>
  {/if}
</div>

<style>
  .panes,
  .work {
    display: flex;
    flex: 1;
    min-width: 0;
    min-height: 0;
  }
  .work {
    flex-direction: column;
  }
  @media (max-width: 900px) {
    .panes {
      flex-direction: column;
    }
  }
  .editor {
    flex: none;
    padding: 12px 16px 0;
  }
  .scroll {
    border-top: 1px solid var(--line);
  }
  pre {
    padding: 8px 16px;
  }
  .failure :global(p) {
    font: 12px/20px var(--mono);
    white-space: pre-wrap;
  }
  progress {
    accent-color: var(--accent);
  }
</style>
