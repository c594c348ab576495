/**
 * What-ifs: changes to a cluster whose consequences somebody wants to know beforehand. A client sends them to an agent,
 * which hands them to the simulator together with a snapshot, so both sides use this definition.
 */

import { limits } from '../base/limits.ts'
import { mebibytes, millicores } from '../base/quantity.ts'
import {
  described,
  dictionary,
  type Infer,
  integer,
  list,
  literal,
  object,
  optional,
  refine,
  type Schema,
  text,
  union,
  withDefault,
} from '../base/schema.ts'
import { submittedJobSchema } from '../placement/job/submission.ts'
import type { JobSpec } from '../records/job/job.ts'
import { optionFields } from '../records/rebalance.ts'

/** What-ifs of one prediction. Each runs until the cluster is at rest. */
export const whatIfsMax = 100
/** Nodes that one `add` adds. */
export const addedNodesMax = 10_000

const nodeName = text({ min: 1, max: 256 })
const jobId = text({ min: 1, max: limits.jobIdLength })

const nodes = refine(list(nodeName, limits.members, 1), (names, path, complain) => {
  const seen = new Set<string>()
  for (const [i, name] of names.entries()) {
    if (seen.has(name)) complain(`${path}[${i}]`, `names the node ${name} a second time`)
    seen.add(name)
  }
})

/** A machine that is as large as it says, with a disk that is large enough unless it says otherwise. */
export const capacitySchema = object({
  cpu: described('Millicores.', millicores(1, 1_000_000)),
  memory: described('MiB.', mebibytes(1, 16_777_216)),
  disk: described('MiB.', withDefault(mebibytes(0, 1_073_741_824), 1_000_000)),
  gpu: described('Whole devices.', withDefault(integer(0, 1024), 0)),
})

export const labelsSchema = dictionary(text({ max: 1024 }), 64, /^[A-Za-z0-9][\w./-]{0,62}$/)

/** A job as it was submitted. One that is there keeps its count if this has none. */
export type SubmittedJob = Partial<JobSpec> & Pick<JobSpec, 'id'>

const submittedJob: Schema<SubmittedJob> = {
  json: submittedJobSchema.json,
  read(value, path, issues) {
    submittedJobSchema.read(value, path, issues)
    return value as SubmittedJob
  },
}

export const changeSchema = union('type', {
  kill: described(
    'The agents and what they run end at the same moment, as by `kill -9`.',
    object({ type: literal('kill'), nodes }),
  ),
  'power-off': described(
    'The machines lose their power, without notifying the other nodes.',
    object({ type: literal('power-off'), nodes }),
  ),
  drain: described('As `starling drain`.', object({ type: literal('drain'), nodes })),
  add: described(
    'This many nodes join, `new1`, `new2` and so on. They are like another node, or have the given capacity.',
    refine(
      object({
        type: literal('add'),
        count: integer(1, addedNodesMax),
        like: described(
          'A node that has the same capacity, labels and runtimes. It may have been lost by an earlier change.',
          optional(nodeName),
        ),
        capacity: optional(capacitySchema),
        labels: withDefault(labelsSchema, {}),
      }),
      ({ like, capacity }, path, complain) => {
        if ((like === undefined) === (capacity === undefined))
          complain(path, 'needs either `like`, the name of a node, or `capacity`')
      },
    ),
  ),
  scale: described(
    'As `starling scale`.',
    object({ type: literal('scale'), job: jobId, count: integer(0, limits.slotsPerJob) }),
  ),
  stop: described('As `starling stop`.', object({ type: literal('stop'), job: jobId })),
  rebalance: described(
    'As `starling rebalance`.',
    object({ type: literal('rebalance'), ...optionFields }),
  ),
  deploy: described('As `starling run`.', object({ type: literal('deploy'), spec: submittedJob })),
})

export type Change = Infer<typeof changeSchema>

export const whatIfSchema = object({
  changes: described(
    'They are made in this order, each when the cluster has converged after the previous one.',
    list(changeSchema, whatIfsMax),
  ),
})

export type WhatIf = Infer<typeof whatIfSchema>

/** With `--progress`, a simulator that fails writes `{ "failure": … }` as one line of its standard error. */
export interface PredictionFailure {
  readonly code: 'change-refused' | 'snapshot-unreadable' | 'bug'
  readonly message: string
}
