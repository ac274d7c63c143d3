<!-- @component For an expression without matches: the fields that it names and that the newest records lack. -->
<script lang="ts">
  import { Resource } from '$lib/api/resource.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { useTopic } from '../context'

  let { filter }: { filter: string } = $props()

  const SAMPLE_RECORDS = 50
  const MAX_SHOWN = 20
  const topic = useTopic()
  const named = $derived([...new Set(filter.match(/(?<=\bvalue\.)\w+(?:\.\w+)*(?![\w(])/g))])

  async function sampleFields(signal: AbortSignal): Promise<string[]> {
    const paths: string[] = []
    for await (const events of topic.api.scan({ limit: SAMPLE_RECORDS, columns: named.join(',') }, signal)) {
      for (const event of events) if (event.type === 'row') paths.push(...event.value.fields.map(field => field.path.join('.')))
    }
    return [...new Set(paths)]
  }
  const sample = new Resource(sampleFields)
  const known = $derived(sample.data ?? [])
  const unknown = $derived(
    named.filter(name => !known.some(path => `${path}.`.startsWith(`${name}.`) || name.startsWith(`${path}.`))),
  )
</script>

{#if known.length && unknown.length}
  <p>
    The newest records have no field <b><Text text={unknown.join(', ')} /></b>. They have
    <Text text={known.slice(0, MAX_SHOWN).join(', ') + (known.length > MAX_SHOWN ? ', …' : '.')} />
  </p>
{/if}
