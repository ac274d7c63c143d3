<!-- @component The saved searches of a topic that is gone. They stay until they are deleted, because the topic may return. -->
<script lang="ts">
  import { Action } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { useFrame } from '$lib/frame/context'
  import { visible } from '$lib/text/safe'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import { useTopic } from './context'

  const frame = useFrame()
  const topic = useTopic().name
  const searches = $derived(frame.savedSearches.data?.filter(search => search.topic === topic) ?? [])
  const deletion = new Action()
  const remove = (name: string) => deletion.run(() => api.deleteSearch({ name, topic }).then(() => frame.savedSearches.refresh()))
</script>

{#each searches as { name, owner = null } (name)}
  <ActionButton
    label="Delete the saved search {visible(name)}"
    forbidden={frame.forbidden(owner === frame.session.user ? undefined : 'ALTER')}
    onclick={() => remove(name)}
  />
{/each}
{#if deletion.error}<ErrorNote what="Could not delete the search" error={deletion.error} flush />{/if}
