<!-- @component The erasure of a key: its preview, and then its outcome. It applies to the version in the preview. -->
<script lang="ts">
  import { Failure } from '$lib/api/client'
  import { Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { Erasure } from '$lib/api/types'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Modal from '$lib/ui/Modal.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { useTopic } from '../../context'
  import Damage from '../../Damage.svelte'

  let { key, label, onclose }: { key: string; label: string; onclose: (isErased: boolean) => void } = $props()

  const topic = useTopic()
  const preview = new Resource(signal => topic.api.previewErasure({ key }, signal))
  let isForced = $state(false)
  let outcome = $state<Erasure>()

  async function erase() {
    try {
      outcome = await api.topic(topic.name, isForced).erase({ key, version: preview.data!.version })
      topic.revision.value++
    } catch (error) {
      if (Failure.from(error).detail.kind === 'conflict') await preview.refresh()
      throw error
    }
  }
</script>

{#snippet unreached(lines: string[])}
  <p>An erasure does not reach:</p>
  <ul class="muted">
    {#each lines as line, index (index)}<li><Text text={line} /></li>{/each}
  </ul>
{/snippet}

{#if outcome}
  <Modal label="The key is erased" onclose={() => onclose(true)}>
    <div class="stack padded">
      <h2 class="lead">The key is erased</h2>
      <p>{outcome.amount ? `Erased ${outcome.amount}.` : 'Its records were erased already.'} No reader gets them any more.</p>
      <p class={{ warn: !outcome.is_complete }}>
        {outcome.progress}
        {#if !outcome.is_complete}<code>headwater topics erase-key</code> shows its progress.{/if}
      </p>
      {@render unreached(preview.data?.unreached ?? [])}
      <div class="inline">
        <span class="grow"></span>
        <button type="button" class="button" onclick={() => onclose(true)} data-autofocus>Close</button>
      </div>
    </div>
  </Modal>
{:else}
  <Confirm
    title="Erase the key {label}?"
    verb="Erase the key"
    name={topic.name}
    ready={!!preview.data && !preview.error && (!topic.owner || isForced)}
    onclose={() => onclose(false)}
    onconfirm={erase}
  >
    <Load resource={preview} what="the preview" rows={3}>
      {#snippet children({ amount, version, unreached: lines })}
        {#if amount}
          <p>This erases <b>{amount}</b>, up to version {version}, from all replicas, and cannot be undone.</p>
        {:else}
          <p>This key is erased already.</p>
        {/if}
        {@render unreached(lines)}
      {/snippet}
    </Load>
    <Damage verb="Erase the key" bind:isForced />
  </Confirm>
{/if}

<style>
  ul {
    padding-left: 20px;
    list-style: disc;
    overflow-wrap: anywhere;
  }
</style>
