/** The volumes: whose data is where, and a way to delete what nobody uses. */

import type { Volume } from '../../api/volumes.ts'
import { pathOf } from '../../client/requests.ts'
import { bytes, counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { fromNow } from '../data/amounts.ts'
import { may } from '../data/caller.ts'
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
import { Backups } from './backups.tsx'
import './volumes.css'

const volumes = live(() => list<Volume>('/v1/volumes'), { on: jobEvents })

export function VolumesPage() {
  const known = useLive(volumes)
  if (known === undefined) return <Reading what="the volumes" of={volumes} />
  const all = known.toSorted((a, b) => compareStates(conditionOf(a).state, conditionOf(b).state))
  return (
    <>
      <Opening more="A volume is a directory on one node. It stays when its job ends, until somebody deletes it.">
        {sentenceOn(all)}
      </Opening>
      {all.length > 0 && (
        <table>
          <Heads>
            <td class="shape" />
            <th>Of</th>
            <th class="wide">Name</th>
            <th class="wide">Size</th>
            <th>Node</th>
            <th class="wide">State</th>
            <th class="wide">Snapshot</th>
            <td />
          </Heads>
          <RowsInView items={all} row={(volume) => <Row key={volume.id} volume={volume} />} />
        </table>
      )}
      {may('read everywhere') && (
        <div class="backups">
          <Backups />
        </div>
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
    const when = isNodeHere ? 'once its instance no longer needs it' : 'once its node is back'
    return { state: 'gone', text: `deleted, ${when}` }
  }
  if (state === 'left-behind')
    return { state: 'waiting', text: 'left behind: its instance has another one now' }
  if (!isNodeHere) return { state: 'failing', text: 'its node is gone' }
  if (isRolledBack) return { state: 'failing', text: 'rolled back: recover, restore or accept it' }
  if (state === 'moving') return { state: 'working', text: `on its way to ${movesTo}` }
  if (copyFailure !== null) return { state: 'failing', text: `snapshot failed: ${copyFailure}` }
  if (size > 0 && used > size) return { state: 'failing', text: 'exceeds its size' }
  if (state === 'in-use') return { state: 'healthy', text: 'in use' }
  return { state: 'gone', text: 'not in use' }
}

function sentenceOn(all: readonly Volume[]): string {
  if (all.length === 0) return 'There is no volume.'
  const old = all.find(({ isRolledBack }) => isRolledBack)
  if (old !== undefined)
    return `The disk of ${old.node} was rolled back, so ${old.job} has old data.`
  const lost = all.filter((each) => conditionOf(each).state === 'failing')
  if (lost[0] !== undefined) {
    const others =
      lost.length === 1 ? '' : `, and so is that of ${counted(lost.length - 1, 'other')}`
    return `The node with the data of ${lost[0].job} is gone${others}.`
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
      <td>
        <a href={linkTo('jobs', job)}>{job}</a> {slot}
      </td>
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
            warning="All its data is lost"
            run={remove}
          >
            Delete
          </Action>
        )}
      </td>
    </tr>
  )
}
