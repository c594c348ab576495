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
  const up = present === 1 ? 'is up, and has' : 'are up, and have'
  return (
    <div class="first">
      <Opening more={`${cpu}, ${memory} of memory and ${disk} of disk are free.`}>
        {counted(present, 'node')} {up} nothing to do.
      </Opening>
      <ol>
        <li>
          <b>Run something</b>
          <span>
            <a class="link" href={linkTo('submit')}>
              Write a job here
            </a>
            , with completion and a plan, or in a terminal:
          </span>
          <pre class="cmd">{runCommand(location)}</pre>
          <span class="quiet">
            Where the program is not installed, it is <code>scripts/starling</code> in its source.
            {token() !== undefined && ' It asks for the same token as this page: --token.'}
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
      <b>Add a machine</b>
      {!hearsOthers(address) && (
        <span>
          This agent listens to its own machine only. Start it again with{' '}
          <code>--listen 0.0.0.0:{port}</code> first.
        </span>
      )}
      <span>This prints the command to run on the other machine:</span>
      <pre class="cmd">starling join-command</pre>
      <span class="quiet">The machine appears here as soon as it is in.</span>
    </li>
  )
}
