/** Adds a version of a program to a bundled package, with the checksums of its files. */
import { execFileSync } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { dependenciesOf } from '../node/features/artifacts/maven/dependencies.ts'
import { digestOfSource } from '../node/features/artifacts/sources/digest.ts'
import { findOwnPackage } from '../node/features/packages/sources.ts'
import { root } from './cluster/checkout.ts'
import { commandLine, wrongUsage } from './command-line.ts'

const usage = `usage: node scripts/add-version.ts PACKAGE VERSION [--from A,B]
  PACKAGE     kafka, cassandra, hdfs, spark or postgres. The last one needs micromamba
  --from A,B  the versions that a rolling update may replace with this one. Read the program's release notes first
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

function postgres(version: string): File[] {
  const search = 'search --json -c conda-forge --platform linux-64'.split(' ')
  const found = execFileSync('micromamba', [...search, `postgresql==${version}`], {
    encoding: 'utf8',
  })
  const [newest]: CondaBuild[] = JSON.parse(found).result.pkgs
  if (newest === undefined) return wrongUsage(usage, `conda-forge has no postgresql ${version}`)
  const library = newest.depends.find((each) => each.startsWith('libpq '))!.replaceAll(' ', '-')
  return [`${library}.conda`, newest.fn].map((name) => ({
    source: `conda:conda-forge/linux-64/${name}`,
  }))
}

const { values, positionals } = commandLine(usage, {
  options: { from: { type: 'string' } },
  allowPositionals: true,
})
const [name = '', version = ''] = positionals
if (!filesOf.has(name) || !/^\d[\w.]*$/.test(version))
  wrongUsage(usage, 'name a package and a version')
const known = (await findOwnPackage(name)).versions!.map((each) => each.version)
const from = values.from?.split(',') ?? []
if (known.includes(version)) wrongUsage(usage, `${name} already has version ${version}`)
for (const each of from)
  if (!known.includes(each)) wrongUsage(usage, `${name} has no version ${each}`)
const artifacts: object[] = []
for (const file of await filesOf.get(name)!(version))
  artifacts.push({ ...file, sha256: (await digestOfSource(file.source)).sha256 })
const path = join(root, 'node/features/packages/catalog', name, 'versions.yaml')
appendFileSync(path, stringify([{ version, from, artifacts }], { lineWidth: 0 }))
process.stdout.write(`${name} ${version}: ${artifacts.length} files\n`)
