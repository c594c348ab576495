/** The log of a job, live: all of its instances in the order of time, or one of them. */

import { useEffect, useMemo, useState } from 'preact/hooks'
import { whole } from '../../client/units.ts'
import { address } from '../data/address.ts'
import type { KeptLine } from './kept-lines.ts'
import { LineList } from './line-list.tsx'
import './log.css'
import { type Progress, readLog } from './reading.ts'
import { LogTools } from './tools.tsx'

/** With a thousand instances, the last lines of all are still some thousands. */
const [tailMax, tailsMax] = [500, 5000]

interface LogViewProps {
  readonly job: string
  readonly count: number
  /** The instance that is chosen on the page. */
  readonly instance: { readonly name: string; readonly allocation: string | undefined } | undefined
  readonly isSystem: boolean
  /** The instance that has failed, which may not be there any more. */
  readonly failed: string | undefined
}

export function LogView({ job, count, instance, isSystem, failed }: LogViewProps) {
  const [since, setSince] = useState('')
  const [sought, setSought] = useState('')
  const only = address.value.query.get('only')
  const isOne = only === 'one'
  // A slot is followed from one instance to the next, so that the last words of the old one stay in view.
  const slot = isOne && !isSystem ? instance?.name : undefined
  const one = isOne && isSystem ? instance?.allocation : undefined
  const allocation = only === 'failed' ? failed : one
  const isAlone = slot !== undefined || allocation !== undefined
  const reading = useMemo(() => {
    const tail = Math.max(5, Math.min(tailMax, Math.floor(tailsMax / Math.max(1, count))))
    return readLog({ job, slot, allocation, since, tail: isAlone ? tailMax : tail })
  }, [job, slot, allocation, since])
  useEffect(() => () => reading.stop(), [reading])
  const all = reading.lines.value
  const lines = useMemo(() => linesWith(all, sought), [all, sought])
  const isPaused = reading.isPaused.value
  const pause = (value: boolean) => {
    reading.isPaused.value = value
  }
  const nameOf = (line: KeptLine) => (isSystem ? line.node : String(line.slot))
  const found = sought === '' ? '' : `${whole(lines.length)} of ${whole(all.length)} lines. `
  return (
    <>
      <LogTools
        hasFailed={failed !== undefined}
        only={instance && (isSystem ? instance.name : `Instance ${instance.name}`)}
        {...{ since, setSince, sought, setSought, isPaused, pause }}
        say={found + (isPaused ? 'Paused.' : words[reading.progress.value])}
      />
      {all.length === 0 ? (
        <p class="lines quiet">{reading.refusal.value || 'No output yet.'}</p>
      ) : (
        <LineList
          key={`${slot} ${allocation} ${since}`}
          {...{ lines, sought, isPaused, pause }}
          nameOf={isAlone ? undefined : nameOf}
        />
      )}
    </>
  )
}

const words: { readonly [progress in Progress]: string } = {
  reading: '',
  ended: 'End of log.',
  refused: '',
  interrupted: 'Connection lost. Reconnecting…',
}

function linesWith(lines: readonly KeptLine[], sought: string): readonly KeptLine[] {
  const wanted = sought.toLowerCase()
  return wanted === '' ? lines : lines.filter(({ text }) => text.toLowerCase().includes(wanted))
}
