/** What submitting would do, before it is done: which fields change, which instances move, and what would wait. */
import type { ComponentChildren } from 'preact'
import type { Plan } from '../../api/plan.ts'
import type { Change } from '../../base/differences.ts'
import { counted } from '../data/amounts.ts'
import { runTimes } from '../data/run-times.ts'
import { StateShape } from '../parts/state.tsx'
import { Places } from './places.tsx'

const changesMax = 40
const valueMax = 200
const reasonsMax = 5

export function PlanView({ plan }: { plan: Plan }) {
  const {
    effect,
    changes,
    notes,
    nextTimes,
    allocations,
    endsPause,
    version,
    takenBack,
    timezone,
  } = plan
  const placed = plan.slots.filter(({ to, waitsFor }) => to !== undefined && !waitsFor)
  return (
    <ul class="plan">
      <Point title={titleOf(plan)}>
        {changes.length > 0 && <Changes changes={changes} />}
        {effect === 'change' && changes.length === 0 && !takenBack && (
          <p>It is tried again, because it has failed.</p>
        )}
      </Point>
      <Point title={summaryOf(plan)}>
        {notes.map((note) => (
          <p key={note}>{note}</p>
        ))}
        {endsPause && <p>The roll-out of version {version} was paused. That of this one is not.</p>}
        {nextTimes && <p>It runs {runTimes(nextTimes, { timezone })}.</p>}
      </Point>
      {effect !== 'none' && placed.length > 0 && (
        <Point
          title={`${counted(placed.length, 'instance')} ${has(placed.length)} a place`}
          state="healthy"
        >
          <Places slots={placed} />
        </Point>
      )}
      <Victims plan={plan} />
      {allocations.waiting > 0 && (
        <Point title={`${counted(allocations.waiting, 'instance')} would wait`} state="waiting">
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
    <Point title={`${counted(all.length, 'other instance')} would have to go`} state="waiting">
      {all.slice(0, changesMax).map(({ job, slot, because, to }, i) => (
        <p key={i}>
          {job === undefined ? 'An instance in another folder' : `Instance ${slot} of ${job}`} on{' '}
          {to} {because === 'borrowed' ? 'has borrowed its room' : 'has a lower priority'}.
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
  if (effect === 'create') return `${job} is new`
  if (effect === 'none' || (takenBack && changes.length === 0)) return `${job} stays as it is`
  if (changes.length === 0) return 'No field changes'
  return changes.length === 1 ? 'One field changes' : `${changes.length} fields change`
}

function has(count: number): string {
  return count === 1 ? 'has' : 'have'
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

/** `2 instances are replaced, 1 starts.` */
function summaryOf({ allocations, type }: Plan): string {
  const { added, removed, replaced, changed, kept } = allocations
  const parts = [
    [replaced, 'is replaced', 'are replaced'],
    [added, 'is added', 'are added'],
    [removed, 'stops', 'stop'],
    [changed, 'takes the change without a restart', 'take the change without a restart'],
    [kept, 'stays', 'stay'],
  ] as const
  const said = parts.filter(([count]) => count > 0)
  if (said.length === 0)
    return type === 'batch' ? 'Nothing runs at once' : 'No instance runs, and none starts'
  return said
    .map(([count, one, several], i) => {
      const noun = i > 0 ? String(count) : counted(count, 'instance')
      return `${noun} ${count === 1 ? one : several}`
    })
    .join(', ')
}

/** Each reason once, with how many it concerns. */
function reasonsToWait({ slots }: Plan): string[] {
  const counts = new Map<string, number>()
  for (const { waitsFor } of slots)
    if (waitsFor !== undefined) counts.set(waitsFor, (counts.get(waitsFor) ?? 0) + 1)
  const several = counts.size > 1
  return [...counts]
    .sort(([, a], [, b]) => b - a)
    .slice(0, reasonsMax)
    .map(([reason, count]) => (several ? `${count}: ${reason}` : reason))
}
