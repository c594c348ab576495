/** What could be better, with its evidence, and a way to do it. */
import { useSignal } from '@preact/signals'
import type { Advice } from '../../features/advice/advice.ts'
import { linkTo } from '../data/address.ts'
import { amount } from '../data/amounts.ts'
import { useLive } from '../data/live.ts'
import { Button } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { advice } from './advice-list.ts'

const shownAtOnce = 10

export function AdviceList() {
  const all = useLive(advice)
  const isWhole = useSignal(false)
  if (all === undefined) return null
  const shown = isWhole.value ? all : all.slice(0, shownAtOnce)
  return (
    <Section title="Advice">
      {all.length === 0 && <p class="quiet">No advice.</p>}
      <ul class="advice">
        {shown.map((each) => (
          <li key={`${each.kind} ${each.job ?? each.node} ${each.change?.task}`}>
            <div>
              <b>{each.say}</b>
              <p class="quiet">{each.evidence}</p>
              <p>
                {each.todo} {each.frees && <span class="quiet">{gainOf(each.frees)}</span>}
              </p>
            </div>
            <a class="btn" href={placeOf(each)}>
              {each.job === undefined ? 'View node' : each.change ? 'Review change' : 'Edit job'}
            </a>
          </li>
        ))}
      </ul>
      {shown.length < all.length && (
        <Button onClick={() => (isWhole.value = true)}>
          Show {all.length - shown.length} more
        </Button>
      )}
    </Section>
  )
}

function gainOf({ cpu, memory }: NonNullable<Advice['frees']>): string {
  const parts = [memory > 0 && amount('memory', memory), cpu > 0 && amount('cpu', cpu)]
  return `Frees ${parts.filter(Boolean).join(' and ')}.`
}

/** The editor opens with the change made, and shows the plan before anything happens. */
function placeOf({ job, node, change = {} }: Advice): string {
  if (job === undefined) return linkTo('nodes', node)
  const query = Object.fromEntries(
    Object.entries(change).map(([path, value]) => [path, String(value)]),
  )
  return linkTo('submit', job, query)
}
