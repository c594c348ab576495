/** What the overview shows while the cluster has no job: how to run something, and how to add a machine. */

import type { Node } from '../../api/nodes.ts'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { amount } from '../data/amounts.ts'
import { ask, token } from '../data/client.ts'
import { cluster } from '../data/cluster.ts'
import { live, useLive } from '../data/live.ts'
import { totalsOf } from '../nodes/totals.ts'
import { Opening } from '../parts/section.tsx'
import { hearsOthers, runCommand, usualPeerPort } from './first-commands.ts'

export function FirstSteps({ nodes }: { nodes: readonly Node[] }) {
  const { capacity } = totalsOf(nodes)
  const [cpu, memory, disk] = (['cpu', 'memory', 'disk'] as const).map((each) =>
    amount(each, capacity[each]),
  )
  const present = nodes.filter(({ state }) => state === 'alive' || state === 'suspect').length
  const up = present === 1 ? 'is up' : 'are up'
  return (
    <div class="first">
      <Opening more={`${cpu}, ${memory} of memory and ${disk} of disk are free.`}>
        {counted(present, 'node')} {up}. No jobs yet.
      </Opening>
      <ol>
        <li>
          <b>Run a job</b>
          <span>
            <a class="link" href={linkTo('submit')}>
              Open the editor
            </a>
            , or use the CLI:
          </span>
          <pre class="cmd">{runCommand(location)}</pre>
          <span class="quiet">
            In a source checkout, the CLI is <code>scripts/starling</code>.
            {token() !== undefined && ' Pass your token with --token.'}
          </span>
        </li>
        <AddMachine nodes={nodes} />
      </ol>
    </div>
  )
}

const health = live(() => ask<{ peerPort?: number }>('/healthz'))

function AddMachine({ nodes }: { nodes: readonly Node[] }) {
  const port = useLive(health)?.peerPort ?? usualPeerPort
  const self = useLive(cluster)?.self
  const address = nodes.find(({ id }) => id === self)?.address ?? ''
  return (
    <li>
      <b>Add a node</b>
      {!hearsOthers(address) && (
        <span>
          This agent listens on loopback only. Restart it with <code>--listen 0.0.0.0:{port}</code>{' '}
          first.
        </span>
      )}
      <span>This prints the command to run on the other machine:</span>
      <pre class="cmd">starling join-command</pre>
      <span class="quiet">The node appears here when it has joined.</span>
    </li>
  )
}
