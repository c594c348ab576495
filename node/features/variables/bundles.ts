/** The values that a container takes from bundles: its variables, and the files of its directories. */

import { secretNotSet, variableNotSet } from '../../../protocol/placement/job/documents.ts'
import { type Bundle, type BundleValue, readBundle } from '../../../protocol/records/bundle.ts'
import type { DockerSpec } from '../../../protocol/records/job/docker.ts'
import { plainPathOf } from '../../../protocol/records/job/file.ts'
import {
  bundleOf,
  bundlesOf,
  type DirectorySpec,
  type EnvSource,
  type FileSource,
} from '../../../protocol/records/job/mount.ts'
import type { NamedDocument } from '../../../protocol/records/job/placeholder.ts'
import { accountKind } from '../../cluster/identity/account-bundle.ts'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'

/** By names such as `secret.shop/db`. An optional bundle that is not set is left out. */
export interface Bundles {
  readonly [name: string]: Bundle
}

/** Returns undefined for what is not set. */
export type ReadDocument = (document: NamedDocument) => string | undefined

/** Throws a RuntimeFailure if a bundle is missing that the container needs. */
export function readBundles(docker: DockerSpec | undefined, read: ReadDocument): Bundles {
  const found: { [name: string]: Bundle } = {}
  for (const { kind, name, isOptional } of bundlesOf(docker)) {
    const bundle = found[`${kind}.${name}`] ?? readBundle(name, (name) => read({ kind, name }))
    const words = wordsFor({ kind, name })
    if (bundle === 'no bundle') throw unusable(`${words} must be a JSON object of strings`)
    if (bundle === 'incomplete') throw missing(`not all parts of ${words} have arrived`)
    if (bundle !== 'not set') found[`${kind}.${name}`] = bundle
    else if (!isOptional) throw missing((kind === 'var' ? variableNotSet : secretNotSet)(name))
  }
  return found
}

/** Returns the files of Docker with logins. Each is a secret, or a key of one that Kubernetes would give it. */
export function readLogins(docker: DockerSpec | undefined, read: ReadDocument): string[] {
  return (docker?.logins ?? []).flatMap((name) => {
    const bundle = readBundle(name, (name) => read({ kind: 'secret', name }))
    if (typeof bundle === 'string') return read({ kind: 'secret', name }) ?? []
    const [config, old] = [bundle['.dockerconfigjson'], bundle['.dockercfg']]
    if (config !== undefined) return toText(config)
    return old === undefined ? [] : `{"auths":${toText(old)}}`
  })
}

/** A key that cannot be the name of a variable is passed over, as in Kubernetes. So is a value with a zero byte. */
export function variablesFrom(sources: readonly EnvSource[], bundles: Bundles) {
  const all = sources.flatMap((source) =>
    entriesOf(source, bundles).map(([name, value]) => [
      (source.prefix ?? '') + name,
      toText(value),
    ]),
  )
  return Object.fromEntries(
    all.filter(([name, value]) => /^[^=\0]+$/.test(name!) && !value!.includes('\0')),
  ) as {
    [name: string]: string
  }
}

export interface MountedFile {
  readonly content: Buffer
  readonly mode: number
}

/** Returns the files by their paths in the directory. `fill` fills in the placeholders of a text. */
export function filesOf(
  { files }: DirectorySpec,
  bundles: Bundles,
  fill: (text: string) => string,
  values: { readonly [name: string]: string } = {},
): Map<string, MountedFile> {
  const found = new Map<string, MountedFile>()
  for (const source of files) {
    const { text, value: key = '', as, mode = 0o644 } = source
    const current = Object.hasOwn(values, key) ? values[key] : undefined
    const entries =
      text === undefined ? entriesOf(source, bundles) : [[as!, current ?? fill(text)] as const]
    for (const [name, value] of entries) {
      const path = plainPathOf(name)
      // Names that begin with two dots are those of the directory's own versions.
      if (path === '' || /(^|\/)\.\./.test(path)) throw unusable(`${name} is not a valid file name`)
      found.set(path, { content: toBytes(value), mode })
    }
  }
  return found
}

/** The values of each secret as the lines of one text, so that they can be hidden in what is written down. */
export function secretLines(bundles: Bundles): { [name: string]: string } {
  const secrets = Object.entries(bundles).filter(([name]) => name.startsWith('secret.'))
  return Object.fromEntries(
    secrets.map(([name, bundle]) => [name, hiddenValuesOf(name, bundle).map(toText).join('\n')]),
  )
}

/** The namespace of a service account is no secret, and is often a part of an image's name. */
function hiddenValuesOf(name: string, bundle: Bundles[string]): BundleValue[] {
  const { namespace: _, ...others } = bundle
  return Object.values(name.endsWith(`.${accountKind}`) ? others : bundle)
}

function entriesOf(source: EnvSource | FileSource, bundles: Bundles): [string, BundleValue][] {
  const named = bundleOf(source)!
  const bundle = bundles[`${named.kind}.${named.name}`] ?? {}
  const { key, as, optional } = source
  if (key === undefined) return Object.entries(bundle)
  if (Object.hasOwn(bundle, key)) return [[as ?? key, bundle[key]!]]
  if (optional) return []
  throw unusable(`${wordsFor(named)} has no key ${key}: add it there, or make it optional`)
}

function toBytes(value: BundleValue): Buffer {
  return typeof value === 'string' ? Buffer.from(value) : Buffer.from(value.base64, 'base64')
}

export function toText(value: BundleValue): string {
  return typeof value === 'string' ? value : toBytes(value).toString()
}

function wordsFor({ kind, name }: NamedDocument): string {
  return `${kind === 'var' ? 'variable' : 'secret'} ${name}`
}

function missing(message: string): RuntimeFailure {
  return new RuntimeFailure('secret-missing', message, true)
}

function unusable(message: string): RuntimeFailure {
  return new RuntimeFailure('bundle-refused', message, true)
}
