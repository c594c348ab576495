/** The facts that a reason can have. The catalogue in reasons.ts says which code has which. */
import { limits } from '../base/limits.ts'
import {
  anything,
  boolean,
  described,
  list,
  natural,
  type ObjectOf,
  object,
  optional,
  refine,
  type Schema,
  text,
} from '../base/schema.ts'

/** A request for a share of a GPU is a fraction. */
const amount = {
  ...refine(anything(), (value, path, complain) => {
    if (!Number.isFinite(value)) complain(path, 'must be a number')
  }),
  json: { type: 'number' },
} as Schema<number>

const name = text({ max: 512 })

export interface Shortage {
  /** `cpu`, `memory`, `disk`, `gpu`, or the kind of a device. */
  readonly resource: string
  readonly needs: number
  readonly free: number
  /** False if the node has no device of this kind at all. */
  readonly isOffered?: boolean
}

const shortageSchema: Schema<Shortage> = object(
  { resource: name, needs: amount, free: amount, isOffered: optional(boolean()) },
  { keepUnknown: true },
)

function fact<T>(meaning: string, schema: Schema<T>): Schema<T | undefined> {
  return optional(described(meaning, schema))
}

/** A fact has the same type and meaning with every code. */
export const factSchemas = {
  actual: fact('The value that the node has for the attribute. Absent if it has none.', name),
  allocation: fact('The ID of the other allocation.', name),
  attribute: fact('The attribute of the constraint.', name),
  check: fact('The type of the health check, such as `http`.', name),
  count: fact('The number of instances that the job has now.', natural),
  detail: fact('The explanation alone, for people.', text({ max: 1024 })),
  error: fact('The code of the underlying error.', name),
  job: fact('The ID of the other job.', name),
  limit: fact('The memory limit of the task in MiB.', natural),
  more: fact('How many more secrets and variables are missing than are listed.', natural),
  node: fact('The name of the node.', name),
  operator: fact('The operator of the constraint.', name),
  port: fact('The host port.', natural),
  preemptionFailed: fact('True if no instance can be preempted to free the capacity.', boolean()),
  runtime: fact('`process` or `docker`.', name),
  secrets: fact('The names of the missing secrets.', list(name, limits.itemsPerReason)),
  setting: fact('The policy setting of the agent, such as `host-paths`.', name),
  shortages: fact(
    'Each `resource` that is short, with how much the instance `needs` and how much is `free`.',
    list(shortageSchema, limits.itemsPerReason),
  ),
  signal: fact('The name of the signal, such as `SIGKILL`.', name),
  slot: fact('The index of the instance.', natural),
  task: fact('The name of the task.', name),
  value: fact('The value of the constraint.', name),
  variables: fact('The names of the missing variables.', list(name, limits.itemsPerReason)),
}

export type Facts = ObjectOf<typeof factSchemas>
