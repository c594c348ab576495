/** Files of Python packages. The index comes from the settings of this machine's pip. */

import { join } from 'node:path'
import { having, many, maybe, readJson, unlimitedText } from '../../../base/json/shapes.ts'
import { getText, type Location, shown, withLoginOf } from './download.ts'
import { ArtifactFailure } from './failure.ts'
import { asDirectory, readSettings, valueIn } from './settings-files.ts'
import type { Machine } from './sources.ts'

const publicIndex = 'https://pypi.org/simple/'
/** An index has two forms: the newer one is JSON, and the older one is a page of links. */
const accept = 'application/vnd.pypi.simple.v1+json, text/html;q=0.1'

/** No file system has longer names, and the patterns below need the square of a name's length. */
const nameLengthMax = 255
const choicesMax = 8

const pageSchema = having({
  files: many(
    having({
      filename: unlimitedText,
      url: unlimitedText,
      hashes: having({ sha256: maybe(unlimitedText) }),
    }),
  ),
})

interface IndexFile {
  readonly name: string
  readonly url: string
  readonly sha256: string | undefined
}

/** NAME==VERSION. A release has a file for each kind of machine, so the SHA-256 says which one is meant. */
export async function locatePypi(
  coordinates: string,
  sha256: string | undefined,
  machine: Machine,
): Promise<Location> {
  const [name = '', version = ''] = coordinates.split('==')
  const url = `${indexOf(machine)}${name.toLowerCase().replace(/[-_.]+/g, '-')}/`
  const page = await getText({ url, headers: { accept } }, machine.env)
  const found = fileIn(page, version, sha256)
  if (found !== undefined) return { url: withLoginOf(url, found) }
  const what = sha256 === undefined ? 'file for this machine' : `file with the SHA-256 ${sha256}`
  throw new ArtifactFailure('artifact-missing', `${name} ${version} has no ${what} on PyPI`)
}

/** Returns the URL of the file, if the page has it. Throws an ArtifactFailure if the page makes no sense. */
export function fileIn(
  { url, type, text }: { readonly url: string; readonly type: string; readonly text: string },
  version: string,
  sha256: string | undefined,
): string | undefined {
  const unreadable = () =>
    new ArtifactFailure('artifact-unreachable', `${shown(url)} is not a Python package index`)
  const listed = /json/.test(type) ? filesInJson(text) : linksIn(text)
  if (listed === undefined) throw unreadable()
  const files = listed.filter(({ name }) => name.length <= nameLengthMax)
  const found =
    sha256 === undefined
      ? bestFor(process.arch, filesOf(version, files))
      : files.find((file) => file.sha256 === sha256)
  if (found === undefined) return undefined
  const link = URL.parse(found.url, url)
  if (link === null || !/^https?:$/.test(link.protocol)) throw unreadable()
  return link.href
}

function indexOf({ env, home }: Machine): string {
  const own = [join(home, '.config/pip/pip.conf'), join(home, '.pip/pip.conf'), '/etc/pip.conf']
  const texts = readSettings(env.PIP_CONFIG_FILE, ...own)
  const set = texts.map((each) => valueIn(each, 'index-url')).find(Boolean)
  return asDirectory(env.PIP_INDEX_URL ?? set ?? publicIndex)
}

function filesInJson(body: string): IndexFile[] | undefined {
  const files = readJson(body, pageSchema)?.files
  return files?.map(({ filename: name, url, hashes }) => ({ name, url, sha256: hashes.sha256 }))
}

/** A tag that is not closed ends with the page. Otherwise its end would be looked for again from each later sign. */
function linksIn(page: string): IndexFile[] {
  return [...page.matchAll(/<a ([^>]*)>?([^<]*)/g)].flatMap(([, attributes, name]) => {
    const url = /href="([^"]+)"/.exec(attributes!)?.[1]?.replaceAll('&amp;', '&')
    if (url === undefined) return []
    return { name: name!.trim(), url, sha256: /#sha256=([0-9a-f]{64})/.exec(url)?.[1] }
  })
}

function filesOf(version: string, files: readonly IndexFile[]): IndexFile[] {
  const wheels = files.filter(({ name }) => name.endsWith('.whl') && name.split('-')[1] === version)
  const sources = files.filter(({ name }) => /-([^-]+)\.(tar\.gz|zip)$/.exec(name)?.[1] === version)
  return [...wheels, ...sources]
}

const machines: { readonly [arch: string]: string } = { x64: 'x86_64', arm64: 'aarch64' }

/** A wheel for this kind of Linux, else one for any machine, else the source. Only the job knows its Python version. */
function bestFor(arch: string, files: readonly IndexFile[]): IndexFile | undefined {
  const own = new RegExp(`-manylinux[^-]*_${machines[arch] ?? arch}[^-]*\\.whl$`)
  const kinds = [own, /-any\.whl$/, /\.(tar\.gz|zip)$/]
  const matches = kinds.map((kind) => files.filter(({ name }) => kind.test(name)))
  const [native = []] = matches
  const byPython = new Map(
    native.map((file) => [file.name.split('-').slice(-3, -1).join('-'), file]),
  )
  if (byPython.size <= 1) return matches.flat()[0]
  const portable = native.find(({ name }) => name.includes('-abi3-')) ?? matches[1]![0]
  if (portable !== undefined) return portable
  const choices = [...byPython]
    .slice(-choicesMax)
    .map(([python, { sha256 }]) => `${python} ${sha256 ?? ''}`.trim())
  throw new ArtifactFailure(
    'artifact-missing',
    `the release has a wheel for each Python version, so choose one with sha256: ${choices.join(', ')}`,
  )
}
