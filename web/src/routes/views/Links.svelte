<!-- @component Sources, views, sinks and queries as links, separated by commas. -->
<script lang="ts">
  import { objectAddress, queryAddress } from '$lib/address'
  import Text from '$lib/ui/Text.svelte'
  import { useViews } from './context'
  import type { Dependant } from './objects'

  /** A string is the name of a stream, table or view, and links to its writer. */
  let { items }: { items: (Dependant | string)[] } = $props()

  const context = useViews()

  function addressOf(item: Dependant | string) {
    const target = typeof item === 'string' ? context.objects.writerOf(item) : item
    return target && (target.kind === 'query' ? queryAddress(target.name) : objectAddress(target.kind, target.name))
  }
</script>

{#each items as item, index (index)}
  {const [address, text] = $derived([addressOf(item), typeof item === 'string' ? item : item.name] as const)}
  {index ? ', ' : ''}{#if address}<a class="link" href={address}><Text {text} /></a>{:else}<Text {text} />{/if}
{:else}<span class="muted">–</span>{/each}
