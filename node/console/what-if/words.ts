/** Changes and predictions in sentences. */

import type { Change } from '../../../protocol/contract/what-if.ts'
import { counted } from '../../client/units.ts'
import type { Prediction } from '../../features/what-if/shapes.ts'

export function sayChange(change: Change): string {
  switch (change.type) {
    case 'kill':
    case 'power-off':
      return `lose ${sayNodes(change.nodes)}`
    case 'drain':
      return `drain ${sayNodes(change.nodes)}`
    case 'add':
      return `add ${counted(change.count, 'node')}${change.like === undefined ? '' : ` like ${change.like}`}`
    case 'scale':
      return `scale ${change.job} to ${change.count}`
    case 'stop':
      return `stop ${change.job}`
    case 'rebalance':
      return 'rebalance'
    case 'deploy':
      return `run ${change.spec.id}`
  }
}

function sayNodes(names: readonly string[]): string {
  return names.length <= 3 ? names.join(', ') : `${names[0]} and ${names.length - 1} more nodes`
}

/** What happens to whom, as one sentence. */
export function sayPrediction({ moves, waiting }: Prediction, waitingNow: number): string {
  const started = moves.filter(({ from }) => from === null).length
  const ended = moves.filter(({ to }) => to === null).length
  const waits = waiting.reduce((sum, { slots }) => sum + slots.length, 0)
  const parts = [
    [moves.length - started - ended, 'would move'],
    [started, 'would start'],
    [ended, 'would stop'],
    [waits - waitingNow, 'would be pending'],
  ] as const
  const said = parts
    .filter(([count]) => count > 0)
    .map(([count, what], i) => `${i === 0 ? counted(count, 'instance') : count} ${what}`)
  return said.length === 0 ? 'Nothing would move.' : `${said.join(', ')}.`
}

export function sayRest({ steps }: Prediction): string {
  const times = steps.slice(1).map(({ convergedMs }) => convergedMs)
  if (times.includes(null)) return 'The cluster would not be stable after two minutes.'
  const seconds = times.reduce<number>((sum, ms) => sum + (ms ?? 0), 0) / 1000
  return `The cluster would be stable after ${seconds.toFixed(1)} s.`
}
