/** The sentence that the page of a node opens with: whether it is well, and what becomes of its work. */

import type { Node } from '../../api/nodes.ts'
import { counted } from '../../client/units.ts'
import { clockTime } from '../data/amounts.ts'
import type { Summary } from '../jobs/summary.ts'
import { conditionOf } from '../nodes/condition.ts'
import { sayMove } from '../nodes/watching.ts'

export function openingOf(node: Node): Summary {
  const { state, text } = conditionOf(node)
  const { cordoned, draining, instances } = node
  if (node.state === 'down') return { state, ...sayGone(node) }
  if (node.state === 'suspect') {
    const more = `Unless the node responds, ${sayMove(instances)}.`
    return { state, say: 'Not responding.', more }
  }
  if (draining) return { state, ...sayDrain(node) }
  const runs = `${counted(instances, 'instance')} running.`
  if (cordoned) return { state, say: 'Cordoned.', more: `${runs} Scheduling is disabled.` }
  return text === ''
    ? { state, say: 'Healthy.', more: runs }
    : { state, say: 'Degraded.', more: `${text}. ${runs}` }
}

type Sentences = Omit<Summary, 'state'>

function sayGone({ awayUntil, missing }: Node): Sentences {
  const sought = missing ? ' The cluster keeps trying to reconnect.' : ''
  if (awayUntil === undefined || awayUntil <= Date.now())
    return {
      say: 'Down.',
      more: `Instances are rescheduled where possible.${sought}`,
    }
  const until = clockTime(awayUntil)
  return {
    say: 'Agent stopped.',
    more: `Instances keep running, and are not rescheduled before ${until}.`,
  }
}

function sayDrain({ instances, drainUntil }: Node): Sentences {
  if (instances === 0) return { say: 'Drained.', more: 'Scheduling is disabled.' }

  const end = drainUntil === undefined ? '' : ` Deadline: ${clockTime(drainUntil)}.`
  return {
    say: 'Draining.',
    more: `${counted(instances, 'instance')} remaining.${end}`,
  }
}
