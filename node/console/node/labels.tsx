/** The labels of a node, which jobs ask for in their constraints. They can be changed while the agent runs. */

import { useState } from 'preact/hooks'
import type { Node } from '../../api/nodes.ts'
import { pathOf } from '../../client/requests.ts'
import { may } from '../data/caller.ts'
import { nodes } from '../data/cluster.ts'
import { Alert, Button } from '../parts/controls.tsx'
import { Icon } from '../parts/icon.tsx'

interface Change {
  readonly label: string
  /** Null where there was none. */
  readonly before: string | null
}

export function Labels({ node: { id, labels } }: { node: Node }) {
  const [refusal, setRefusal] = useState('')
  const [last, setLast] = useState<Change>()
  const mayChange = may('operate everywhere')
  const set = async (label: string, value: string | null) => {
    try {
      await nodes.write('POST', pathOf('nodes', id, 'labels'), { [label]: value })
      setRefusal('')
      setLast({ label, before: labels[label] ?? null })
      return true
    } catch (error) {
      setRefusal((error as Error).message)
      return false
    }
  }
  return (
    <>
      <ul class="labels">
        {Object.entries(labels).map(([label, value]) => (
          <li key={label}>
            <span>
              {label}={value}
            </span>
            {mayChange && (
              <button type="button" aria-label={`Remove ${label}`} onClick={() => set(label, null)}>
                <Icon name="close" />
              </button>
            )}
          </li>
        ))}
        {mayChange && (
          <li class="new">
            <NewLabel set={set} refuse={setRefusal} />
          </li>
        )}
      </ul>
      <Alert>{refusal}</Alert>
      {last && refusal === '' && (
        <small class="quiet" role="status">
          {last.label} updated. Instances whose constraints no longer match will move.{' '}
          <Button class="plain link" onClick={() => set(last.label, last.before)}>
            Undo
          </Button>
        </small>
      )}
    </>
  )
}

interface NewLabelProps {
  /** Resolves with whether the agent has accepted it. */
  readonly set: (label: string, value: string) => Promise<boolean>
  readonly refuse: (reason: string) => void
}

function NewLabel({ set, refuse }: NewLabelProps) {
  const [text, setText] = useState('')
  const submit = async (event: Event) => {
    event.preventDefault()
    const [, label, value] = /^([^=\s]+)\s*=\s*(.*)/.exec(text.trim()) ?? []
    if (label === undefined) refuse('Use the format key=value.')
    else if (await set(label, value!)) setText('')
  }
  return (
    <form onSubmit={submit}>
      <input
        aria-label="New label"
        placeholder="disk=ssd"
        maxLength={1100}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <button type="submit" class="btn small">
        Add
      </button>
    </form>
  )
}
