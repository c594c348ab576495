/**
 * Serves the console: a page, its scripts and its looks, as `scripts/build.mjs` has built them. They hold no state of
 * the cluster, so they need no token. What the page shows it asks of the API, like any other client.
 */
import { randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { extname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyInstance, FastifyReply } from 'fastify'
import { RequestProblem } from './problem.ts'

/**
 * An agent that runs from its sources finds what was built before. It has to look there first, since the console's
 * sources, which no browser can run, are where a built agent has the console.
 */
const places = ['../../dist/node/console/', '../console/'].map(
  (path) => new URL(path, import.meta.url),
)

const mediaTypes: { readonly [extension: string]: string } = {
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
}

/** Names of files carry a hash of their content, so a browser may keep them. */
const forever = 'public, max-age=31536000, immutable'

/** Nobody waits longer for the page because other agents are slow. */
const othersTimeoutMs = 200

/** Another agent, with whose console the page goes on when this agent is gone. */
export interface Other {
  readonly api: string
}

export function serveConsole(app: FastifyInstance, others: () => Promise<readonly Other[]>): void {
  const open = { config: { open: true } }
  app.get('/', open, async (_request, reply) => {
    const nonce = randomBytes(16).toString('base64')
    const text = (await read('index.html')).toString().replace('NONCE', nonce)
    const known = await Promise.race([others(), sleep(othersTimeoutMs, [], { ref: false })])
    secure(reply, [
      `connect-src ${["'self'", ...known.map(({ api }) => new URL(api).origin)].join(' ')}`,
      "script-src 'self'",
      `style-src 'self' 'nonce-${nonce}'`,
      "frame-src 'self'",
      "frame-ancestors 'none'",
    ])
    return reply.type('text/html; charset=utf-8').header('cache-control', 'no-store').send(text)
  })
  app.get('/terminal.html', open, async (_request, reply) => {
    // The terminal writes styles and knows no nonce, so it has a document of its own, which alone allows that.
    secure(reply, [
      "connect-src 'self'",
      "script-src 'self'",
      "style-src 'self' 'unsafe-inline'",
      "frame-ancestors 'self'",
    ])
    return reply.type('text/html; charset=utf-8').send(await read('terminal.html'))
  })
  app.get<{ Params: { file: string } }>('/assets/:file', open, async (request, reply) => {
    const { file } = request.params
    const type = mediaTypes[extname(file)]
    if (type === undefined || !/^[\w.-]+$/.test(file)) return reply.callNotFound()
    const packing = /\.(js|css)$/.test(file)
      ? packingFor(request.headers['accept-encoding'])
      : undefined
    if (packing !== undefined) reply.header('content-encoding', packing.name)
    const content = await read(`assets/${file}${packing?.ending ?? ''}`)
    reply.headers({ 'x-content-type-options': 'nosniff', vary: 'accept-encoding' })
    return reply.type(type).header('cache-control', forever).send(content)
  })
}

/** The best first. The build has made a file for each. */
const packings = [
  { name: 'br', ending: '.br' },
  { name: 'gzip', ending: '.gz' },
]

function packingFor(accepted: string | string[] | undefined) {
  const names = String(accepted ?? '').split(/[ ,]+/)
  return packings.find(({ name }) => names.includes(name))
}

function secure(reply: FastifyReply, rules: readonly string[]): void {
  const always = ["default-src 'none'", "img-src 'self' data:", "font-src 'self'"]
  const policy = [...always, "base-uri 'none'", "form-action 'none'", ...rules].join('; ')
  reply.header('content-security-policy', policy)
  reply.header('x-content-type-options', 'nosniff')
  reply.header('referrer-policy', 'no-referrer')
}

async function read(file: string): Promise<Buffer> {
  for (const place of places) {
    const content = await readFile(new URL(file, place)).catch(() => undefined)
    if (content !== undefined) return content
  }
  throw new RequestProblem(
    'not-found',
    'this agent has no such page; `npm start` builds the console',
  )
}
