/** One field that finds everything: open with Ctrl K, choose with the arrow keys, go there with Enter. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { goTo } from '../data/address.ts'
import { jobs, nodes } from '../data/cluster.ts'
import { StateShape } from '../parts/state.tsx'
import { useFound } from './found.ts'
import './search.css'
import type { Thing } from './things.ts'

interface SearchProps {
  readonly pages: readonly Thing[]
  readonly onClose: () => void
}

export function Search({ pages, onClose }: SearchProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [text, setText] = useState('')
  const [at, setAt] = useState(0)
  const [refusal, setRefusal] = useState('')
  /** The name of a grave action that was chosen once. */
  const [chosen, setChosen] = useState('')
  const found = useFound(text, pages)
  useEffect(() => dialog.current!.showModal(), [])
  useEffect(() => {
    document.getElementById(`found-${at}`)?.scrollIntoView({ block: 'nearest' })
  }, [at])
  const choose = async ({ act, link, name, isGrave }: Thing) => {
    if (isGrave && chosen !== name) return setChosen(name)
    try {
      await act?.()
      if (act) for (const each of [jobs, nodes]) each.refresh()
      dialog.current!.close()
      goTo(link)
    } catch (error) {
      setRefusal((error as Error).message)
    }
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step !== undefined) setAt((at + step + found.length) % Math.max(1, found.length))
    else if (event.key === 'Enter' && found[at] !== undefined) void choose(found[at])
    else return
    event.preventDefault()
  }
  const onInput = (typed: string) => {
    setText(typed)
    setAt(0)
    setRefusal('')
    setChosen('')
  }
  return (
    <dialog ref={dialog} class="search" aria-label="Search" onClose={onClose} closedby="any">
      <input
        type="text"
        role="combobox"
        aria-label="Find jobs, nodes, instances, services, secrets, pages and actions"
        aria-expanded="true"
        aria-controls="found"
        aria-activedescendant={found.length > 0 ? `found-${at}` : undefined}
        placeholder="Search, or “drain n1”"
        autocomplete="off"
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      {refusal !== '' && (
        <p class="failing" role="alert">
          {refusal}
        </p>
      )}
      <Found {...{ found, at, choose, chosen }} />
      {found.length === 0 && <p class="quiet">No results.</p>}
    </dialog>
  )
}

interface FoundProps {
  readonly found: readonly Thing[]
  readonly at: number
  readonly choose: (thing: Thing) => void
  readonly chosen: string
}

function Found({ found, at, choose, chosen }: FoundProps) {
  return (
    <div id="found" role="listbox" aria-label="Results">
      {found.map((thing, i) => {
        const { kind, name, note, state } = thing
        return (
          // The arrow keys choose among these, and the field keeps the focus.
          // biome-ignore lint/a11y/useKeyWithClickEvents: the field listens to the keys
          <div
            key={`${kind} ${name} ${i}`}
            id={`found-${i}`}
            role="option"
            tabIndex={-1}
            aria-selected={i === at}
            onClick={() => choose(thing)}
          >
            {state ? <StateShape state={state} /> : <span />}
            <b>{name}</b>
            {name === chosen ? (
              <span class="failing about" role="alert">
                Select again to confirm
              </span>
            ) : (
              <span class="quiet about">{note}</span>
            )}
            <span class="quiet small">{kind}</span>
          </div>
        )
      })}
    </div>
  )
}
