<script lang="ts">
  import { base } from '$app/paths'
  import { recordAddress, withQuery } from '$lib/address'
  import type { Producer } from '$lib/api/types'
  import { moment } from '$lib/text/time'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { useTopic } from '../context'

  const topic = useTopic()
  const columns: Column<Producer>[] = [
    { title: 'Producer id', width: 140, sort: producer => producer.producer_id },
    { title: 'Transactional id', sort: producer => producer.transactional_id ?? '' },
    { title: 'Last write', width: 140, sort: producer => producer.last_write },
    { title: 'Partitions', wide: true },
    { title: 'Open transaction' },
  ]
</script>

<div class="scroll">
  <Load resource={topic.producers} what="the producers">
    {#snippet children(producers)}
      {#if producers.length}
        <Table label="Producers" {columns} rows={producers} key={producer => `${producer.producer_id} ${producer.epoch}`}>
          {#snippet row(producer)}
            <td>{producer.producer_id} <span class="note">epoch {producer.epoch}</span></td>
            <td>
              {#if producer.transactional_id}<a href={withQuery(`${base}/transactions`, { q: producer.transactional_id })}>
                  <Text text={producer.transactional_id} />
                </a>{:else}<span class="muted">–</span>{/if}
            </td>
            <td>{moment(producer.last_write)}</td>
            <td class="wide muted">{producer.partitions.join(', ')}</td>
            <td>
              {#each producer.open_transactions as { partition, start_offset }, index (partition)}
                {index ? ', ' : 'from '}<a
                  class="link"
                  href="{recordAddress(topic.name, partition, start_offset)}&uncommitted=true"
                >
                  {partition} · {start_offset}
                </a>
              {:else}<span class="muted">–</span>{/each}
            </td>
          {/snippet}
        </Table>
      {:else}
        <Empty title="No known producers">
          <p>Brokers remember only idempotent and transactional producers, by default for a day after their last write.</p>
        </Empty>
      {/if}
    {/snippet}
  </Load>
</div>
