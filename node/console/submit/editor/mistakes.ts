/** Shows each mistake below its line, and underlines what is wrong. */
import { type EditorState, StateEffect, StateField, type Text } from '@codemirror/state'
import { Decoration, type DecorationSet, EditorView, WidgetType } from '@codemirror/view'

export interface Mistake {
  /** Begins with 1, as does the column. */
  readonly line: number
  readonly column: number
  readonly message: string
  /** The field that was probably meant. */
  readonly suggestion?: string | undefined
}

const told = StateEffect.define<readonly Mistake[]>()

/** What was said stays at its line while the text around it changes, until the agent has read the text again. */
export const mistakes = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(shown, transaction) {
    const news = transaction.effects.find((effect) => effect.is(told))
    if (news === undefined) return shown.map(transaction.changes)
    return decorate(transaction.state, news.value)
  },
  provide: (field) => EditorView.decorations.from(field),
})

export function showMistakes(view: EditorView, found: readonly Mistake[]): void {
  const there = found.filter(({ line }) => line <= view.state.doc.lines)
  view.dispatch({ effects: told.of(there) })
}

function decorate({ doc }: EditorState, found: readonly Mistake[]): DecorationSet {
  const ranges = found.flatMap((mistake) => {
    const { from, to } = doc.line(mistake.line)
    const below = Decoration.widget({ widget: new Message(mistake), block: true, side: 1 })
    const word = rangeOf(doc, mistake)
    const underline =
      word.from < word.to
        ? [Decoration.mark({ class: 'wrong-word' }).range(word.from, word.to)]
        : []
    return [Decoration.line({ class: 'wrong' }).range(from), ...underline, below.range(to)]
  })
  return Decoration.set(ranges, true)
}

/** From the column to the end of the word. */
function rangeOf(doc: Text, { line, column }: Mistake): { from: number; to: number } {
  const { from, to, text } = doc.line(line)
  const start = Math.min(from + column - 1, to)
  const [word] = /^[^\s:,{}[\]]*/.exec(text.slice(column - 1)) ?? ['']
  return { from: start, to: Math.min(to, start + Math.max(1, word.length)) }
}

/** What the agent says, and a button where it has a better word. */
class Message extends WidgetType {
  readonly #mistake: Mistake

  constructor(mistake: Mistake) {
    super()
    this.#mistake = mistake
  }

  override eq(other: Message): boolean {
    const [one, another] = [this.#mistake, other.#mistake]
    return one.message === another.message && one.line === another.line
  }

  toDOM(view: EditorView): HTMLElement {
    const element = document.createElement('div')
    element.className = 'mistake'
    element.textContent = this.#mistake.message
    const better = this.#mistake.suggestion
    if (better === undefined) return element
    const button = document.createElement('button')
    button.type = 'button'
    button.className = 'btn small'
    button.textContent = `Change to ${better}`
    button.onclick = () => {
      view.dispatch({ changes: { ...rangeOf(view.state.doc, this.#mistake), insert: better } })
      view.focus()
    }
    element.append(button)
    return element
  }

  override ignoreEvent(): boolean {
    return true
  }
}
