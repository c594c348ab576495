/**
 * Reads the files in which a service may have the addresses of others, such as the settings of a proxy. They are among
 * what it mounts, and near the top of what its image is built from.
 */

import { readdirSync, readFileSync, type Stats, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { attempt } from '../../base/attempt.ts'

/** Larger files are data. With 100 of them, 6 MiB are read for a service at most. */
const fileBytesMax = 64 * 1024
const filesMax = 100

const settings = /\.(conf|cfg|ini|toml|ya?ml|properties|template|sh)$|^Caddyfile$/
const sources = /\.(py|[cm]?[jt]s|go|rb|php|java|cs|rs|json)$|^Dockerfile/
const foreign = /^(\.|node_modules$|vendor$)|compose.*\.ya?ml$|-lock\.json$/

/** A mounted directory often has data in it, which changes. So only its top is looked at. */
export function mountedSettings(path: string): string[] {
  if (!path.startsWith('/') || /^\/(proc|sys|dev)(\/|$)/.test(path)) return []
  const isFile = statOf(path)?.isFile()
  return read(isFile ? [path] : filesIn(path, 1).filter((each) => settings.test(basename(each))))
}

export function builtSettings(context: string | undefined): string[] {
  const isWanted = (name: string) => settings.test(name) || sources.test(name)
  return context?.startsWith('/')
    ? read(filesIn(context, 2).filter((it) => isWanted(basename(it))))
    : []
}

function filesIn(directory: string, depth: number): string[] {
  const entries = attempt(() => readdirSync(directory, { withFileTypes: true })) ?? []
  const own = entries.filter(({ name }) => !foreign.test(name))
  const paths = (kind: 'isFile' | 'isDirectory') =>
    own.flatMap((each) => (each[kind]() ? join(directory, each.name) : [])).sort()
  const deeper = depth > 1 ? paths('isDirectory').slice(0, filesMax) : []
  return [...paths('isFile'), ...deeper.flatMap((each) => filesIn(each, depth - 1))]
}

function read(paths: readonly string[]): string[] {
  return paths
    .slice(0, filesMax)
    .filter((path) => (statOf(path)?.size ?? 0) <= fileBytesMax)
    .flatMap((path) => attempt(() => readFileSync(path, 'utf8')) ?? [])
}

function statOf(path: string): Stats | undefined {
  return attempt(() => statSync(path))
}
