/** The prediction as lists: what would have no place, what is at risk then, how full it would be, and each move. */

import { useState } from 'preact/hooks'
import { counted } from '../../client/units.ts'
import type { Prediction } from '../../features/what-if/shapes.ts'
import { dimensionNames, dimensions, share } from '../data/amounts.ts'
import { jobs } from '../data/cluster.ts'
import { quantityOf, type Totals } from '../nodes/totals.ts'
import { Button } from '../parts/controls.tsx'
import { JobName } from '../parts/job-name.tsx'
import { Bar } from '../parts/quantity.tsx'
import { Section } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { Rows } from '../parts/table.tsx'

export function Result({ prediction }: { prediction: Prediction }) {
  return (
    <div class="cols halves">
      <div>
        {prediction.warnings?.map((warning) => (
          <p class="note" key={warning}>
            {warning}
          </p>
        ))}
        <Trouble prediction={prediction} />
        <Room prediction={prediction} />
      </div>
      <Moves prediction={prediction} />
    </div>
  )
}

const shownMax = 12

function Trouble({ prediction: { waiting, risks } }: { prediction: Prediction }) {
  if (waiting.length + risks.length === 0) return null
  const waitingNow = new Map((jobs.value.value ?? []).map((job) => [job.id, job.waiting]))
  return (
    <Section title="Remaining problems">
      <ul class="trouble">
        {waiting.slice(0, shownMax).map(({ job, slots, because }) => (
          <li key={job}>
            <StateShape state="failing" />
            <span>
              <JobName id={job} />: {counted(slots.length, 'instance')} cannot be placed
              {slots.length <= (waitingNow.get(job) ?? 0) && ' (unchanged)'}. {because}
            </span>
          </li>
        ))}
        {risks.slice(0, shownMax).map(({ text }) => (
          <li key={text}>
            <StateShape state="waiting" />
            <span>{text}</span>
          </li>
        ))}
      </ul>
    </Section>
  )
}

function Room({ prediction: { capacity } }: { prediction: Prediction }) {
  const totals = ({ capacity, committed }: Prediction['capacity']['before']): Totals => ({
    capacity,
    allocated: committed,
    used: { cpu: 0, memory: 0, disk: 0, gpu: 0 },
  })
  const [before, after] = [totals(capacity.before), totals(capacity.after)]
  return (
    <Section
      title="Reserved resources"
      note={`${capacity.before.nodes} → ${counted(capacity.after.nodes, 'node')}`}
    >
      <ul class="before-after">
        {dimensions
          .filter((each) => before.capacity[each] + after.capacity[each] > 0)
          .map((each) => (
            <li key={each}>
              <b>{dimensionNames[each]}</b>
              {[before, after].map((room, i) => (
                <div key={i === 0 ? 'before' : 'after'}>
                  <span class="quiet small">{i === 0 ? 'now' : 'after'}</span>
                  <Bar {...quantityOf(room, each)} />
                  <span class="r">{quantityOf(room, each).allocated} %</span>
                  <span class="quiet small">
                    {share(each, room.allocated[each], room.capacity[each])}
                  </span>
                </div>
              ))}
            </li>
          ))}
      </ul>
    </Section>
  )
}

function Moves({ prediction: { moves, runs } }: { prediction: Prediction }) {
  const [isWhole, setWhole] = useState(false)
  if (moves.length === 0) return null
  const shown = isWhole ? moves : moves.slice(0, shownMax)
  return (
    <Section title="Moves" note={counted(moves.length, 'instance')}>
      <Rows class="dense">
        {shown.map(({ job, slot, from, to, runs: seen }) => (
          <tr key={`${job} ${slot}`}>
            <td class="wraps">
              <JobName id={job} /> <span class="quiet">{slot}</span>
            </td>
            <td>{from === to ? `${to}, restarted` : `${from ?? 'new'} → ${to ?? 'stopped'}`}</td>
            <td class="quiet small r">{seen < runs && `in ${seen} of ${counted(runs, 'run')}`}</td>
          </tr>
        ))}
      </Rows>
      {shown.length < moves.length && (
        <Button onClick={() => setWhole(true)}>Show {moves.length - shown.length} more</Button>
      )}
    </Section>
  )
}
