/** Adds a version of a program to a bundled package, with the checksums of its files. */

import { execFileSync } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { dependenciesOf } from '../node/features/artifacts/maven/dependencies.ts'
import { digestOfSource } from '../node/features/artifacts/sources/digest.ts'
import type { ProgramVersion } from '../node/features/packages/package.ts'
import { findOwnPackage } from '../node/features/packages/sources.ts'
import { root } from './cluster/checkout.ts'
import { commandLine, wrongUsage } from './command-line.ts'

const usage = `usage: node scripts/add-version.ts PACKAGE VERSION [--from A,B]
  PACKAGE     kafka, cassandra, hdfs, spark or postgres
  --from A,B  the versions that a rolling update may replace with this one. Read the program's release notes first
It also adds VERSION-arm64, if conda-forge has all native files for arm64. It needs micromamba.
example: node scripts/add-version.ts kafka 4.4.1 --from 4.3.2,4.4.0
`

interface File {
  readonly source: string
  readonly destination?: string
}

interface CondaBuild {
  readonly fn: string
  readonly depends: readonly string[]
}

const filesOf = new Map<string, (version: string) => File[] | Promise<File[]>>([
  ['kafka', kafka],
  ['cassandra', (version) => withDependencies([`org.apache.cassandra:cassandra-all:${version}`])],
  ['hdfs', hdfs],
  ['spark', (version) => [{ source: `pypi:pyspark==${version}` }]],
  ['postgres', postgres],
])

function jar(coordinates: string): File {
  return { source: `maven:${coordinates}`, destination: 'jars/' }
}

async function withDependencies(roots: readonly string[]): Promise<File[]> {
  // The same order keeps the plan of an upgrade short.
  return [...roots, ...(await dependenciesOf(roots))].sort().map(jar)
}

function kafka(version: string): Promise<File[]> {
  const roots = ['kafka_2.13', 'kafka-tools'].map((name) => `org.apache.kafka:${name}:${version}`)
  return withDependencies(roots)
}

/** All of Hadoop is in three shaded jars. Only the test jar has its web pages. */
function hdfs(version: string): File[] {
  const pages = jar(`org.apache.hadoop:hadoop-hdfs:jar:tests:${version}`)
  const shaded = ['api', 'runtime', 'minicluster'].map((name) =>
    jar(`org.apache.hadoop:hadoop-client-${name}:${version}`),
  )
  return [{ ...pages, destination: 'web/' }, ...shaded]
}

/** The newest build comes first. */
function searchConda(platform: string, spec: string): CondaBuild[] {
  const words = ['search', '--json', '-c', 'conda-forge', '--platform', platform, spec]
  return JSON.parse(execFileSync('micromamba', words, { encoding: 'utf8' })).result.pkgs
}

function postgres(version: string): File[] {
  const [newest] = searchConda('linux-64', `postgresql==${version}`)
  if (newest === undefined) return wrongUsage(usage, `conda-forge has no postgresql ${version}`)
  const library = newest.depends.find((each) => each.startsWith('libpq '))!.replaceAll(' ', '-')
  return [`${library}.conda`, newest.fn].map((name) => ({
    source: `conda:conda-forge/linux-64/${name}`,
  }))
}

function nativeSourcesIn(part: unknown): string[] {
  return [...new Set(JSON.stringify(part).match(/conda:conda-forge\/linux-64\/[^"]+/g))]
}

/** The builds of one recipe for two platforms differ only in their hash. */
function armBuildOf(source: string): string | undefined {
  const [file, name, version] = /([^/]+)-([^-]+)-[^-]+$/.exec(source)!
  const recipeOf = (build: string): string => build.replace(/h[0-9a-f]{7}_/, '')
  const builds = searchConda('linux-aarch64', `${name}==${version}`)
  const same = builds.find(({ fn }) => recipeOf(fn) === recipeOf(file))
  return same && `conda:conda-forge/linux-aarch64/${same.fn}`
}

function forArm(version: string): string {
  return `${version}-arm64`
}

async function withChecksums<T extends File>(
  files: readonly T[],
): Promise<(T & { sha256: string })[]> {
  const locked = []
  for (const file of files)
    locked.push({ ...file, sha256: (await digestOfSource(file.source)).sha256 })
  return locked
}

function append(name: string, entry: ProgramVersion): void {
  const path = join(root, 'node/features/packages/catalog', name, 'versions.yaml')
  appendFileSync(path, stringify([entry], { lineWidth: 0 }))
  process.stdout.write(`${name} ${entry.version}: ${entry.artifacts.length} files\n`)
}

const { values, positionals } = commandLine(usage, {
  options: { from: { type: 'string' } },
  allowPositionals: true,
})
const [name = '', version = ''] = positionals
if (!filesOf.has(name) || !/^\d[\w.]*$/.test(version))
  wrongUsage(usage, 'name a package and a version')
const found = await findOwnPackage(name)
const known = new Map(found.versions!.map((each) => [each.version, each]))
const from = known.get(version)?.from ?? values.from?.split(',') ?? []
if (known.has(forArm(version))) wrongUsage(usage, `${name} already has version ${version}`)
for (const each of from) if (!known.has(each)) wrongUsage(usage, `${name} has no version ${each}`)

const files =
  (known.get(version)?.artifacts as File[] | undefined) ?? (await filesOf.get(name)!(version))
if (!known.has(version)) append(name, { version, from, artifacts: await withChecksums(files) })

const shared = nativeSourcesIn(found.jobs)
const builds = new Map(
  [...shared, ...nativeSourcesIn(files)].map((each) => [each, armBuildOf(each)]),
)
const missing = [...builds.keys()].filter((each) => builds.get(each) === undefined)
if (missing.length > 0) process.stdout.write(`no arm64 build of:\n  ${missing.join('\n  ')}\n`)
else
  append(name, {
    version: forArm(version),
    from: from.map(forArm).filter((each) => known.has(each)),
    platform: 'linux/arm64',
    artifacts: await withChecksums(
      files.map((file) => ({ ...file, source: builds.get(file.source) ?? file.source })),
    ),
    substitutes: await withChecksums(
      shared.map((replaces) => ({ replaces, source: builds.get(replaces)! })),
    ),
  })
