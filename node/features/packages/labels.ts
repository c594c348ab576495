/** Labels on each job of a package say which package it is from, with which options, and which secrets are its own. */

const packageLabel = 'package'
const installedAs = 'package.name'
const jobLabel = 'package.job'
const versionLabel = 'package.version'
export const previousVersionLabel = 'package.previous'
const optionPrefix = 'package.option.'
const secretPrefix = 'package.secret.'

export type Labels = { readonly [name: string]: string }

export interface PresentJob {
  readonly id: string
  readonly spec: { readonly labels: Labels; readonly type?: string }
  readonly deployment?: { readonly state: string } | undefined
  readonly count?: number
  readonly proven?: number
  readonly troubled?: number
}

export interface Installation {
  readonly package: string
  /** The id of its first job. */
  readonly name: string
  readonly version: string
}

/** `4.4.0-2` is the program's version `4.4.0`, and the package's revision `-2`. */
export function splitVersion(version: string): { program: string; revision: string } {
  const program = version.replace(/-\d+$/, '')
  return { program, revision: version.slice(program.length) }
}

export function labelsOf(
  job: string,
  { package: of, name, version }: Installation,
  options: { readonly [option: string]: unknown },
  secrets: readonly string[],
): Labels {
  const named = Object.entries(options).map(([option, value]) => [
    optionPrefix + option,
    String(value),
  ])
  return {
    [packageLabel]: of,
    [installedAs]: name,
    [versionLabel]: version,
    [jobLabel]: job,
    ...Object.fromEntries(named),
    ...Object.fromEntries(secrets.map((secret, i) => [secretPrefix + i, secret])),
  }
}

/**
 * Returns what the labels of a job tell of its package, or undefined if it is from none. A copy that somebody has made
 * of such a job has its labels, too, and is that person's own.
 */
export function installationOf(job: string, labels: Labels): Installation | undefined {
  if ((labels[jobLabel] ?? job) !== job) return undefined
  const { [packageLabel]: of, [installedAs]: name, [versionLabel]: version } = labels
  return of && name && version ? { package: of, name, version } : undefined
}

/** The options that an installed job was made with, as they are written. */
export function optionsIn(labels: Labels): Labels {
  const options = Object.entries(labels).filter(([label]) => label.startsWith(optionPrefix))
  return Object.fromEntries(
    options.map(([label, text]) => [label.slice(optionPrefix.length), text]),
  )
}

/** The names of the secrets that the package has declared. Others that its jobs use belong to their users. */
export function secretsIn(labels: Labels): string[] {
  return Object.entries(labels).flatMap(([label, name]) =>
    label.startsWith(secretPrefix) ? name : [],
  )
}
