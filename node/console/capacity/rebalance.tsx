/** Shows the plan of a rebalance and how far one is. It begins and cancels one, and turns the automatic one on. */

import { useState } from 'preact/hooks'
import {
  aimWords,
  automaticSentence,
  partialSentence,
  planSentence,
  stayingSentence,
} from '../../client/rebalance-words.ts'
import type { Plan, Rebalance, RebalanceStatus } from '../../features/rebalance/shapes.ts'
import { linkTo } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Select } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'

const path = '/v1/rebalance'
const status = live(() => ask<RebalanceStatus>(path), {
  on: ['rebalance-changed', 'allocation-changed'],
  everyMs: 5000,
})
const needs = 'operate everywhere'

/** The sentence counts all moves, and so many of them get a row. */
const rowsMax = 50

const reaches = [
  ['Only moves without downtime', {}],
  ['Include stop-first jobs', { stopFirst: true }],
  ['Include stateful jobs', { stopFirst: true, moveVolumes: true }],
] as const

export function RebalanceSection() {
  const { rebalance = null, automatic = null } = useLive(status) ?? {}
  const isOn = rebalance?.state === 'running' || rebalance?.state === 'cancelling'
  const cancel = () => status.write('DELETE', path)
  const automate = () => status.write(automatic ? 'DELETE' : 'PUT', `${path}/automatic`)
  const toggle = (
    <Action needs={needs} run={automate}>
      {automatic ? 'Disable auto-rebalance' : 'Enable auto-rebalance'}
    </Action>
  )
  return (
    <Section title="Rebalance" note={automaticSentence(automatic)} more={toggle}>
      {rebalance && <Progress rebalance={rebalance} />}
      {rebalance?.state === 'running' && (
        <Action needs={needs} run={cancel}>
          Cancel
        </Action>
      )}
      {!isOn && <Planner />}
    </Section>
  )
}

function Progress({ rebalance: { summary, moves, state } }: { rebalance: Rebalance }) {
  const shown = state === 'cancelled' ? ['failed'] : ['moving', 'failed', 'waiting', 'skipped']
  const rows = shown.flatMap((wanted) => moves.filter((move) => move.state === wanted))
  return (
    <>
      <p role="status">{`T${summary.slice(1)}.`}</p>
      <Moves
        moves={rows.map((move) => {
          return { ...move, note: move.reason ? `${move.state}: ${move.reason}` : move.state }
        })}
      />
    </>
  )
}

function Planner() {
  const [reach, setReach] = useState(0)
  const [plan, setPlan] = useState<Plan>()
  const options = reaches[reach]![1]
  const look = async () =>
    setPlan(await ask<Plan>(`${path}/plan`, { method: 'POST', body: options }))
  const begin = async () => {
    const moves = plan!.moves.map(({ allocation, toId: to, aim }) => ({ allocation, to, aim }))
    await status.write('POST', path, { ...options, moves })
    setPlan(undefined)
  }
  return (
    <>
      <p class="rebalance-choice">
        <Select
          label="Jobs to move"
          value={String(reach)}
          options={reaches.map(([text], i) => [String(i), text])}
          onChange={(value) => {
            setReach(Number(value))
            setPlan(undefined)
          }}
        />
        <Action needs="read everywhere" run={look}>
          Show plan
        </Action>
        {plan && plan.moves.length > 0 && (
          <Action needs={needs} look="btn main" run={begin}>
            Apply plan
          </Action>
        )}
      </p>
      {plan && <PlanView plan={plan} />}
    </>
  )
}

function PlanView({ plan }: { plan: Plan }) {
  return (
    <>
      <p role="status">
        {planSentence(plan)} {plan.isPartial && partialSentence}
      </p>
      <Moves moves={plan.moves.map((move) => ({ ...move, note: `for ${aimWords[move.aim]}` }))} />
      {plan.staying.map((staying) => (
        <p class="note" key={staying.reason}>
          {stayingSentence(staying)}
        </p>
      ))}
    </>
  )
}

function Moves({ moves }: { moves: readonly (Plan['moves'][number] & { note: string })[] }) {
  if (moves.length === 0) return null
  return (
    <Rows>
      {moves.slice(0, rowsMax).map(({ allocation, job, slot, from, to, note }) => (
        <tr key={allocation}>
          <td>
            <a href={linkTo('jobs', job)}>{job}</a> {slot}
          </td>
          <td>
            from <a href={linkTo('nodes', from)}>{from}</a>
          </td>
          <td>
            to <a href={linkTo('nodes', to)}>{to}</a>
          </td>
          <td class="wide quiet">{note}</td>
        </tr>
      ))}
    </Rows>
  )
}
