<script lang="ts">
  import { parameter } from '$lib/address'
  import { REFRESH_MS, Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import type { Transaction } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { duration, plural } from '$lib/text/numbers'
  import { matches } from '$lib/text/safe'
  import { moment } from '$lib/text/time'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Name from '$lib/ui/Name.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Search from '$lib/ui/Search.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'

  const STATES: Record<string, string> = {
    Empty: 'idle',
    CompleteCommit: 'committed',
    CompleteAbort: 'aborted',
    PrepareCommit: 'committing',
    PrepareAbort: 'aborting',
    PrepareEpochFence: 'fencing',
  }
  const LONG_MS = 60_000

  const frame = useFrame()
  const transactions = new Resource(api.transactions, { everyMs: REFRESH_MS })
  const search = $derived(parameter('q'))
  const rows = $derived((transactions.data ?? []).filter(transaction => matches(transaction.transactional_id, search)))
  const isOpen = (transaction: Transaction) => transaction.state === 'Ongoing'
  const topicsOf = (transaction: Transaction) => [...new Set(transaction.partitions.map(({ topic }) => topic))]
  const hasOpen = $derived(rows.some(isOpen))
  let aborting = $state.raw<Transaction>()

  const columns: Column<Transaction>[] = $derived([
    { title: 'Transactional id', sort: transaction => transaction.transactional_id },
    { title: 'State', width: hasOpen ? undefined : 110, sort: transaction => transaction.state },
    { title: 'Writes to', wide: true },
    { title: 'Producer id', width: 150, wide: true },
    { title: 'Timeout', width: 88, wide: true, right: true, sort: transaction => transaction.timeout_ms },
    { title: 'Actions', width: 108, right: true, untitled: true, wide: !hasOpen },
  ])

  async function abort({ transactional_id, producer_id, producer_epoch, started }: Transaction) {
    await api.abortTransaction({ transactional_id, producer_id, producer_epoch, started: started! })
    showToast('Aborted the transaction')
    aborting = undefined
    await transactions.refresh()
  }
</script>

<PageHead
  title="Transactions"
  facts={transactions.data && [
    plural(transactions.data.length, 'transactional id'),
    `${transactions.data.filter(isOpen).length} open`,
  ]}
/>

<div class="toolbar"><Search label="Search transactional ids" /></div>
<div class="scroll">
  <Load resource={transactions} what="the transactions">
    {#if rows.length}
      <Table label="Transactions" {columns} {rows} key={transaction => transaction.transactional_id}>
        {#snippet row(transaction)}
          {const { started, state } = $derived(transaction)}
          <td title={transaction.transactional_id}><b><Text text={transaction.transactional_id} marks={[search]} /></b></td>
          <td>
            {#if isOpen(transaction) && started}
              <span class={{ warn: Date.now() - started > LONG_MS }}>open for {duration(Math.max(0, Date.now() - started))}</span>
              <span class="muted">since {moment(started)}</span>
            {:else}<span class="muted">{STATES[state] ?? state}</span>{/if}
          </td>
          <td class="wide">
            {#each topicsOf(transaction) as name, index (name)}{index ? ', ' : ''}<Name kind="topic" {name} />{:else}<span
                class="muted"
              >
                –
              </span>{/each}
          </td>
          <td class="wide">{transaction.producer_id} <span class="note">epoch {transaction.producer_epoch}</span></td>
          <td class="right muted wide">{duration(transaction.timeout_ms)}</td>
          <td class={['right', { wide: !hasOpen }]}>
            {#if isOpen(transaction)}<ActionButton
                label="Abort"
                forbidden={frame.forbidden()}
                onclick={() => (aborting = transaction)}
              />{/if}
          </td>
        {/snippet}
      </Table>
    {:else if search}
      <Empty title="No transactional id matches “{search}”" />
    {:else}
      <Empty title="No transactions">
        <p>
          A producer with a <code>transactional.id</code> appears here. While its transaction is open, consumers with
          <code>read_committed</code> wait for it.
        </p>
      </Empty>
    {/if}
  </Load>
</div>

{#if aborting}
  {const transaction = $derived(aborting)}
  <Confirm
    title="Abort the transaction of {transaction.transactional_id}?"
    verb="Abort"
    name={transaction.transactional_id}
    onconfirm={() => abort(transaction)}
    onclose={() => (aborting = undefined)}
  >
    <p>
      This discards what it has written to <b>{plural(transaction.partitions.length, 'partition')}</b> of {plural(
        topicsOf(transaction).length,
        'topic',
      )}. Its producer can no longer commit it, and may have to be restarted.
    </p>
  </Confirm>
{/if}
