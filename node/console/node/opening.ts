/** The sentence that the page of a node opens with: whether it is well, and what becomes of its work. */

import type { Node } from '../../api/nodes.ts'
import { counted, verb } from '../../client/units.ts'
import { clockTime } from '../data/amounts.ts'
import type { Summary } from '../jobs/summary.ts'
import { conditionOf } from '../nodes/condition.ts'
import { sayMove } from '../nodes/watching.ts'

export function openingOf(node: Node): Summary {
  const { state, text } = conditionOf(node)
  const { name, cordoned, draining, instances } = node
  if (node.state === 'down') return { state, ...sayGone(node) }
  if (node.state === 'suspect') {
    const more = `It does not answer. Unless it responds, ${sayMove(instances)}.`
    return { state, say: `${name} may be down.`, more }
  }
  if (draining) return { state, ...sayDrain(node) }
  const runs =
    instances === 0 ? 'Nothing runs on it.' : `It runs ${counted(instances, 'instance')}.`
  if (cordoned)
    return { state, say: `${name} is cordoned.`, more: `${runs} It gets no new instances.` }
  return text === ''
    ? { state, say: `${name} is healthy.`, more: runs }
    : { state, say: `${name} needs attention.`, more: `${text}. ${runs}` }
}

type Sentences = Omit<Summary, 'state'>

function sayGone({ name, awayUntil, missing }: Node): Sentences {
  const sought = missing ? ' It is missing, and the cluster keeps looking for it.' : ''
  if (awayUntil === undefined || awayUntil <= Date.now())
    return {
      say: `${name} is down.`,
      more: `Its work runs on other nodes, where there is capacity.${sought}`,
    }
  const until = clockTime(awayUntil)
  return {
    say: `${name} is away.`,
    more: `Its agent stopped and left its tasks running. They wait for it until ${until}.`,
  }
}

function sayDrain({ name, instances, drainUntil }: Node): Sentences {
  if (instances === 0)
    return { say: `${name} is drained.`, more: 'Nothing runs on it, and it gets no new instances.' }
  const what = verb(instances, 'is left and moves', 'are left and move')
  const end =
    drainUntil === undefined ? '' : ` What is still here at ${clockTime(drainUntil)} is stopped.`
  return {
    say: `${name} is being drained.`,
    more: `${counted(instances, 'instance')} ${what} to other nodes.${end}`,
  }
}
