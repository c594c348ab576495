/** What the core hears of an error by which an effect has failed. */
import type { EffectId } from '../../../protocol/base/id.ts'
import type { EffectFailed } from '../../../protocol/contract/event.ts'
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

export function failed(id: EffectId, error: unknown): EffectFailed {
  const { code, definite } = error instanceof RuntimeFailure ? error : unexpected
  const detail = (error instanceof Error ? error.message : String(error)).slice(0, 1000)
  const isScarce = definite && scarcity.test(detail)
  return { type: 'effect-failed', id, code: isScarce ? 'node-unable' : code, detail, definite }
}
