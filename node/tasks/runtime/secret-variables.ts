/**
 * Variables with the value of a secret stay out of the file that a task has for the next agent. That agent reads them
 * from the task's own process, where the kernel keeps them for as long as the task runs.
 */
import { bundlesOf, mountedTexts } from '../../../protocol/records/job/mount.ts'
import { documentsIn } from '../../../protocol/records/job/placeholder.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { readOrEmpty } from '../../base/attempt.ts'
import { formsOf, redact } from '../../base/redaction.ts'
import { isRunning, type ProcessIdentity } from './process-identity.ts'

interface Recorded {
  readonly wrapper: ProcessIdentity
  readonly env: { readonly [variable: string]: string }
  /** Names of the variables that are left out of the file. Missing in files of older agents. */
  readonly secretVariables?: readonly string[]
}

/** The token with which a task asks the API. */
export const tokenVariable = 'STARLING_TOKEN'
/** An executor of Mesos has the same token under this name, too. */
export const executorTokenVariable = 'MESOS_EXECUTOR_AUTHENTICATION_TOKEN'

export function secretVariablesOf({ env }: Pick<TaskSpec, 'env'>): string[] {
  return Object.keys(env).filter((variable) => typeof env[variable] !== 'string')
}

/** The names of the secrets in the files and bundles of a task, such as `secret.shop/key`. */
function secretNamesOf({ files = [], docker }: Pick<TaskSpec, 'files' | 'docker'>): string[] {
  const texts = [...files.map(({ text }) => text), ...mountedTexts(docker)]
  const named = [...texts.flatMap(documentsIn), ...bundlesOf(docker)]
  return named.flatMap(({ kind, name }) => (kind === 'secret' ? [`secret.${name}`] : []))
}

/** The names of all values to hide in the output of a task's commands. */
export function hiddenNamesOf(task: TaskSpec): string[] {
  return [...secretVariablesOf(task), ...secretNamesOf(task)]
}

/** A shorter text is found in most messages, and to hide it there would tell what it is. */
const hiddenMin = 4

/**
 * Hides the values of secrets in a text that is written down, such as an error or the output of a check. A text may
 * have only some lines of a value, such as a private key.
 */
export function hideSecrets(
  text: string,
  { env, secretVariables = [] }: Pick<Recorded, 'env' | 'secretVariables'>,
): string {
  const values = secretVariables.map((variable) =>
    Object.hasOwn(env, variable) ? env[variable]! : '',
  )
  const isLong = ({ length }: string): boolean => length >= hiddenMin
  return redact(text, values.filter(isLong).flatMap(formsOf).filter(isLong), '***')
}

/** Returns the record without the values of secrets, for the file. */
export function withoutSecrets<R extends Recorded>(record: R): R {
  const { env, secretVariables = [] } = record
  const plain = Object.entries(env).filter(([variable]) => !secretVariables.includes(variable))
  return { ...record, env: Object.fromEntries(plain) }
}

/** Puts the values back that `withoutSecrets` left out. A task that has ended needs no environment. */
export function withSecrets<R extends Recorded>(record: R): R {
  const { env, secretVariables = [], wrapper } = record
  if (secretVariables.length === 0 || !isRunning(wrapper)) return record
  const all = environmentOf(wrapper.pid)
  const secrets = secretVariables.flatMap((variable) =>
    Object.hasOwn(all, variable) ? [[variable, all[variable]]] : [],
  )
  return { ...record, env: { ...env, ...Object.fromEntries(secrets) } }
}

/** Empty where the process has just ended, or where this agent may not look at processes of other users. */
export function environmentOf(pid: number): { readonly [variable: string]: string } {
  return variablesOf(readOrEmpty(`/proc/${pid}/environ`).split('\0').filter(Boolean))
}

/** Reads a list of variables as the kernel and Docker write them: `NAME=value`. */
export function variablesOf(entries: readonly string[]): { readonly [variable: string]: string } {
  return Object.fromEntries(
    entries.map((entry) => {
      const at = entry.indexOf('=')
      return [entry.slice(0, at), entry.slice(at + 1)]
    }),
  )
}
