/** What submitting would do, before it is done: which fields change, which instances move, and what would wait. */

import type { ComponentChildren } from 'preact'
import type { Plan } from '../../api/plan.ts'
import type { Change } from '../../base/differences.ts'
import {
  describePreempted,
  pauseEnds,
  reasonsToWait,
  retrySentence,
  summaryOf,
} from '../../client/plan-words.ts'
import { counted } from '../../client/units.ts'
import { runTimes } from '../data/run-times.ts'
import { StateShape } from '../parts/state.tsx'
import { Places } from './places.tsx'

const changesMax = 40
const valueMax = 200

export function PlanView({ plan }: { plan: Plan }) {
  const { effect, changes, notes, nextTimes, allocations, endsPause, takenBack, timezone } = plan
  const placed = plan.slots.filter(({ to, waitsFor }) => to !== undefined && !waitsFor)
  return (
    <ul class="plan">
      <Point title={titleOf(plan)}>
        {changes.length > 0 && <Changes changes={changes} />}
        {effect === 'change' && changes.length === 0 && !takenBack && <p>{retrySentence}</p>}
      </Point>
      <Point title={summaryOf(plan)}>
        {notes.map((note) => (
          <p key={note}>{note}</p>
        ))}
        {endsPause && <p>{pauseEnds(plan)}</p>}
        {nextTimes && <p>Runs {runTimes(nextTimes, { timezone })}.</p>}
      </Point>
      {effect !== 'none' && placed.length > 0 && (
        <Point title={`${counted(placed.length, 'instance')} can be placed`} state="healthy">
          <Places slots={placed} />
        </Point>
      )}
      <Victims plan={plan} />
      {allocations.waiting > 0 && (
        <Point
          title={`${counted(allocations.waiting, 'instance')} would be pending`}
          state="waiting"
        >
          {reasonsToWait(plan).map((reason) => (
            <p key={reason}>{reason}</p>
          ))}
        </Point>
      )}
    </ul>
  )
}

function Victims({ plan }: { plan: Plan }) {
  const all = plan.slots.flatMap(({ to, preempts = [] }) =>
    preempts.map((each) => ({ ...each, to })),
  )
  if (all.length === 0) return null
  return (
    <Point title={`${counted(all.length, 'other instance')} would be preempted`} state="waiting">
      {all.slice(0, changesMax).map((each, i) => (
        <p key={i}>
          On {each.to}: {describePreempted(each)}
        </p>
      ))}
    </Point>
  )
}

interface PointProps {
  readonly title: string
  readonly state?: 'healthy' | 'waiting'
  readonly children: ComponentChildren
}

function Point({ title, state, children }: PointProps) {
  return (
    <li>
      <h3>
        {state && <StateShape state={state} />} {title}
      </h3>
      {children}
    </li>
  )
}

function titleOf({ effect, job, changes, takenBack }: Plan): string {
  if (effect === 'create') return `Create ${job}`
  if (effect === 'none' || (takenBack && changes.length === 0)) return `${job} is unchanged`
  if (changes.length === 0) return 'No changed fields'
  return counted(changes.length, 'changed field')
}

export function Changes({ changes }: { changes: readonly Change[] }) {
  return (
    <dl class="diff">
      {changes.slice(0, changesMax).map(({ path, from, to }) => (
        <div key={path}>
          <dt>{path}</dt>
          <dd>
            {from !== undefined && <del>{written(from)}</del>}{' '}
            {to !== undefined && <ins>{written(to)}</ins>}
          </dd>
        </div>
      ))}
      {changes.length > changesMax && <p>and {changes.length - changesMax} more</p>}
    </dl>
  )
}

function written(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return text.length > valueMax ? `${text.slice(0, valueMax)}…` : text
}
