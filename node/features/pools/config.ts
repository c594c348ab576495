/**
 * Reads the file of `--pools`. It is a setting of an agent and no record, since its hook runs with the agent's rights.
 */

import {
  boolean,
  type Infer,
  join,
  list,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../../../protocol/base/schema.ts'
import { poolsFields } from '../../../protocol/placement/pools/pool.ts'
import { AgentError } from '../../base/errors.ts'
import { readCheckedFile } from '../../base/yaml-file.ts'

export const poolsFileFields = {
  /** A program with its first arguments. */
  hook: optional(list(text({ min: 1, max: 4096 }), 32, 1)),
  /** Nothing is done, and the log says what would be. */
  dryRun: withDefault(boolean(), false),
  ...poolsFields,
}

export const poolsFileSchema = refine(
  object(poolsFileFields),
  ({ hook, dryRun }, path, complain) => {
    if (hook === undefined && !dryRun)
      complain(join(path, 'hook'), 'is required, unless dryRun is true')
  },
)

export type PoolsFile = Infer<typeof poolsFileSchema>

/** Throws an AgentError that names what is wrong. */
export function readPoolsFile(file: string): PoolsFile {
  const refuse = (why: string) => new AgentError('setting-invalid', `--pools ${file}: ${why}`)
  return readCheckedFile(file, poolsFileSchema, refuse)
}
