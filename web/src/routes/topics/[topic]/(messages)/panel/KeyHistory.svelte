<!-- @component The records with this key, each as its difference from the one before. -->
<script lang="ts">
  import { changed } from '$lib/address'
  import { Resource } from '$lib/api/resource.svelte'
  import type { FormatQuery, RecordDetail } from '$lib/api/types'
  import { plural } from '$lib/text/numbers'
  import { moment } from '$lib/text/time'
  import Diff from '$lib/ui/Diff.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Source from '$lib/ui/Source.svelte'
  import { useTopic } from '../../context'
  import { linesOf } from '../records'

  let { record, formats }: { record: RecordDetail; formats: FormatQuery } = $props()

  const topic = useTopic()
  const id = $derived(record.key.format === 'null' ? '' : `${record.partition}:${record.offset}`)
  const history = new Resource(signal => (id ? topic.api.keyHistory(record, formats, signal) : undefined))
  let limit = $state(20)
</script>

{#if !id}
  <section><p class="muted">This record has no key, so it has no history.</p></section>
{:else}
  <Load resource={history} what="the key's history" rows={4}>
    {#snippet children({ versions, complete, scanned })}
      <section class="stack">
        <p>
          <b>
            {complete || scanned !== null ? '' : 'The last'}
            {plural(versions.filter(({ is_erasure }) => !is_erasure).length, 'record')} with this key
          </b>
          <span class="muted">
            in {complete || scanned === null ? '' : `${plural(scanned, 'record')} of`} partition {record.partition}
          </span>
        </p>
        {#each versions.slice(0, limit) as version, index (version.offset)}
          <div>
            <p class="inline">
              <span class="grow">
                {#if version.version}<b>version {version.version}</b>{/if}
                {moment(version.timestamp)}
                {#if version.offset === record.offset}<span class="tag">this record</span>{/if}
              </span>
              <a class="note" href={changed({ record: `${record.partition}:${version.offset}`, view: null })}>
                offset {version.offset}
              </a>
            </p>
            {#if version.is_erasure}<p class="muted">The key's earlier records were erased.</p>
            {:else if versions[index + 1] && !versions[index + 1].is_erasure}<Diff
                before={linesOf(versions[index + 1].value)}
                after={linesOf(version.value)}
                context={0}
              />{:else}<Source text={linesOf(version.value)} />{/if}
          </div>
        {/each}
        {#if versions.length > limit}<button type="button" class="link" onclick={() => (limit = versions.length)}>
            Show the older ones
          </button>{/if}
      </section>
    {/snippet}
  </Load>
{/if}
