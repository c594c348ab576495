/** What a prediction says, line by line. The simulator writes it (sim/what-if/forecast.ts). */
import { limits } from '../../../protocol/base/limits.ts'
import {
  described,
  type Infer,
  list,
  literal,
  nullable,
  object,
  optional,
} from '../../../protocol/base/schema.ts'
import { whatIfsMax } from '../../../protocol/contract/what-if.ts'
import { anyText, measured, resources, whole } from '../../api/shapes.ts'
import { problemSchema } from '../../http/problem.ts'
import type { Shape } from '../../http/route.ts'

const movesMax = limits.listedRecords

const move = object({
  job: anyText,
  slot: whole,
  from: described('The name of its node; null if it ran nowhere.', nullable(anyText)),
  to: described(
    'Null if it runs nowhere now. If it is the same node, the instance was restarted there.',
    nullable(anyText),
  ),
  runs: described('In how many of all runs it happened.', whole),
  otherwise: described(
    'Where the instance went in other runs.',
    list(object({ to: nullable(anyText), runs: whole }), movesMax),
  ),
})

const step = object({
  what: described('Such as `kill n3`. The first step is `as it is`.', anyText),
  moves: list(move, movesMax),
  convergedMs: described(
    'How long it took until the cluster converged; null if it did not within two minutes.',
    nullable(whole),
  ),
  convergedMsRange: described(
    'The shortest and the longest time in all runs.',
    nullable(list(whole, 2)),
  ),
  shortfalls: described(
    'The services that had too few instances meanwhile, and for how long.',
    list(object({ job: anyText, wanted: whole, lowest: whole, belowMs: whole }), movesMax),
  ),
})

const room = object({ nodes: whole, capacity: resources, committed: resources })

const prediction = object({
  snapshot: object({ at: whole, nodes: whole, jobs: whole }),
  seed: whole,
  runs: described('How often it was predicted, each time with other random choices.', whole),
  steps: list(step, whatIfsMax + 1),
  moves: described('From before the first change to the end.', list(move, movesMax)),
  waiting: described(
    'What runs nowhere at the end, and why.',
    list(object({ job: anyText, slots: list(whole, movesMax), because: anyText }), movesMax),
  ),
  capacity: described('Of all nodes that are alive.', object({ before: room, after: room })),
  losses: described(
    'The nodes whose loss the others could not absorb after that, ' +
      'and how many instances would fit nowhere; null if it would take too long to find out.',
    nullable(list(object({ node: anyText, slots: whole }), limits.members)),
  ),
  risks: described(
    'What is at risk after that, in a sentence each.',
    list(
      object({
        kind: literal('short', 'unsettled', 'loss', 'together', 'copies'),
        text: anyText,
      }),
      movesMax,
    ),
  ),
  warnings: described(
    'Values in the changes that were probably meant differently, such as `cpu: 4`.',
    optional(list(anyText, movesMax)),
  ),
})

const progress = object({
  done: described('How much is done, from 0 to 1.', measured),
  what: described('The change whose consequences are predicted now.', anyText),
  step: whole,
  steps: whole,
  simulatedMs: described('The time since the change.', whole),
  run: whole,
  runs: whole,
})

export const predictionLineSchema = object({
  progress: optional(progress),
  result: optional(prediction),
  problem: optional(problemSchema),
})

/** Each line has one of the three. */
export const predictionLineShape: Shape = { name: 'PredictionLine', schema: predictionLineSchema }

export type PredictionLine = Infer<typeof predictionLineSchema>
export type Prediction = Infer<typeof prediction>
