/** The change of somebody else, which a submission would undo. Only whoever has seen it can replace it. */
import { useEffect, useRef } from 'preact/hooks'
import { fromNow } from '../data/amounts.ts'
import { second } from '../data/link.ts'
import { Action } from '../parts/action.tsx'
import { Button } from '../parts/controls.tsx'
import type { OthersChange } from './others-change.ts'
import { Changes } from './plan.tsx'

interface OvertakenProps {
  readonly job: string
  /** Undefined until somebody asks for it. */
  readonly theirs: OthersChange | undefined
  readonly submit: () => Promise<void>
  readonly startOver: () => void
}

export function Overtaken({ job, theirs, submit, startOver }: OvertakenProps) {
  const place = useRef<HTMLDivElement>(null)
  useEffect(() => {
    if (theirs !== undefined) place.current?.scrollIntoView({ block: 'nearest' })
  }, [theirs])
  return (
    <div class="theirs" ref={place}>
      <p class="waiting">{job} was changed while you were editing.</p>
      {theirs && (
        <>
          <p>
            {fromNow(theirs.at, second.value)}, via {theirs.node}:
          </p>
          {theirs.changes === undefined ? (
            <p class="quiet">The version that you edited is no longer stored.</p>
          ) : (
            <Changes changes={theirs.changes} />
          )}
          <span class="buttons">
            <Button onClick={startOver}>Discard draft</Button>
            <Action run={submit}>Overwrite</Action>
          </span>
        </>
      )}
    </div>
  )
}
