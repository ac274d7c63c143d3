<script lang="ts">
  import { onDestroy } from 'svelte'
  import { changed, parameter, recordAddress, setParameters } from '$lib/address'
  import { Action, Resource } from '$lib/api/resource.svelte'
  import type { DeadLetterCause, DeadLetters, RedriveRequest, SkippedLetters } from '$lib/api/types'
  import { useFrame } from '$lib/frame/context'
  import { duration, exact, plural, sum } from '$lib/text/numbers'
  import { fullTime } from '$lib/text/time'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import ErrorNote from '$lib/ui/ErrorNote.svelte'
  import Field from '$lib/ui/Field.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Meter from '$lib/ui/Meter.svelte'
  import Name from '$lib/ui/Name.svelte'
  import Stats from '$lib/ui/Stats.svelte'
  import Table, { type Column } from '$lib/ui/Table.svelte'
  import Text from '$lib/ui/Text.svelte'
  import { showToast } from '$lib/ui/toasts.svelte'
  import { useTopic } from '../context'
  import Consequences from './Consequences.svelte'
  import Letters from './Letters.svelte'
  import Options from './Options.svelte'
  import { follow, requestOfAddress, type Progress } from './redrive'

  /** A preview and the request that it belongs to. */
  type Plan = { request: RedriveRequest; report: DeadLetters }

  const MAX_SHOWN_TARGETS = 10
  const OPTIONS = [
    'source',
    'since',
    'until',
    'again',
    'trust_offsets',
    'allow_duplicates',
    'to',
    'keep_timestamps',
    'old',
    'edits',
  ]
  const causeColumns: Column<DeadLetterCause>[] = [
    { title: 'Cause', sort: row => row.cause },
    { title: 'Source', width: 180, wide: true, sort: row => row.source },
    { title: 'Letters', width: 100, right: true, sort: row => row.letters },
    { title: 'Oldest', width: 100, wide: true, right: true, sort: row => -row.oldest },
    { title: 'Newest', width: 100, wide: true, right: true, sort: row => -row.newest },
    { title: 'First message', wide: true },
  ]
  const skippedColumns: Column<SkippedLetters>[] = [
    { title: 'Reason' },
    { title: 'Letters', width: 100, right: true },
    { title: 'First letter', width: 130, right: true },
  ]

  const [frame, topic] = [useFrame(), useTopic()]
  let showsOptions = $state(OPTIONS.some(parameter))
  let reading = $state.raw<Progress>()
  let sending = $state.raw<Progress>()
  let confirming = $state.raw<Plan>()
  const others = $derived(confirming?.report.targets.slice(MAX_SHOWN_TARGETS) ?? [])
  let rate = $state<number | null>(null)

  // As text, so that a change of another parameter does not read the topic again.
  const request = $derived(JSON.stringify(requestOfAddress()))
  const preview = new Resource(signal => {
    reading = undefined
    return follow(topic.api.deadLetters(JSON.parse(request), signal), progress => (reading = progress))
  })
  const redrive = new Action()
  let controller: AbortController | undefined
  onDestroy(() => controller?.abort())

  function send({ request, report: { end_offsets } }: Plan) {
    const { signal } = (controller = new AbortController())
    const stream = topic.api.redrive({ ...request, end_offsets, rate: rate && rate >= 1 ? Math.floor(rate) : undefined }, signal)
    sending = confirming = undefined
    redrive.run(async () => {
      try {
        const { sent, selected } = await follow(stream, progress => (sending = progress))
        if (sent < selected)
          throw new Error(
            `Only ${exact(sent)} of ${plural(selected, 'letter')} were sent. A topic rejected the others, or the services stopped.`,
          )
        showToast(`Sent ${plural(sent, 'letter')} back`)
      } catch (error) {
        if (!signal.aborted) throw error
      } finally {
        frame.report.refresh()
        await preview.refresh()
      }
    })
  }
</script>

{#snippet search(name: string, label: string, hint: string)}
  <input
    class={['grow', { mono: name === 'filter' }]}
    aria-label={label}
    placeholder={hint}
    spellcheck="false"
    value={parameter(name)}
    onchange={event => setParameters({ [name]: event.currentTarget.value.trim() }, true)}
  />
{/snippet}

{#snippet age(time: number)}
  <td class="right wide" title={fullTime(time)}>{time < 0 ? '–' : duration(Math.max(1000, Date.now() - time))}</td>
{/snippet}

<div class="toolbar">
  {@render search('cause', 'Cause', 'Cause or message')}
  {@render search('filter', 'Filter', 'Words, key:K, or an expression such as value.total > 100')}
  <button type="button" class="button" aria-pressed={showsOptions} onclick={() => (showsOptions = !showsOptions)}>Options</button>
  {#if preview.data?.selected && !redrive.running}
    <ActionButton
      primary
      label="Send {plural(preview.data.selected, 'letter')} back…"
      forbidden={frame.forbidden('WRITE', [])}
      onclick={() => (confirming = { request: JSON.parse(request), report: preview.data! })}
    />
  {/if}
</div>

<div class="scroll">
  {#if showsOptions}<Options />{/if}
  {#if redrive.running}
    <div class="toolbar" role="status">
      <span>Sent {plural(sending?.sent ?? 0, 'letter')}</span>
      <Meter value={sending?.read_offsets ?? 0} of={sending?.total_offsets ?? 0} />
      <button type="button" class="button" onclick={() => controller?.abort()}>Stop</button>
    </div>
  {:else if preview.pending && reading}
    <div class="toolbar" role="status">
      <span>Reading</span>
      <Meter value={reading.read_offsets} of={reading.total_offsets} />
    </div>
  {/if}
  {#if redrive.error}<ErrorNote what="The redrive did not finish" error={redrive.error} />{/if}
  <Load resource={preview} what="the dead letters">
    {#snippet children(report)}
      <Stats
        stats={[
          ['To send', exact(report.selected)],
          ['Skipped', exact(sum(report.skipped, row => row.letters))],
          ['Sent earlier', exact(report.already_sent)],
          ['Left out by the filters', report.filtered_out > 0 && exact(report.filtered_out)],
        ]}
      />
      {#if !report.is_complete}
        <p class="padded warn">
          The time limit of a search ended the preview, so it counts and sends only the first letters. <code>
            headwater redrive
          </code> has no limit.
        </p>
      {/if}
      {#each report.warnings as warning (warning)}<p class="padded warn">{warning}</p>{/each}
      {#if report.causes.length}
        <Table label="Causes" columns={causeColumns} rows={report.causes} key={row => `${row.source} ${row.cause}`}>
          {#snippet row(group)}
            <td class="wraps">
              {#if group.cause}<a href={changed({ cause: group.cause })}><Text text={group.cause} /></a>
              {:else}<span class="muted">not stated</span>{/if}
            </td>
            <td class="wide">
              {#if group.source}<Name kind="topic" name={group.source} />{:else}<span class="muted">–</span>{/if}
            </td>
            <td class="right">{exact(group.letters)}</td>
            {@render age(group.oldest)}
            {@render age(group.newest)}
            <td class="wide muted" title={group.message}><Text text={group.message} /></td>
          {/snippet}
        </Table>
      {:else}
        <Empty title={report.filtered_out ? 'No letter matches' : 'No letters to send'}>
          <p>
            This page reads the dead letters of Spring Kafka, Kafka Connect, Kafka Streams and share groups. A letter that was
            sent back stays in the topic, and is not sent again.
          </p>
        </Empty>
      {/if}
      {#if report.skipped.length}
        <div class="heading"><h2>Skipped</h2></div>
        <Table label="Skipped" columns={skippedColumns} rows={report.skipped} key={row => row.reason}>
          {#snippet row({ reason, message, letters, partition, offset })}
            <td class="wraps">
              <Text text={message} />
              {#if ['failed_again', 'no_source', 'unidentified', 'maybe_sent'].includes(reason)}
                <button type="button" class="link" onclick={() => (showsOptions = true)}>Show the options</button>
              {/if}
            </td>
            <td class="right">{exact(letters)}</td>
            <td class="right"><a class="link" href={recordAddress(topic.name, partition, offset)}>{partition} · {offset}</a></td>
          {/snippet}
        </Table>
      {/if}
      {#if report.edit_example}
        <div class="heading"><h2>First edited value</h2></div>
        <dl class="facts padded">
          <dt>Before</dt>
          <dd class="mono"><Text text={report.edit_example[0]} /></dd>
          <dt>After</dt>
          <dd class="mono"><Text text={report.edit_example[1]} /></dd>
        </dl>
      {/if}
      <Letters filter={parameter('filter')} />
    {/snippet}
  </Load>
</div>

{#if confirming}
  <Confirm
    title="Send {plural(confirming.report.selected, 'letter')} back"
    verb="Send"
    onconfirm={async () => send(confirming!)}
    onclose={() => (confirming = undefined)}
  >
    <ul class="stack">
      {#each confirming.report.targets.slice(0, MAX_SHOWN_TARGETS) as target (target.topic)}<Consequences {target} />{/each}
      {#if others.length}
        <li>
          The remaining {plural(
            sum(others, target => target.records),
            'record',
          )} go to {plural(others.length, 'other topic')},
          {others.filter(target => target.is_compacted !== false).length} of which may be compacted.
        </li>
      {/if}
    </ul>
    <p>Every group gets these records again, not only the one that failed. This cannot be undone.</p>
    <Field label="Records a second" hint="Leaving this page stops the redrive. The next one sends only the remaining letters.">
      <input type="number" min="1" max="1000000" placeholder="No limit" bind:value={rate} />
    </Field>
  </Confirm>
{/if}

<style>
  input.grow {
    min-width: 150px;
  }
</style>
