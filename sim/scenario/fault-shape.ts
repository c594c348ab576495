/**
 * The schema of faults: what breaks, which members it strikes, when, and for how long. Times count from the end of the
 * boot. A fault happens `at` its time. It happens again at the interval `every`, or at random with the `mean` interval.
 * It ends after `for`, or at the end of the safety phase, when everything is repaired.
 */

import { withUnit } from '../../protocol/base/quantity.ts'
import {
  boolean,
  type Infer,
  integer,
  list,
  literal,
  object,
  optional,
  refine,
  text,
  union,
  withDefault,
} from '../../protocol/base/schema.ts'
import { scenarioLimits as limits } from '../base/limits.ts'
import { counts, duration, durationRange, share } from '../base/quantity.ts'

const memberName = text({
  max: 8,
  pattern: /^n(0|[1-9][0-9]*)$/,
  hint: 'must be a node such as n7',
})
const rackName = text({
  max: 50,
  pattern: /^[a-z0-9-]+\/[1-9][0-9]*$/,
  hint: 'must be a rack such as north/3',
})

/** The members that a fault strikes, given in exactly one way. Random ones are drawn again for each strike. */
const targetSchema = refine(
  object({
    members: optional(list(memberName, 1000, 1)),
    /** A number or a share of the members that are up, drawn at random. */
    count: optional(counts(1, limits.members)),
    share: optional(share),
    rack: optional(rackName),
    /** A number of racks, drawn at random. The same holds for `regions`. */
    racks: optional(integer(1, 1000)),
    /** A number of racks that run the most tasks. */
    busiestRacks: optional(integer(1, 1000)),
    region: optional(text({ min: 1, max: 40 })),
    regions: optional(integer(1, 100)),
    class: optional(text({ min: 1, max: 40 })),
    /** The members that hold the streams of frameworks. */
    holders: optional(boolean()),
    /** So many of the members with an instance whose slot has another volume of the same name. There may be none. */
    contested: optional(integer(1, 100)),
  }),
  (target, path, complain) => {
    if (Object.keys(target).length !== 1)
      complain(
        path,
        'must have exactly one of members, count, share, rack, racks, region, regions, class, holders, ' +
          'contested, busiestRacks',
      )
  },
)

const timing = {
  at: withDefault(duration, '0s'),
  every: optional(duration),
  mean: optional(duration),
  times: optional(integer(1, 100_000)),
  /** No strike comes later than this. */
  until: optional(duration),
}
const lasting = { for: optional(durationRange) }
const striking = { ...timing, ...lasting, target: targetSchema }
/** `within` spreads the targets evenly over this time. Left out, all are struck at once. */
const staggered = { ...striking, within: optional(duration) }

/** The members on the other side. Left out, these are all that are not targets. */
const other = { other: optional(targetSchema) }

export const faultSchema = refine(
  union('fault', {
    /** Kills the agent as `kill -9` does. Its tasks go on. A new agent starts when the fault ends. */
    'kill-agent': object({ fault: literal('kill-agent'), ...staggered }),
    /** Ends the agent with SIGTERM, as an upgrade does. It says goodbye, and its tasks go on. */
    'restart-agent': object({ fault: literal('restart-agent'), ...staggered }),
    /** Shuts the machine down cleanly. The agent hands its work over, stops its tasks and leaves the cluster. */
    'stop-agent': object({ fault: literal('stop-agent'), ...staggered }),
    /** Turns the machine off. Its tasks end, and nobody is told. It starts again when the fault ends. */
    'power-off': object({ fault: literal('power-off'), ...staggered }),
    /** Freezes the agent as SIGSTOP does. Its tasks go on, and its port still takes connections. */
    freeze: object({ fault: literal('freeze'), ...striking }),
    /** Destroys the machine and its disk for good. */
    destroy: object({ fault: literal('destroy'), ...timing, target: targetSchema }),
    /** Destroys the machine, and starts one with a new identity on the same side of any network partition. */
    replace: object({
      fault: literal('replace'),
      ...timing,
      target: targetSchema,
      sameName: optional(boolean()),
      /** An operator forgets the old node. */
      forget: optional(boolean()),
    }),
    /** Copies the machine's journal and volumes. When the fault ends, the machine reboots from that copy. */
    'roll-back-disk': object({ fault: literal('roll-back-disk'), ...striking }),
    /** Lets time pass at once on all clocks, as if all machines were suspended. Other faults last that much longer. */
    'skip-time': object({ fault: literal('skip-time'), ...timing, by: duration }),
    /** Stops all messages between the targets and the others. */
    cut: object({ fault: literal('cut'), ...striking, ...other }),
    /** Cuts the targets off again and again, each time for `down`, and lets them be for `up`. */
    flap: object({
      fault: literal('flap'),
      ...striking,
      ...other,
      down: durationRange,
      up: durationRange,
    }),
    /** Cuts one direction: the targets no longer hear the others (`in`), or are no longer heard (`out`). */
    deafen: object({
      fault: literal('deafen'),
      ...striking,
      ...other,
      direction: withDefault(literal('in', 'out'), 'in'),
    }),
    /** Loses a share of the packets on every link of the targets, in both directions. */
    lose: object({ fault: literal('lose'), ...striking, loss: share }),
    /** Makes the targets handle each message later, as a busy machine does. */
    slow: object({ fault: literal('slow'), ...striking, delay: durationRange }),
    'fill-disk': object({ fault: literal('fill-disk'), ...striking }),
    /** Sets the wall clocks of the targets forward, or back with a minus. */
    'jump-clock': object({
      fault: literal('jump-clock'),
      ...timing,
      target: targetSchema,
      by: withUnit(
        'duration',
        text({
          max: 21,
          pattern: /^-?[0-9]{1,9}(\.[0-9]{1,3})?(us|ms|s|m|h)$/,
          hint: 'must be a duration, with a minus when back',
        }),
      ),
    }),
    /** Evicts the instances of the targets, as disk pressure does. */
    evict: object({ fault: literal('evict'), ...timing, target: targetSchema }),
    /** Gives the targets a new address. Their tasks with ports were bound to the old one, and are restarted. */
    'change-address': object({ fault: literal('change-address'), ...timing, target: targetSchema }),
    /** Drains the targets, and takes them back into use when the fault ends. */
    drain: object({ fault: literal('drain'), ...striking }),
    'add-members': object({
      fault: literal('add-members'),
      ...timing,
      count: counts(1, limits.members),
      /** The wall clocks of the new members are ahead or behind by up to this. */
      skew: optional(duration),
      /** Each is on the side of a network partition on which its first seed is. Otherwise it reaches both sides. */
      besideSeed: optional(boolean()),
    }),
    /** Sends nonsense to each target, so many messages a second, from strangers and from members. */
    flood: object({ fault: literal('flood'), ...striking, perSecond: integer(1, 100_000) }),
    /** Makes the targets' runtimes refuse a share of the starts. */
    'fail-starts': object({
      fault: literal('fail-starts'),
      ...striking,
      share,
      /** The tasks wait and use no attempt, as when a service that they name is down. */
      outage: optional(boolean()),
    }),
  }),
  (fault, path, complain) => {
    if (fault.every !== undefined && fault.mean !== undefined)
      complain(`${path}.mean`, 'cannot be given together with every')
    if (fault.times !== undefined && fault.every === undefined && fault.mean === undefined)
      complain(`${path}.times`, 'needs every or mean')
  },
)

export type Target = Infer<typeof targetSchema>
export type FaultShape = Infer<typeof faultSchema>
export type FaultName = FaultShape['fault']
