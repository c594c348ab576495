/** What the core hears of an error by which an effect has failed. */
import type { EffectId } from '../../../protocol/base/id.ts'
import type { EffectFailed } from '../../../protocol/contract/event.ts'
import { spaceMissing } from '../../../protocol/placement/tasks/task-answers.ts'
import { RuntimeFailure } from './runtime.ts'
import { hideSecrets } from './secret-variables.ts'

/** An error is logged and becomes part of a record, whatever the engine or the system has written into it. */
export function withoutValues(
  error: Error,
  secrets: { readonly [variable: string]: string },
): Error {
  const secretVariables = Object.keys(secrets)
  const message = hideSecrets(error.message, { env: secrets, secretVariables })
  if (message === error.message) return error
  const { code, definite } = error instanceof RuntimeFailure ? error : unexpected
  return new RuntimeFailure(code, message, definite)
}

const unexpected = { code: 'unexpected', definite: false }
/** The machine lacks room, inodes or descriptors. That is no fault of the task, and another node may have them. */
const scarcity = /\b(ENOSPC|EDQUOT|EROFS|EMFILE|ENFILE)\b/

const noSpace = /\b(ENOSPC|EDQUOT)\b/

/** The core repeats such a start every second, and counts no restart attempt. Nothing of the task may run. */
export function putOffIfDiskFull(error: unknown): unknown {
  if (!(error instanceof Error)) return error
  const isFull =
    (error as NodeJS.ErrnoException).code === 'disk-full' || noSpace.test(error.message)
  return isFull ? new RuntimeFailure(spaceMissing, error.message, true, error) : error
}

export function failed(id: EffectId, error: unknown): EffectFailed {
  const { code, definite } = error instanceof RuntimeFailure ? error : unexpected
  const detail = (error instanceof Error ? error.message : String(error)).slice(0, 1000)
  const isScarce = definite && code !== spaceMissing && scarcity.test(detail)
  return { type: 'effect-failed', id, code: isScarce ? 'node-unable' : code, detail, definite }
}
