// CodeMirror is larger than the rest of the console, so `Editor.svelte` imports this module only when an editor opens.
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { json } from '@codemirror/lang-json'
import { bracketMatching, HighlightStyle, indentOnInput, syntaxHighlighting } from '@codemirror/language'
import { setDiagnostics } from '@codemirror/lint'
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view'
import { tags } from '@lezer/highlight'
import { sqlLanguage, type SqlSupport } from './sqlLanguage'

const colours = HighlightStyle.define([
  { tag: tags.string, color: 'var(--string)' },
  { tag: [tags.number, tags.bool], color: 'var(--number)' },
  { tag: [tags.propertyName, tags.null, tags.comment], color: 'var(--muted)' },
  { tag: tags.keyword, color: 'var(--accent)' },
])

const theme = EditorView.theme({
  '&': { height: '100%' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: '12px/20px var(--mono)', fontVariantLigatures: 'none' },
  '.cm-content': { caretColor: 'var(--text)' },
  '.cm-gutters': { border: 'none', background: 'var(--panel)', color: 'var(--muted)' },
  '&.cm-focused .cm-matchingBracket, &.cm-focused .cm-nonmatchingBracket': { background: 'var(--selected)' },
  '.cm-tooltip': { border: '1px solid var(--line)', background: 'var(--bg)' },
  '.cm-lintRange-error': { background: 'none', textDecoration: 'underline wavy var(--bad)' },
})

export function createEditor(
  parent: HTMLElement,
  label: string,
  isJson: boolean,
  onchange: (text: string) => void,
  sql?: SqlSupport,
) {
  const view = new EditorView({
    parent,
    extensions: [
      theme,
      history(),
      lineNumbers(),
      highlightSpecialChars(),
      keymap.of([...defaultKeymap.filter(binding => binding.key !== 'Escape'), ...historyKeymap]),
      isJson ? [json(), syntaxHighlighting(colours), indentOnInput(), bracketMatching()] : [],
      sql ? [sqlLanguage(sql), syntaxHighlighting(colours), bracketMatching()] : [],
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
      EditorView.updateListener.of(update => {
        if (update.transactions.some(change => change.docChanged && !change.isUserEvent('load')))
          onchange(update.state.doc.toString())
      }),
    ],
  })
  return {
    setText(text: string) {
      if (text === view.state.doc.toString()) return
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text }, userEvent: 'load' })
    },
    insert(text: string) {
      view.dispatch(view.state.replaceSelection(text))
      view.focus()
    },
    /** Underlines a line, counted from 1. */
    markLine(number: number | undefined, message: string) {
      const line = number && number <= view.state.doc.lines ? view.state.doc.line(number) : undefined
      const from = line ? line.from + line.text.search(/\S|$/) : 0
      view.dispatch(setDiagnostics(view.state, line ? [{ from, to: line.to, severity: 'error', message }] : []))
    },
    destroy: () => view.destroy(),
  }
}
