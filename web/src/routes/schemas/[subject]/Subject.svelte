<script lang="ts">
  import { goto } from '$app/navigation'
  import { base } from '$app/paths'
  import { parameter, setParameters, subjectAddress } from '$lib/address'
  import { registry, SCHEMA_TYPES } from '$lib/api/registry'
  import { Resource } from '$lib/api/resource.svelte'
  import { api } from '$lib/api/routes'
  import { useFrame } from '$lib/frame/context'
  import FieldTable from '$lib/schemas/FieldTable.svelte'
  import { plural } from '$lib/text/numbers'
  import ActionButton from '$lib/ui/ActionButton.svelte'
  import Choice from '$lib/ui/Choice.svelte'
  import Confirm from '$lib/ui/Confirm.svelte'
  import Diff from '$lib/ui/Diff.svelte'
  import Empty from '$lib/ui/Empty.svelte'
  import Load from '$lib/ui/Load.svelte'
  import Menu from '$lib/ui/Menu.svelte'
  import Name from '$lib/ui/Name.svelte'
  import PageHead from '$lib/ui/PageHead.svelte'
  import Source from '$lib/ui/Source.svelte'
  import { copy, showToast } from '$lib/ui/toasts.svelte'
  import Register from '../Register.svelte'
  import { levelName, sourceOf, topicOf } from '../subjects'
  import Compatibility from './Compatibility.svelte'

  let { name }: { name: string } = $props()

  const frame = useFrame()
  const subject = $derived(registry.subject(name))
  const versions = new Resource(signal => subject.versions(signal))
  const config = new Resource(signal => subject.compatibility(signal))
  const names = new Resource(api.names)

  const numbers = $derived(versions.data?.toReversed() ?? [])
  const number = $derived(Number(parameter('version')) || numbers[0])
  const view = $derived(parameter('view'))
  const baseNumber = $derived(Number(parameter('base')) || numbers.find(other => other < number))
  const version = new Resource(signal => (number ? subject.version(number, signal) : undefined), { keep: true })
  const earlier = new Resource(signal => (view === 'changes' && baseNumber ? subject.version(baseNumber, signal) : undefined))
  const outline = new Resource(signal => version.data && api.outline(version.data.subject, version.data.id, signal), {
    keep: true,
  })
  const missing = $derived(versions.error?.detail.kind === 'not_found')

  let open = $state<'compatibility' | 'version' | 'subject'>()
  const close = () => (open = undefined)

  async function remove(wholeSubject: boolean) {
    await (wholeSubject ? subject.delete() : subject.deleteVersion(number))
    showToast(wholeSubject ? `Deleted ${name}` : `Deleted version ${number}`)
    close()
    await frame.subjects.refresh()
    await goto(wholeSubject || numbers.length === 1 ? `${base}/schemas` : subjectAddress(name))
    await versions.refresh()
  }
</script>

<PageHead
  title={name}
  parent={['Schemas', `${base}/schemas`]}
  facts={version.data && [
    SCHEMA_TYPES[version.data.schemaType ?? 'AVRO'],
    plural(numbers.length, 'version'),
    config.data && `compatibility: ${levelName(config.data.compatibilityLevel)}`,
  ]}
>
  {#if version.data}
    <ActionButton
      primary
      label="New version"
      forbidden={frame.forbidden()}
      onclick={() => setParameters({ register: true, version: null }, true)}
    />
    <Menu
      label="More actions"
      items={[
        { label: 'Copy the source', run: () => copy(sourceOf(version.data!), 'the schema') },
        { label: 'Change compatibility…', forbidden: frame.forbidden(), run: () => (open = 'compatibility') },
        {
          label: `Delete version ${number}…`,
          danger: true,
          divided: true,
          forbidden: frame.forbidden(),
          run: () => (open = 'version'),
        },
        { label: 'Delete the subject…', danger: true, forbidden: frame.forbidden(), run: () => (open = 'subject') },
      ]}
    />
  {/if}
</PageHead>

{#if missing}
  <Empty title="There is no subject {name}"><a class="button" href="{base}/schemas">Show all schemas</a></Empty>
{:else}
  <div class="toolbar">
    <select
      aria-label="Version"
      value={number}
      onchange={event => setParameters({ version: event.currentTarget.value, base: null })}
    >
      {#each numbers as other, index (other)}<option value={other}>Version {other}{index ? '' : ' (latest)'}</option>{/each}
    </select>
    <Choice
      label="View"
      options={[
        ['', 'Fields'],
        ['source', 'Source'],
        ['changes', 'Changes'],
      ]}
      value={view}
      onchange={view => setParameters({ view })}
    />
    {#if view === 'changes' && baseNumber}
      <select
        aria-label="Compared with"
        value={baseNumber}
        onchange={event => setParameters({ base: event.currentTarget.value })}
      >
        {#each numbers.filter(other => other !== number) as other (other)}<option value={other}>
            from version {other}
          </option>{/each}
      </select>
    {/if}
    <span class="grow"></span>
    {#each version.data?.references ?? [] as reference (reference.name)}<span class="muted">
        References <span class="link"><Name kind="subject" name={reference.subject} /></span> ·
      </span>{/each}
    <span class="muted">
      {#if names.data?.topics.includes(topicOf(name))}Topic <span class="link"><Name kind="topic" name={topicOf(name)} /></span> ·{/if}
      {#if version.data}Schema id {version.data.id}{/if}
    </span>
  </div>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (it has no controls, and the keyboard must be able to scroll it) -->
  <div class="scroll" tabindex="0" role="region" aria-label="Schema">
    <Load resource={versions} what="the versions">
      <Load resource={version} what="the schema">
        {#snippet children(current)}
          {#if view === 'source'}
            <div class="padded"><Source text={sourceOf(current)} /></div>
          {:else if view !== 'changes'}
            <Load resource={outline} what="the fields">
              {#snippet children({ fields })}<FieldTable label="Fields" {fields} />{/snippet}
            </Load>
          {:else if baseNumber}
            <Load resource={earlier} what="the other version">
              {#snippet children(before)}<div class="padded">
                  <Diff before={sourceOf(before)} after={sourceOf(current)} context={6} />
                </div>{/snippet}
            </Load>
          {:else}
            <Empty title="This is the first version" />
          {/if}
        {/snippet}
      </Load>
    </Load>
  </div>
{/if}

{#if parameter('register') && version.data && !version.pending}
  <Register
    subject={name}
    latest={version.data}
    onregistered={() => versions.refresh()}
    onclose={() => setParameters({ register: null })}
  />
{/if}
{#if open === 'compatibility'}
  <Compatibility
    {name}
    current={config.data?.compatibilityLevel ?? 'BACKWARD'}
    onclose={() => {
      close()
      config.refresh()
    }}
  />
{:else if open}
  {const whole = $derived(open === 'subject')}
  <Confirm
    title={whole ? `Delete ${name}?` : `Delete version ${number} of ${name}?`}
    verb="Delete"
    {name}
    onconfirm={() => remove(whole)}
    onclose={close}
  >
    <p>
      This removes <b>{whole ? numbers.length : 1} of {plural(numbers.length, 'version')}</b> from the subject. It is a soft delete:
      existing records can still be decoded by their schema id.
    </p>
  </Confirm>
{/if}
