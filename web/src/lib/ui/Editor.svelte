<script lang="ts">
  import type { createEditor } from './codemirror'
  import type { SqlSupport } from './sqlLanguage'

  interface Props {
    label: string
    value: string
    json?: boolean
    sql?: SqlSupport
    height?: number
    problem?: { line?: number; message: string }
  }
  let { label, value = $bindable(), sql, json = !sql, height = 240, problem }: Props = $props()

  let editor = $state.raw<ReturnType<typeof createEditor>>()

  /** Replaces the selection. */
  export const insert = (text: string) => editor?.insert(text)

  function mount(parent: HTMLElement) {
    const [isJson, support] = [json, sql]
    const onchange = (text: string) => {
      value = text
      // CodeMirror makes some edits itself, such as a paste, so the enclosing form would not learn of them.
      parent.dispatchEvent(new Event('input', { bubbles: true }))
    }
    const created = import('./codemirror').then(
      module => (editor = module.createEditor(parent, label, isJson, onchange, support)),
    )
    return () => void created.then(old => old.destroy())
  }

  $effect(() => editor?.setText(value))
  $effect(() => editor?.markLine(problem?.line, problem?.message ?? ''))
</script>

<div {@attach mount} style:height="{height}px"></div>

<style>
  div {
    overflow: hidden;
    border: 1px solid var(--edge);
    border-radius: var(--radius);
    resize: vertical;
  }
  div:focus-within {
    outline: 2px solid var(--accent);
    outline-offset: -1px;
  }
</style>
