/** The pages, beside the page, or below it on a phone. A count has the shape of the worst state behind it. */

import { duration } from '../../client/units.ts'
import { address, linkTo } from '../data/address.ts'
import { cluster, jobs, nodes } from '../data/cluster.ts'
import { instead } from '../data/instead.ts'
import { answerMs, staleMs } from '../data/link.ts'
import { conditionOf as conditionOfJob } from '../jobs/condition.ts'
import { conditionOf as conditionOfNode } from '../nodes/condition.ts'
import { Icon, Mark } from '../parts/icon.tsx'
import { compareStates, type State, StateShape } from '../parts/state.tsx'
import { isInUse } from './menu.ts'
import { type Place, places } from './places.ts'

const shown = places.filter(({ isHidden }) => !isHidden)
const main = shown.filter(({ icon }) => icon !== undefined)
const further = shown.filter(({ icon }) => icon === undefined)

export function Sidebar() {
  return (
    <nav class="side" aria-label="Pages">
      <a class="brand" href={linkTo('')}>
        <Mark />
        Starling
      </a>
      {main.map((place) => (
        <PlaceLink key={place.page} {...place} />
      ))}
      <div class="rank2">
        {further
          .filter(({ page }) => isCurrent(page) || isInUse(page))
          .map((place) => (
            <PlaceLink key={place.page} {...place} />
          ))}
      </div>
      <Source />
    </nav>
  )
}

export function Tabs() {
  const places = [...main, { page: 'more', word: 'More', icon: 'more' } as const]
  return (
    <nav class="tabs" aria-label="Pages">
      {places.map(({ page, word, icon }) => (
        <a key={page} href={linkTo(page)} aria-current={isCurrent(page) ? 'page' : undefined}>
          {icon && <Icon name={icon} />}
          {word}
        </a>
      ))}
    </nav>
  )
}

function isCurrent(page: string): boolean {
  return address.value.page === page
}

function PlaceLink({ page, word, icon }: Place) {
  return (
    <a class="to" href={linkTo(page)} aria-current={isCurrent(page) ? 'page' : undefined}>
      {icon && <Icon name={icon} />}
      {word}
      <Count page={page} />
    </a>
  )
}

function Count({ page }: { page: string }) {
  const found = statesOf(page)
  if (found === undefined) return null
  const worst = found.reduce((a, b) => (compareStates(a, b) <= 0 ? a : b), 'healthy' as State)
  return (
    <span class="n">
      {(worst === 'failing' || worst === 'waiting') && <StateShape state={worst} />}
      {found.length}
    </span>
  )
}

function statesOf(page: string): State[] | undefined {
  if (page === 'nodes') return nodes.value.value?.map((node) => conditionOfNode(node).state)
  if (page === 'jobs') return jobs.value.value?.map((job) => conditionOfJob(job).state)
  return undefined
}

/** Which agent the picture comes from: each has a replica of its own. */
function Source() {
  const name = cluster.value.value?.name ?? ''
  const age = staleMs.value
  if (instead.value !== undefined)
    return (
      <div class="foot">
        <b>
          <StateShape state="working" />
          {name}
        </b>
        simulation
      </div>
    )
  const word =
    age === undefined
      ? `connected, ${Math.round(answerMs.value ?? 0)} ms`
      : `disconnected for ${duration(age)}`
  return (
    <div class="foot">
      <b>
        <StateShape state={age === undefined ? 'healthy' : 'gone'} />
        {name}
      </b>
      {name === '' ? 'connecting' : word}
    </div>
  )
}
