/** Capacity: how full the cluster is, what still fits, what waits, and what could be better. */

import type { Node } from '../../api/nodes.ts'
import { bytes, cores, counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { amount, dimensionNames } from '../data/amounts.ts'
import { may } from '../data/caller.ts'
import { jobs, nodes } from '../data/cluster.ts'
import { useLive } from '../data/live.ts'
import { Dimensions } from '../nodes/dimensions.tsx'
import { fullest, quantityOf, totalsOf } from '../nodes/totals.ts'
import { Key } from '../parts/quantity.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { AdviceList } from './advice.tsx'
import './capacity.css'
import { FitForm } from './fit.tsx'
import { Pools } from './pools.tsx'
import { QuotaList } from './quotas.tsx'
import { RebalanceSection } from './rebalance.tsx'
import { averageAsk, fitOf, largestRoom, openNodes, strandedOf } from './room.ts'
import { Waiting } from './waiting.tsx'

export function CapacityPage() {
  const [allNodes, allJobs] = [useLive(nodes), useLive(jobs)]
  if (allNodes === undefined || allJobs === undefined) return <Opening>Loading…</Opening>
  const open = openNodes(allNodes)
  const live = allJobs.reduce((sum, job) => sum + job.live, 0)
  // The nodes tell of all instances, and a token for some folders sees only its own.
  const average = averageAsk(allNodes, may('read everywhere') ? live : 0)
  return (
    <>
      <Answer nodes={allNodes} average={average} />
      <div class="cols halves">
        <HowFull nodes={allNodes} average={average} />
        <FitForm nodes={open} average={average} />
      </div>
      <Waiting jobs={allJobs} />
      {may('read everywhere') && <Pools />}
      <QuotaList />
      {may('read everywhere') && <RebalanceSection />}
      <AdviceList />
    </>
  )
}

type Ask = ReturnType<typeof averageAsk>

function Answer({ nodes, average }: { nodes: readonly Node[]; average: Ask }) {
  const totals = totalsOf(nodes)
  const most = fullest(totals)
  const open = openNodes(nodes)
  const { instances } = fitOf(open, average)
  const room = largestRoom(open)
  const more =
    instances === 0
      ? 'No node has capacity for an average instance.'
      : `Largest free capacity on one node: ${cores(room!.cpu)} and ${bytes(room!.memory)}.`
  const name = dimensionNames[most]
  return (
    <Opening
      more={more}
      actions={
        may('read everywhere') && (
          <a class="btn main" href={linkTo('what-if')}>
            What if …
          </a>
        )
      }
    >
      {name} is {quantityOf(totals, most).allocated} % reserved, and{' '}
      {counted(instances, 'average instance')} still {instances === 1 ? 'fits' : 'fit'}.
    </Opening>
  )
}

function HowFull({ nodes, average }: { nodes: readonly Node[]; average: Ask }) {
  const totals = totalsOf(nodes)
  const stranded = strandedOf(openNodes(nodes), average)
  return (
    <Section title="Resources" note={<Key />}>
      <Dimensions totals={totals} />
      {stranded.map(({ dimension, amount: left, nodes: count }) => (
        <p class="note" key={dimension}>
          <b>{amount(dimension, left)}</b> {dimension === 'cpu' ? 'are' : 'of memory are'} stranded:{' '}
          {counted(count, 'node')} {count === 1 ? 'has' : 'have'} too little free{' '}
          {dimension === 'cpu' ? 'memory' : 'CPU'}.
        </p>
      ))}
    </Section>
  )
}
