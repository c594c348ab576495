/** The volumes: whose data is where, and a way to delete what nobody uses. */

import type { Volume } from '../../api/volumes.ts'
import { pathOf } from '../../client/requests.ts'
import { bytes, counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { fromNow } from '../data/amounts.ts'
import { list } from '../data/client.ts'
import { jobEvents } from '../data/cluster.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Reading } from '../parts/reading.tsx'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Opening } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { compareStates, type State } from '../parts/states.ts'
import { Heads } from '../parts/table.tsx'

const volumes = live(() => list<Volume>('/v1/volumes'), { on: jobEvents })

export function VolumesPage() {
  const known = useLive(volumes)
  if (known === undefined) return <Reading what="the volumes" of={volumes} />
  const all = known.toSorted((a, b) => compareStates(conditionOf(a).state, conditionOf(b).state))
  return (
    <>
      <Opening more="A volume is a directory on one node. It is kept until you delete it.">
        {sentenceOn(all)}
      </Opening>
      {all.length > 0 && (
        <table>
          <Heads>
            <td class="shape" />
            <th>Job</th>
            <th class="wide">Instance</th>
            <th class="wide">Name</th>
            <th class="wide">Used</th>
            <th>Node</th>
            <th class="wide">State</th>
            <th class="wide">Last snapshot</th>
            <td />
          </Heads>
          <RowsInView items={all} row={(volume) => <Row key={volume.id} volume={volume} />} />
        </table>
      )}
    </>
  )
}

function conditionOf({
  state,
  isNodeHere,
  movesTo,
  isRolledBack,
  copyFailure,
  used,
  size,
}: Volume): {
  state: State
  text: string
} {
  if (state === 'deleted') {
    const when = isNodeHere ? 'the instance' : 'the node'
    return { state: 'gone', text: `deleting: waiting for ${when}` }
  }
  if (state === 'left-behind')
    return { state: 'waiting', text: 'left behind: replaced by a new volume' }
  if (!isNodeHere) return { state: 'failing', text: 'node down' }
  if (isRolledBack) return { state: 'failing', text: 'rolled back: recover, restore or accept it' }
  if (state === 'moving') return { state: 'working', text: `moving to ${movesTo}` }
  if (copyFailure !== null) return { state: 'failing', text: `snapshot failed: ${copyFailure}` }
  if (size > 0 && used > size) return { state: 'failing', text: 'size exceeded' }
  if (state === 'in-use') return { state: 'healthy', text: 'in use' }
  return { state: 'gone', text: 'not in use' }
}

function sentenceOn(all: readonly Volume[]): string {
  if (all.length === 0) return 'No volumes.'
  const old = all.find(({ isRolledBack }) => isRolledBack)
  if (old !== undefined)
    return `The disk of ${old.node} was rolled back, so ${old.job} has old data.`
  const lost = all.filter((each) => conditionOf(each).state === 'failing')
  if (lost[0] !== undefined) {
    const others = lost.length === 1 ? '' : ` ${lost.length} volumes have problems.`
    return `Volume ${lost[0].name} of ${lost[0].job}: ${conditionOf(lost[0]).text}.${others}`
  }
  const used = all.filter(({ state }) => state === 'in-use').length
  return `${counted(all.length, 'volume')}, ${used} in use.`
}

function Row({ volume }: { volume: Volume }) {
  const { id, job, slot, name, size, used, node, isNodeHere, state, copiedAt } = volume
  const condition = conditionOf(volume)
  const remove = async () => {
    const path = `${pathOf('volumes', id)}${isNodeHere ? '' : '?force=true'}`
    await volumes.write('DELETE', path)
  }
  return (
    <tr>
      <StateCell state={condition.state} />
      <td class="wraps">
        <a href={linkTo('jobs', job)}>{job}</a>
        <small class="narrow quiet">
          {name}, instance {slot}, {condition.text}
        </small>
        <small class="narrow quiet">
          {bytes(used)} of {bytes(size)} used
        </small>
      </td>
      <td class="wide">{slot}</td>
      <td class="wide">{name}</td>
      <td class="wide">
        {bytes(used)} of {bytes(size)}
      </td>
      <td>{node}</td>
      <td class="wide quiet">{condition.text}</td>
      <td class="wide quiet">{copiedAt === null ? 'never' : fromNow(copiedAt, Date.now())}</td>
      <td class="r">
        {(state === 'free' || state === 'left-behind' || !isNodeHere) && state !== 'deleted' && (
          <Action
            look="btn small"
            label={`Delete the volume ${name} of ${job} ${slot}`}
            warning="Delete all data?"
            run={remove}
          >
            Delete
          </Action>
        )}
      </td>
    </tr>
  )
}
