/**
 * The lines of a log, of which only those in view are drawn. Whoever scrolls up pauses the log, and lets it go on by
 * scrolling back to its end.
 */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Button } from '../parts/controls.tsx'
import { type KeptLine, splitAt } from './kept-lines.ts'

const rowHeight = 20
const margin = 20

interface LineListProps {
  readonly lines: readonly KeptLine[]
  readonly sought: string
  readonly isPaused: boolean
  readonly pause: (isPaused: boolean) => void
  /** Says from which instance a line is. Left out if there is only one. */
  readonly nameOf: ((line: KeptLine) => string) | undefined
}

export function LineList({ lines, sought, isPaused, pause, nameOf }: LineListProps) {
  const box = useRef<HTMLDivElement>(null)
  const [top, setTop] = useState(0)
  const [opened, setOpened] = useState<number | undefined>(undefined)
  const wasAtEnd = useRef(true)
  const shown = useRef<readonly KeptLine[]>([])
  const height = box.current?.clientHeight ?? 400
  useLayoutEffect(() => {
    const element = box.current!
    // Old lines go when new ones come. What somebody reads stays where it is.
    const gone = shown.current.findIndex(({ number }) => number >= (lines[0]?.number ?? 0))
    shown.current = lines
    if (!isPaused) element.scrollTop = element.scrollHeight
    else if (gone > 0) element.scrollTop -= gone * rowHeight
  }, [lines, isPaused])
  const look = () => {
    // A browser tells of a scroll in its next frame, when the list may be gone.
    if (box.current === null) return
    const { scrollTop, scrollHeight, clientHeight } = box.current
    const isAtEnd = scrollHeight - scrollTop - clientHeight < rowHeight
    // Whoever pauses the log at its end has not scrolled.
    if (isAtEnd !== wasAtEnd.current) pause(!isAtEnd)
    wasAtEnd.current = isAtEnd
    setTop(scrollTop)
  }
  const from = Math.max(0, Math.floor(top / rowHeight) - margin)
  const to = Math.min(lines.length, Math.ceil((top + height) / rowHeight) + margin)
  const chosen = lines.find(({ number }) => number === opened)
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: Whoever has no mouse scrolls with the arrow keys. */}
      <div class="lines" ref={box} onScroll={look} tabIndex={0} role="log" aria-live="off">
        <ol style={{ height: `${lines.length * rowHeight}px` }}>
          {lines.slice(from, to).map((line, i) => (
            <LogLine
              key={line.number}
              {...{ line, sought, nameOf }}
              at={from + i}
              open={() => setOpened(line.number === opened ? undefined : line.number)}
            />
          ))}
        </ol>
      </div>
      {chosen && <WholeLine line={chosen} close={() => setOpened(undefined)} />}
    </>
  )
}

interface LogLineProps extends Pick<LineListProps, 'sought' | 'nameOf'> {
  readonly line: KeptLine
  readonly at: number
  readonly open: () => void
}

function LogLine({ line, sought, nameOf, at, open }: LogLineProps) {
  const { text, stream, cut } = line
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: The text can be selected, and scrolled to, without a click.
    <li class={stream} style={{ top: `${at * rowHeight}px` }} onClick={open}>
      <time>{timeOf(line)}</time>
      {nameOf && <span class="of">{nameOf(line)}</span>}
      <span class="text">
        {splitAt(text, sought).map((part, i) => (i % 2 === 1 ? <mark key={i}>{part}</mark> : part))}
        {cut > 0 && <span class="quiet"> … and {cut.toLocaleString('en')} more characters</span>}
      </span>
    </li>
  )
}

function WholeLine({ line, close }: { line: KeptLine; close: () => void }) {
  return (
    <div class="whole-line">
      <pre>{line.text}</pre>
      <Button class="btn small" onClick={close}>
        Close
      </Button>
    </div>
  )
}

const clock = new Intl.DateTimeFormat('en-GB', {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  fractionalSecondDigits: 3,
})

function timeOf({ at }: KeptLine): string {
  return at === null ? '' : clock.format(at)
}
