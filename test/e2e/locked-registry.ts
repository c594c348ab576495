/**
 * An npm registry on the loopback with the packages of our lock file, which it takes from npm's cache. `--offline`
 * would not do: an install from a lock file does not cache the metadata that an install without one needs.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { root } from '../../scripts/cluster/checkout.ts'

interface Locked {
  readonly name?: string
  readonly version: string
  readonly integrity: string
}

const packages: { [path: string]: Locked } = JSON.parse(
  readFileSync(join(root, 'package-lock.json'), 'utf8'),
).packages

function versionsOf(name: string, url: string): [string, object][] {
  return Object.entries(packages)
    .filter(([path, locked]) => (locked.name ?? path.split('node_modules/').at(-1)) === name)
    .map(([, { integrity, ...locked }]) => {
      const digest = Buffer.from(integrity.replace('sha512-', ''), 'base64').toString('hex')
      return [
        locked.version,
        { ...locked, name, dist: { integrity, tarball: `${url}/${digest}.tgz` } },
      ]
    })
}

/** Undefined if there is no such tarball or package. */
function answerTo({ url, headers }: IncomingMessage, cache: string): Buffer | string | undefined {
  const [, ...digest] = /^\/(\w\w)(\w\w)(\w{124})\.tgz$/.exec(url!) ?? []
  if (digest.length > 0) {
    const file = join(cache, '_cacache/content-v2/sha512', ...digest)
    return existsSync(file) ? readFileSync(file) : undefined
  }
  const name = decodeURIComponent(url!.slice(1))
  const versions = versionsOf(name, `http://${headers.host}`)
  if (versions.length === 0) return undefined
  return JSON.stringify({ name, 'dist-tags': {}, versions: Object.fromEntries(versions) })
}

/** Resolves with its URL. It does not keep the process alive. */
export async function serveLockedPackages(): Promise<string> {
  const cache = execFileSync('npm', ['config', 'get', 'cache'], { encoding: 'utf8' }).trim()
  const server = createServer((request, response) => {
    const answer = answerTo(request, cache)
    response.writeHead(answer === undefined ? 404 : 200).end(answer)
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
