/** Why an instance is on its node and not elsewhere, or why it is nowhere. The counts add up to all candidates. */

import { useState } from 'preact/hooks'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { percent } from '../data/amounts.ts'
import { harmless } from '../data/outside-text.ts'
import { findingsOf, type Slot } from '../jobs/refusals.ts'
import { Button } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { Heads } from '../parts/table.tsx'

const listedMax = 100

export function WhyThere({ slot, name }: { slot: Slot; name: string }) {
  const [isWhole, setWhole] = useState(false)
  const { candidates, node } = slot
  // What has failed waits for its next start, and not for room.
  const hasRoom = candidates.some(({ refusal }) => refusal === undefined)
  if (candidates.length === 0 || (node === undefined && hasRoom)) return null
  return (
    <Section
      title={`Placement of ${name}`}
      note={counted(candidates.length, 'candidate')}
      more={
        <Button class="plain link" aria-expanded={isWhole} onClick={() => setWhole(!isWhole)}>
          {isWhole ? 'Summary' : 'Details'}
        </Button>
      }
    >
      {isWhole ? <Candidates slot={slot} /> : <Findings slot={slot} />}
    </Section>
  )
}

function Findings({ slot }: { slot: Slot }) {
  return (
    <ul class="why">
      {findingsOf(slot).map(({ say, detail, count, fits }) => (
        <li key={say} class={fits ? 'fit' : ''}>
          <span class="r num">{count}</span>
          <i style={{ '--share': String(percent(count, slot.candidates.length)) }} />
          <span>
            <b>{harmless(say, 100)}</b>{' '}
            <span class="quiet">{detail && `(${harmless(detail, 100)})`}</span>
          </span>
        </li>
      ))}
    </ul>
  )
}

/** In the order in which the nodes are asked. */
function Candidates({ slot: { candidates } }: { slot: Slot }) {
  const more = candidates.length - listedMax
  return (
    <>
      <table class="dense">
        <Heads>
          <th>Node</th>
          <th class="r">Score (lowest wins)</th>
          <th>Reason</th>
        </Heads>
        <tbody>
          {candidates.slice(0, listedMax).map(({ node, nodeId, score, refusal }) => (
            <tr key={nodeId}>
              <td>
                <a href={linkTo('nodes', node)}>{node}</a>
              </td>
              <td class="r">{score === undefined ? '–' : Math.round(score)}</td>
              <td class="quiet cut">{refusal === undefined ? '' : harmless(refusal, 200)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {more > 0 && <p class="quiet small">and {counted(more, 'more node')}</p>}
    </>
  )
}
