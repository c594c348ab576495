/**
 * The keys of a cluster, from its key file. Usually there is one. While it is replaced there are two: the first is used
 * to seal secrets and to prove membership, and what was proved with any of them is accepted. So agents with the old and
 * with the new key first can meet.
 *
 * A key that was used once stays in the file as a `former` one, and opens what it has sealed. So no secret is lost if
 * an agent was off or cut off during a rotation. Nobody becomes a member with a former key.
 *
 * The file is text: a comment, a line `cluster NAME`, then one key a line. Files of older releases may lack the name,
 * which then follows from the key.
 */
import { readFile } from 'node:fs/promises'
import { AgentError } from '../../base/errors.ts'
import { writeSecret } from '../../base/secret-file.ts'
import { keyName, newClusterKey, parseClusterKey } from './cluster-key.ts'

export interface Keyring {
  /** The name of the cluster. It never changes: the network's protocols and Docker's labels contain it. */
  readonly cluster: string
  /** Members prove one of these to each other. The first is in use. */
  readonly keys: readonly [Uint8Array, ...Uint8Array[]]
  /** Keys that were used before, the last one first. Some may still be accepted. */
  readonly former: readonly Uint8Array[]
}

const header = '# Starling cluster key. Keep it secret.'
/** An old key, a new one, and as many again for a replacement that was broken off. Each costs a handshake some µs. */
export const keysMax = 4
/** So many former keys are always kept. Older agents refuse a file with more, so further ones look like comments. */
export const formerMax = 8
/** Further ones stay while something may be encrypted with them. A handover has room for this many. */
export const formerLimit = 48

export function newKeyring(): Keyring {
  const key = newClusterKey()
  return { cluster: keyName(key), keys: [key], former: [] }
}

export async function writeKeyring(file: string, keyring: Keyring): Promise<void> {
  try {
    await writeSecret(file, formatKeyring(keyring))
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const detail = `the key cannot be written to ${file}: ${message}`
    throw new AgentError(code === 'ENOSPC' ? 'disk-full' : 'data-unusable', detail, error)
  }
}

export function formatKeyring({ cluster, keys, former }: Keyring): string {
  const hex = (key: Uint8Array) => Buffer.from(key).toString('hex')
  const formerLines = former.map((key, i) => `${i < formerMax ? '' : '#+'}former ${hex(key)}`)
  return [header, `cluster ${cluster}`, ...keys.map(hex), ...formerLines, ''].join('\n')
}

/** Undefined where there is no such file. */
export async function readKeyring(file: string): Promise<Keyring | undefined> {
  const text = await readFile(file, 'utf8').catch((error) => {
    if (error.code === 'ENOENT') return undefined
    const detail = `the key file ${file} cannot be read: ${error.message}`
    throw new AgentError('key-invalid', detail, error)
  })
  if (text === undefined) return undefined
  const keyring = parseKeyring(text)
  if (keyring !== undefined) return keyring
  throw new AgentError(
    'key-invalid',
    `${file} contains no cluster key: ${whatInstead(text.trim())}. Copy the key file of the cluster; ` +
      'for a new cluster `starling init` creates one',
  )
}

function whatInstead(text: string): string {
  if (text === '') return 'it is empty'
  if (/^[A-Za-z0-9_-]{32}$/.test(text)) return 'it looks like an API token, not a cluster key'
  return '32 bytes as 64 hexadecimal digits are expected'
}

export function parseKeyring(text: string): Keyring | undefined {
  const lines = text.split('\n').map((line) => line.trim())
  const written = lines.filter((line) => line !== '' && !line.startsWith('#'))
  const [, name] = /^cluster ([0-9a-f]{12})$/i.exec(written[0] ?? '') ?? []
  const rest = name === undefined ? written : written.slice(1)
  const isFormer = (line: string) => /^former /i.test(line)
  const keys = parseKeys(rest.filter((line) => !isFormer(line)))
  const usual = rest.filter(isFormer)
  const further = lines.filter((line) => line.startsWith('#+former '))
  const former = parseKeys([...usual, ...further].map((line) => line.replace(/^\S+ /, '')))
  const [key, ...others] = keys ?? []
  if (key === undefined || former === undefined) return undefined
  if (others.length >= keysMax || usual.length > formerMax || former.length > formerLimit)
    return undefined
  if (name === undefined && others.length > 0) return undefined
  return { cluster: name?.toLowerCase() ?? keyName(key), keys: [key, ...others], former }
}

/** Undefined if one of the lines is no key. */
function parseKeys(lines: readonly string[]): Uint8Array[] | undefined {
  const keys = lines.flatMap((line) => parseClusterKey(line) ?? [])
  return keys.length === lines.length ? keys : undefined
}
