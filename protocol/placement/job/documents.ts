/** The secrets and variables that a job names, and whether they are set. No allocation begins without them. */
import { remembered } from '../../base/remembered.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { bundlesOf, type FileSource, mountedTexts } from '../../records/job/mount.ts'
import { documentsIn } from '../../records/job/placeholder.ts'
import { kinds } from '../../records/kinds.ts'
import type { ReasonWith } from '../../records/reasons.ts'
import type { PlacementContext } from '../state/context.ts'
import type { JobVersion } from './proven-version.ts'
import { unknownSettings } from './settings.ts'

/** Why a slot waits. Its message names what is missing and says what to do. */
export type MissingDocument = ReasonWith<'config-missing' | 'config-unknown'>

type Tasks = Pick<JobSpec, 'tasks'>
type Kind = 'secret' | 'var'

const none: readonly string[] = []

/** Returns the names of all secrets that the job's tasks get or are pulled with, each once. */
export const secretsOf = remembered(({ tasks }: Tasks): readonly string[] =>
  once([
    ...secretsInEnv(tasks),
    ...tasks.flatMap(({ docker }) => docker?.credentials?.password.secret ?? []),
    ...namesIn(textsOf(tasks), 'secret'),
    ...neededBundles(tasks, 'secret'),
  ]),
)

function secretsInEnv(tasks: JobSpec['tasks']): string[] {
  const values = tasks.flatMap(({ env }) => Object.values(env))
  return values.flatMap((value) => (typeof value === 'string' ? [] : [value.secret]))
}

/** Returns the names of all variables that the job's tasks get, each once. */
export const variablesOf = remembered(({ tasks }: Tasks): readonly string[] =>
  once([...namesIn(textsOf(tasks), 'var'), ...neededBundles(tasks, 'var')]),
)

function neededBundles(tasks: JobSpec['tasks'], kind: Kind): string[] {
  const all = tasks.flatMap(({ docker }) => bundlesOf(docker))
  return all.flatMap((each) => (each.kind === kind && !each.isOptional ? [each.name] : []))
}

function textsOf(tasks: JobSpec['tasks']): string[] {
  return tasks.flatMap(({ env, files = [], docker }) => [
    ...mountedTexts(docker),
    ...Object.values(env).filter((value) => typeof value === 'string'),
    ...files.map(({ text }) => text),
  ])
}

function namesIn(texts: readonly string[], kind: Kind): string[] {
  return texts.flatMap(documentsIn).flatMap((each) => (each.kind === kind ? [each.name] : []))
}

function once(names: readonly string[]): readonly string[] {
  return names.length === 0 ? none : [...new Set(names)]
}

/**
 * How a new value of a secret comes to the instances that run: by a roll-out, only by a restart, or into their files by
 * itself. Undefined if they do not get it. A batch is not started again for it, and its next run has it.
 */
export function wayOfSecret(
  { type, tasks }: Pick<JobSpec, 'type' | 'tasks'>,
  secret: string,
): 'roll-out' | 'restart' | 'file' | undefined {
  const files = tasks.flatMap(({ files = [] }) => files)
  const ways = new Set(
    files
      .filter(({ text }) => namesIn([text], 'secret').includes(secret))
      .map(({ onChange }) => onChange),
  )
  if (secretsInEnv(tasks).includes(secret)) ways.add(undefined)
  for (const { docker } of tasks) {
    if (docker?.envFrom?.some((each) => each.secret === secret)) ways.add(undefined)
    for (const { files, subPath } of docker?.directories ?? [])
      if (files.some((each) => isInFile(secret, each))) ways.add(subPath ? undefined : 'nothing')
  }
  if (type === 'batch' || ways.size === 0) return undefined
  if (ways.has('restart')) return 'roll-out'
  return ways.has(undefined) ? 'restart' : 'file'
}

function isInFile(name: string, { secret, text = '' }: FileSource): boolean {
  return secret === name || namesIn([text], 'secret').includes(name)
}

type Records = Pick<PlacementContext, 'read' | 'versions'>

/** Returns undefined if all that the version names is set, as far as this member knows. */
export function missingDocument(
  version: Pick<JobVersion, 'settings'> & { readonly spec: Tasks },
  records: Records,
): MissingDocument | undefined {
  const isMissing = (key: string) => (records.read(key)?.body ?? null) === null
  const secrets = secretsOf(version.spec).filter((name) => isMissing(kinds.secret.key(name)))
  const variables = variablesOf(version.spec).filter((name) => isMissing(kinds.variable.key(name)))
  if (secrets.length + variables.length > 0) return configMissing(secrets, variables)
  const [unknown] = unknownSettings(version, records)
  if (unknown === undefined) return undefined
  return { code: 'config-unknown', message: `the earlier value of ${unknown} is not known here` }
}

function configMissing(allSecrets: string[], allVariables: string[]): MissingDocument {
  const secrets = allSecrets.slice(0, missingShown)
  const variables = allVariables.slice(0, missingShown - secrets.length)
  const parts = [...secrets.map(secretNotSet), ...variables.map(variableNotSet)]
  const more = allSecrets.length + allVariables.length - parts.length
  if (more > 0) parts.push(`and ${more} more`)
  const message = parts.join('; ')
  return { code: 'config-missing', secrets, variables, ...(more > 0 && { more }), message }
}

/** A person sees all that is missing at once. */
const missingShown = 5

export function secretNotSet(name: string): string {
  return `secret ${name} is not set: \`starling secret set ${name}\` sets it`
}

export function variableNotSet(name: string): string {
  return `variable ${name} is not set: \`starling vars set ${name}=VALUE\` sets it`
}
