/** The files that nodes keep for tasks: how large they are, where they are, and who needs them. */

import { named } from '../../base/named.ts'
import { pathOf } from '../../client/requests.ts'
import { bytes, counted } from '../../client/units.ts'
import type { Arriving, Holding, Holdings } from '../../features/artifacts/holdings.ts'
import { percent } from '../data/amounts.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { JobLinks } from '../parts/job-name.tsx'
import { Reading } from '../parts/reading.tsx'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Opening } from '../parts/section.tsx'
import { Heads } from '../parts/table.tsx'

const artifacts = live(() => ask<Holdings>('/v1/artifacts'), { on: ['job-changed'], everyMs: 3000 })

const mib = 1024 * 1024

export function ArtifactsPage() {
  const known = useLive(artifacts)
  if (known === undefined) return <Reading what="the artifacts" of={artifacts} />
  const { items, missing } = known
  const silent = missing.map(({ node, reason }) => `No data from ${node}: ${reason}.`)
  return (
    <>
      <Opening
        more={
          silent[0] ??
          'Artifacts are files that tasks download. Those in use are stored on three nodes.'
        }
      >
        {sentenceOn(items)}
      </Opening>
      {items.length > 0 && (
        <table>
          <Heads>
            <th>Name</th>
            <th>Size</th>
            <th class="wide">Nodes</th>
            <th class="wide">Used by</th>
            <td />
          </Heads>
          <RowsInView items={items} row={(each) => <Row key={each.sha256} holding={each} />} />
        </table>
      )}
    </>
  )
}

function sentenceOn(items: readonly Holding[]): string {
  const coming = items.filter(({ arriving }) => arriving.length > 0)
  if (coming.length > 0) return `Downloading ${counted(coming.length, 'artifact')}.`
  if (items.length === 0) return 'No artifacts.'
  const total = items.reduce((sum, each) => sum + each.bytes * each.nodes.length, 0)
  return `${counted(items.length, 'artifact')}, ${bytes(total / mib)} in total.`
}

/** So many nodes and jobs are named. */
const namedMax = 3

function Row({ holding }: { holding: Holding }) {
  const { sha256, name = sha256.slice(0, 12), bytes: size, nodes, arriving, jobs } = holding
  const remove = () => artifacts.write('DELETE', pathOf('artifacts', sha256))
  return (
    <tr>
      <td class="cut" title={`SHA-256 ${sha256}`}>
        {name}
      </td>
      <td>{size > 0 && bytes(size / mib)}</td>
      <td class="wide">
        {named(nodes, namedMax)}
        {arriving.map((each) => (
          <small key={each.node} class="working">
            {nodes.length > 0 && ' '}
            {wordsOn(each)}
          </small>
        ))}
      </td>
      <td class="wide">
        <JobLinks jobs={jobs} max={namedMax} />
      </td>
      <td class="r">
        {jobs.length === 0 && (
          <Action
            needs="operate everywhere"
            look="btn small"
            label={`Delete ${name}`}
            warning="Delete from all nodes?"
            run={remove}
          >
            Delete
          </Action>
        )}
      </td>
    </tr>
  )
}

/** `n2: 40 % from n1`. */
function wordsOn({ node, received, size, from }: Arriving): string {
  const amount = size === undefined ? bytes(received / mib) : `${percent(received, size)} %`
  return `${node}: ${amount} from ${from.replace(/^node /, '')}`
}
