/** Takes a node out of use and back. Each button has its opposite, so none asks whether one is sure. */

import { useState } from 'preact/hooks'
import type { Node } from '../../api/nodes.ts'
import { pathOf } from '../../client/requests.ts'
import { may } from '../data/caller.ts'
import { nodes } from '../data/cluster.ts'
import { Action } from '../parts/action.tsx'
import { Select } from '../parts/controls.tsx'

/** When what is still on the node is stopped. Without a time the node waits for as long as it takes. */
const deadlines = [
  ['', 'No deadline'],
  ['volumes', 'Move volumes too'],
  ['10m', 'Deadline: 10 min'],
  ['1h', 'Deadline: 1 h'],
  ['24h', 'Deadline: 24 h'],
] as const

export function Actions({
  node: { id, state, votes, missing, draining, cordoned },
}: {
  node: Node
}) {
  if (!may('operate everywhere')) return null
  return (
    <>
      {!draining && !cordoned && <Action run={() => change(id, 'cordon', {})}>Cordon</Action>}
      {!draining && <Drain id={id} />}
      {state === 'down' && (votes || missing) && (
        <Action
          needs="admin everywhere"
          warning="Forget? If the node is still running, singletons may run twice"
          run={() => change(id, 'forget', {})}
        >
          Forget node
        </Action>
      )}
      {(draining || cordoned) && (
        // This also ends a drain.
        <Action look="btn main" run={() => change(id, 'cordon', { cordoned: false })}>
          Uncordon
        </Action>
      )}
    </>
  )
}

function Drain({ id }: { id: string }) {
  const [deadline, setDeadline] = useState('')
  return (
    <>
      <Action run={() => change(id, 'drain', drainWith(deadline))}>Drain</Action>
      <Select label="Drain options" value={deadline} options={deadlines} onChange={setDeadline} />
    </>
  )
}

function drainWith(choice: string): unknown {
  if (choice === 'volumes') return { moveVolumes: true }
  return choice === '' ? {} : { deadline: choice }
}

async function change(
  id: string,
  what: 'drain' | 'cordon' | 'forget',
  body: unknown,
): Promise<void> {
  await nodes.write('POST', pathOf('nodes', id, what), body)
}
