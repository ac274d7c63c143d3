<script lang="ts" module>
  export interface MenuItem {
    label: string
    run: () => unknown
    checked?: boolean
    danger?: boolean
    /** Starts a new group. */
    divided?: boolean
    /** Why the action is not allowed. It stays visible. */
    forbidden?: string
  }
</script>

<script lang="ts">
  import Check from '@lucide/svelte/icons/check'
  import Ellipsis from '@lucide/svelte/icons/ellipsis'
  import type { Snippet } from 'svelte'
  import Popover from './Popover.svelte'
  import Text from './Text.svelte'

  let {
    label,
    items,
    children: caption,
    class: classes,
  }: { label: string; items: MenuItem[]; children?: Snippet; class?: string } = $props()

  function move(event: KeyboardEvent & { currentTarget: HTMLElement }) {
    const buttons = [...event.currentTarget.parentElement!.querySelectorAll('button')]
    const at = buttons.indexOf(event.currentTarget as HTMLButtonElement)
    const next = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[event.key]
    if (next === undefined) return
    event.preventDefault()
    buttons.at(next % buttons.length)?.focus()
  }
</script>

<Popover {label} role="menu" icon={!caption} class={classes ?? (caption ? 'button' : 'button icon')}>
  {#snippet trigger()}{#if caption}{@render caption()}{:else}<Ellipsis />{/if}{/snippet}
  {#snippet children(close)}
    {#each items as item, index (index)}
      {#if item.divided}<hr />{/if}
      <button
        type="button"
        class={['item', { bad: item.danger }]}
        role={item.checked === undefined ? 'menuitem' : 'menuitemradio'}
        aria-checked={item.checked}
        aria-disabled={!!item.forbidden}
        onkeydown={move}
        onclick={() => {
          if (item.forbidden) return
          close()
          item.run()
        }}
      >
        <span class="grow clip"><Text text={item.label} /></span>
        {#if item.checked}<Check />{/if}
      </button>
      {#if item.forbidden && item.forbidden !== items[index + 1]?.forbidden}<p class="note">
          <Text text={item.forbidden} />
        </p>{/if}
    {/each}
  {/snippet}
</Popover>

<style>
  /* A menu can be in a cell that is aligned to the right. */
  button,
  p {
    text-align: left;
  }
  p {
    padding: 0 8px 4px;
    white-space: normal;
  }
</style>
