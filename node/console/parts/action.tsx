/** A button that asks the agent to do something. While it does, the button waits; a refusal is said beside it. */

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { may, type Right } from '../data/caller.ts'

interface ActionProps {
  readonly children: ComponentChildren
  /** What the button is about, where the same one stands in many rows. */
  readonly label?: string
  readonly look?: string
  /** What would happen, for what cannot be undone at once. The button says so after the first press, and needs another. */
  readonly warning?: string | undefined
  readonly disabled?: boolean
  /** Without it there is no button. @default submit */
  readonly needs?: Right
  /** Rejects with the reason, if the agent refuses. */
  readonly run: () => Promise<unknown>
}

export function Action({
  children,
  label,
  look = 'btn',
  warning,
  disabled,
  needs = 'submit',
  run,
}: ActionProps) {
  const [isWarned, setWarned] = useState(false)
  const [isBusy, setBusy] = useState(false)
  const [refusal, setRefusal] = useState('')
  const act = async () => {
    setWarned(!isWarned && warning !== undefined)
    if (!isWarned && warning !== undefined) return
    setBusy(true)
    setRefusal('')
    try {
      await run()
    } catch (error) {
      setRefusal((error as Error).message)
    }
    setBusy(false)
  }
  if (!may(needs)) return null
  return (
    <>
      <button
        type="button"
        class={isWarned ? `${look} warned` : look}
        aria-label={isWarned ? warning : label}
        disabled={disabled || isBusy}
        onClick={act}
        onBlur={() => setWarned(false)}
      >
        {isWarned ? warning : children}
      </button>
      {refusal !== '' && (
        <small class="failing refusal" role="alert">
          {refusal}
        </small>
      )}
    </>
  )
}
