/**
 * An engine gives a loaded image the names that its file has. So a job could bring its own `postgres:17`, and the jobs
 * of others would run that. The files of `starling push --image` have no names, and all others are refused.
 */
import { createReadStream } from 'node:fs'
import { basename } from 'node:path'
import { text } from 'node:stream/consumers'
import { readEntries } from '../../../../base/archive/entries.ts'
import { RuntimeFailure } from '../../runtime.ts'

/**
 * The files in which the formats of Docker and OCI have names, and what a name looks like there. The engine takes any
 * case of a key by the rules of Unicode, as the flags `iu` do. So `ſ` stands for `s`.
 */
const naming = new Map([
  ['manifest.json', /"repotags"\s*:(?!\s*(null|\[\s*\]))/iu],
  ['index.json', /image\.name|ref\.name/iu],
  ['repositories', /"/],
])
/** These files list the layers, at 300 bytes each, and an image has at most 127. */
const listBytesMax = 1024 * 1024

/** Rejects with the code `image-missing` if the file names an image, or could hide a name. */
export async function requireNameless(path: string): Promise<void> {
  await lookForNames(path).catch(({ message }: Error) => {
    const advice = 'create the file with `starling push --image`'
    throw new RuntimeFailure('image-missing', `image rejected: ${message}; ${advice}`, true)
  })
}

async function lookForNames(path: string): Promise<void> {
  // The engine would unpack such a file first, and find other entries than we do.
  const beginning = await text(createReadStream(path, { end: 3 }))
  if (!/^(?!BZh)[ -~]{4}$/.test(beginning)) throw new Error('the file is not a plain tar archive')
  await readEntries(createReadStream(path), async ({ name, type, size = 0 }, content) => {
    const file = basename(name)
    const isOdd = /(^|\/)\.\.(\/|$)|\/\.\/*$/.test(name)
    if (!naming.has(file) && !isOdd) return
    if (isOdd || type !== 'file' || size > listBytesMax || namesAnImage(file, await text(content)))
      throw new Error(`its ${name} could take the name of another image`)
  })
}

/** `file` is one of those in `naming`. The engine reads its JSON with escapes. */
export function namesAnImage(file: string, json: string): boolean {
  const letter = (_: string, code: string) => String.fromCharCode(Number.parseInt(code, 16))
  return naming.get(file)!.test(json.replace(/\\u([0-9a-f]{4})/gi, letter))
}
