// CodeMirror for Rust, with the reader's diagnostics. playground.css has its colours.
import { rust } from '@codemirror/lang-rust'
import { indentUnit, syntaxHighlighting } from '@codemirror/language'
import { setDiagnostics } from '@codemirror/lint'
import { EditorState } from '@codemirror/state'
import { EditorView, keymap } from '@codemirror/view'
import { classHighlighter } from '@lezer/highlight'
import { basicSetup } from 'codemirror'

const withoutByteOrderMark = text => text.replace(/^\uFEFF/, '')

export class Editor {
  #view
  #extensions

  constructor(parent, { onEdit, onSubmit }) {
    this.#extensions = [
      keymap.of([{ key: 'Mod-Enter', run: () => { onSubmit(); return true } }]),
      basicSetup,
      rust(),
      EditorView.lineWrapping,
      EditorView.clipboardInputFilter.of(withoutByteOrderMark),
      indentUnit.of('    '),
      syntaxHighlighting(classHighlighter),
      EditorView.contentAttributes.of({ 'aria-label': 'Source of the algorithm' }),
      EditorView.updateListener.of(update => update.docChanged && onEdit()),
    ]
    this.#view = new EditorView({ parent, extensions: EditorView.editable.of(false) })
  }

  get text() {
    return this.#view.state.doc.toString()
  }

  // Shows another file. That is not an edit.
  open(text) {
    this.#view.setState(EditorState.create({ doc: withoutByteOrderMark(text), extensions: this.#extensions }))
    this.#view.scrollDOM.scrollTo(0, 0)
  }

  mark(diagnostics) {
    const marks = diagnostics.map(({ severity, from, to, message, help }) => ({
      severity,
      from: this.#offset(from),
      to: Math.max(this.#offset(from), this.#offset(to)),
      message: `${message}\nhelp: ${help}`,
    }))
    this.#view.dispatch(setDiagnostics(this.#view.state, marks))
  }

  goTo(place) {
    const anchor = this.#offset(place)
    this.#view.dispatch({ selection: { anchor }, effects: EditorView.scrollIntoView(anchor, { y: 'center' }) })
    this.#view.focus()
  }

  // The reader counts characters, and CodeMirror UTF-16 units.
  #offset({ line, column }) {
    const { doc } = this.#view.state
    const { from, text } = doc.line(Math.min(line, doc.lines))
    return from + [...text].slice(0, column - 1).join('').length
  }
}
