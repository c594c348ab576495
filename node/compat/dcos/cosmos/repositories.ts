/** The repositories in the format of the Universe that an admin has added. Their list is one replicated document. */

import { Readable } from 'node:stream'
import {
  anything,
  boolean,
  check,
  type Infer,
  integer,
  list,
  natural,
  object,
  optional,
  text,
  withDefault,
} from '../../../../protocol/base/schema.ts'
import { callerOf, requireRole, requireWholeCluster } from '../../../api/auth/caller.ts'
import { having } from '../../../base/json/shapes.ts'
import { shown } from '../../../features/artifacts/sources/download.ts'
import { readBytes } from '../../../http/body.ts'
import { commandOf } from '../../shared/commit.ts'
import { bodyOf, type Call, read } from '../http/call.ts'
import { fields, longText, word, words } from '../schema/parts.ts'
import { request } from '../store/commit.ts'
import { put, storedAs } from '../store/documents.ts'
import { PackageRefusal } from './refusal.ts'

export interface Repository {
  readonly name: string
  readonly uri: string
}

/** It has the packages that come with Starling, and is always the first. */
const ownRepository: Repository = { name: 'Starling', uri: 'starling:packages' }

const repositoriesMax = 8
const bytesMax = 64 * 1024 * 1024
const answerMs = 60_000
/** One command asks three times. */
const keptMs = 60_000

export function repositoriesOf({ backend }: Call): readonly Repository[] {
  return (
    storedAs<{ all: Repository[] }>(backend.view(), 'cosmos', 'repositories')?.content.all ?? []
  )
}

export function listRepositories(call: Call) {
  const added = repositoriesOf(call).map(({ name, uri }) => ({ name, uri: shown(uri) }))
  return { repositories: [ownRepository, ...added] }
}

const addSchema = fields({
  name: text({ min: 1, max: 128 }),
  uri: text({
    max: 2048,
    pattern: /^https?:\/\/[^\s/@]+(\/\S*)?$/,
    hint: 'must be an http or https URL without credentials',
  }),
  index: withDefault(integer(0, 1000), 1000),
})

export function addRepository(call: Call) {
  const { index, ...added } = read(addSchema, bodyOf(call)).value
  return change(call, (all) => {
    if ([ownRepository, ...all].some(({ name, uri }) => name === added.name || uri === added.uri))
      throw new PackageRefusal(
        'RepositoryAlreadyPresent',
        'A repository has this name or URL already.',
      )
    if (all.length >= repositoriesMax)
      throw new PackageRefusal(
        'TooManyRepositories',
        `There may be at most ${repositoriesMax} repositories.`,
      )
    return all.toSpliced(Math.max(0, index - 1), 0, added)
  })
}

export function deleteRepository(call: Call) {
  const named = read(fields({ name: optional(word), uri: optional(word) }), bodyOf(call)).value
  return change(call, (all) => {
    const others = all.filter(({ name, uri }) => name !== named.name && uri !== named.uri)
    if (others.length < all.length) return others
    throw new PackageRefusal('RepositoryNotPresent', 'There is no such repository.')
  })
}

/** Every agent fetches from a repository, and every folder installs from it. */
async function change(call: Call, next: (all: readonly Repository[]) => Repository[]) {
  requireRole(callerOf(call.request), 'admin')
  requireWholeCluster(callerOf(call.request))
  const all = next(repositoriesOf(call))
  const documents = [put(call.backend.view(), 'cosmos', 'repositories', { all })]
  await request(call, commandOf([{ documents }]))
  return listRepositories(call)
}

const definitionSchema = having({
  name: word,
  version: word,
  releaseVersion: withDefault(natural, 0),
  description: withDefault(longText, ''),
  tags: withDefault(words, []),
  framework: withDefault(boolean(), false),
  selected: withDefault(boolean(), false),
  config: optional(anything()),
  resource: optional(anything()),
  marathon: optional(object({ v2AppMustacheTemplate: longText })),
  postInstallNotes: optional(longText),
  postUninstallNotes: optional(longText),
})

export type Definition = Infer<typeof definitionSchema>

const repositorySchema = fields({ packages: list(anything(), 100_000) })
const fetched = new Map<string, Promise<Definition[]>>()

/** Resolves with the packages that can be read, the newest releases first. */
export function packagesAt(uri: string): Promise<Definition[]> {
  if (!fetched.has(uri)) {
    const forget = (ms: number) => () => setTimeout(() => fetched.delete(uri), ms).unref()
    const packages = download(uri)
    fetched.set(uri, packages)
    packages.then(forget(keptMs), forget(0))
  }
  return fetched.get(uri)!
}

async function download(uri: string): Promise<Definition[]> {
  // A server of the Universe chooses the format by these two.
  const accept = 'application/vnd.dcos.universe.repo+json;charset=utf-8;version=v4, */*'
  const headers = { accept, 'user-agent': 'cosmos/0.6.0 dcos/1.11' }
  const answer = await fetch(uri, { headers, signal: AbortSignal.timeout(answerMs) })
  if (!answer.ok || answer.body === null) throw new Error(`it answers ${answer.status}`)
  const bytes = await readBytes(Readable.from(answer.body, { objectMode: false }), bytesMax)
  const checked = check(repositorySchema, JSON.parse(bytes.toString()))
  if (!checked.ok) throw new Error('it has no list of packages')
  return checked.value.packages
    .map((each) => check(definitionSchema, each))
    .flatMap((each) => (each.ok ? [each.value] : []))
    .sort((a, b) => b.releaseVersion - a.releaseVersion)
}
