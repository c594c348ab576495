/** Where packages come from: those that come with Starling, a file or a directory, or a URL. */

import { readdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { misspelt } from '../../../protocol/base/nearest.ts'
import { readTextFile } from '../../base/decode-text.ts'
import { http } from '../../base/http.ts'
import { Slices } from '../../base/slices.ts'
import { checkPackage, type Package, PackageFailure, yamlOf } from './package.ts'

const ownDirectory = fileURLToPath(new URL('./catalog/', import.meta.url))
/** The build writes it. The first large YAML file that an agent parses would block it for almost 0.1 s. */
const parsedCatalog = new URL('./catalog.json', import.meta.url)
const isPackageFile = /\.ya?ml$/
/** A package with 1,000 artifacts has some 200 KB. */
const bytesMax = 1024 * 1024
const answerMs = 30_000

/** The catalog is a part of the program, so it never changes. */
let catalog: Promise<readonly Package[]> | undefined

/** Returns the packages in the order of their names. All callers get the same objects. */
export function listPackages(): Promise<readonly Package[]> {
  catalog ??= readCatalog().catch((error) => {
    catalog = undefined
    throw error
  })
  return catalog
}

async function readCatalog(): Promise<Package[]> {
  const parsed = await readFile(parsedCatalog, 'utf8').catch(() => undefined)
  if (parsed !== undefined) return JSON.parse(parsed)
  const packages: Package[] = []
  const slices = new Slices()
  for (const path of (await ownPackages()).values()) {
    packages.push(await readFrom(path))
    await slices.pauseIfDue()
  }
  return packages
}

/** The paths of those that come with Starling, by their names. */
async function ownPackages(): Promise<Map<string, string>> {
  const entries = (await readdir(ownDirectory)).sort()
  return new Map(
    entries.map((entry) => [entry.replace(isPackageFile, ''), join(ownDirectory, entry)]),
  )
}

/** `where` is the name of a package that comes with Starling, the path of a file, or a URL. */
export async function findPackage(where: string): Promise<Package> {
  if (/^https?:\/\//.test(where))
    return await assemble(where, await download(where), (name) =>
      download(new URL(name, where).href),
    )
  if (where.includes('/') || isPackageFile.test(where)) return await readFrom(where)
  return await findOwnPackage(where).catch(async (error: Error) => {
    const file = await fileNamedAs(where)
    if (file === undefined) throw error
    throw new PackageFailure(
      `no package ${where} comes with Starling; for the one here write ./${file}`,
    )
  })
}

/** Somebody may have meant a file or a directory here, and have left out that it is one. */
async function fileNamedAs(name: string): Promise<string | undefined> {
  for (const [file, isThere] of [
    [`${name}.yaml`, `${name}.yaml`],
    [`${name}.yml`, `${name}.yml`],
    [name, join(name, 'package.yaml')],
  ] as const)
    if ((await stat(isThere).catch(() => undefined))?.isFile()) return file
  return undefined
}

/** One that comes with Starling. */
export async function findOwnPackage(name: string): Promise<Package> {
  const known = await ownPackages()
  const path = known.get(name)
  if (path !== undefined) return await readFrom(path)
  const names = [...known.keys()]
  const meant = misspelt(name, names)
  const hint = meant === undefined ? '.' : `; did you mean ${meant}?`
  throw new PackageFailure(
    `no package ${name} comes with Starling${hint} There are ` +
      `${names.join(', ')}. A path with a / is a file of your own`,
  )
}

/** A package with files beside it is named by its directory. */
export async function packageFileOf(path: string): Promise<string> {
  const isDirectory = (await stat(path).catch(() => undefined))?.isDirectory()
  return isDirectory ? join(path, 'package.yaml') : path
}

async function readFrom(path: string): Promise<Package> {
  const file = await packageFileOf(path)
  return await assemble(file, await readText(file), (name) => readText(join(dirname(file), name)))
}

/** `read` gets the files beside the package. */
export async function assemble(
  source: string,
  written: string,
  read: (name: string) => Promise<string>,
): Promise<Package> {
  const given = yamlOf(source, written)
  const file = fileNamedBy(Object(given).versions, 'versions')
  const whole =
    file === undefined ? given : { ...Object(given), versions: yamlOf(file, await read(file)) }
  return await withFiles(checkPackage(source, whole), read)
}

/** The file with the versions of a package, if it has one. Job files have none. */
export function versionsFileOf(path: string, written: string): string | undefined {
  if (!/^versions:/m.test(written)) return undefined
  const name = fileNamedBy(Object(yamlOf(path, written)).versions, 'versions')
  return name && join(dirname(path), name)
}

function fileNamedBy(value: unknown, subject: string): string | undefined {
  const { file } = Object(value) as { file?: unknown }
  if (file === undefined || (typeof file === 'string' && /^\w[\w.-]*$/.test(file))) return file
  throw new PackageFailure(`${subject} has to name a file beside the package`)
}

async function readText(file: string): Promise<string> {
  try {
    return readTextFile(file)
  } catch (error) {
    throw new PackageFailure(`${file} cannot be read: ${(error as Error).message}`)
  }
}

/** A value that is `{ file: NAME }` becomes the text of the file of that name beside the package. */
async function withFiles(found: Package, read: (name: string) => Promise<string>) {
  const values = Object.entries(found.values).map(async ([name, value]) => {
    const file = fileNamedBy(value, `the value ${name}`)
    if (file === undefined) return [name, value] as const
    return [name, { text: await read(file) }] as const
  })
  return { ...found, values: Object.fromEntries(await Promise.all(values)) }
}

async function download(url: string): Promise<string> {
  const answer = await fetch(url, { signal: AbortSignal.timeout(answerMs) }).catch((error) => {
    throw new PackageFailure(`${url} cannot be reached: ${error.cause?.message ?? error.message}`)
  })
  if (!answer.ok)
    throw new PackageFailure(
      `${url} answers ${answer.status} ${http.STATUS_CODES[answer.status] ?? ''}`,
    )
  const written = await answer.text()
  if (written.length > bytesMax) throw new PackageFailure(`${url} is too large for a package`)
  return written
}
