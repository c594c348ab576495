/**
 * Gives one core of the release in the working directory the commands that neither its tests nor an agent in a checkout
 * can give it. It runs under `tap.ts`.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Event } from '../../../protocol/contract/event.ts'
import type { Command } from '../../../protocol/contract/request.ts'
import type { Core } from '../../../protocol/core.ts'

const upgrade = {
  id: '0123456789ab',
  version: '9.0.0',
  files: { x64: { sha256: 'a'.repeat(64) } },
  from: ['0.1.0'],
  canary: 'n1',
  isCanaryOnly: false,
  parallel: 1,
  watchMs: 60_000,
  startMs: 20_000,
  begunAt: 1,
  isCancelled: false,
}
const commands = [{ type: 'set-upgrade', upgrade, copies: 1 }] as unknown as Command[]
if (existsSync('protocol/records/network-policy.ts')) {
  const common = { folder: 'shop', isRestored: true, copies: 1 } as const
  commands.push(
    { type: 'set-isolation', isolation: { allow: ['lab'] }, ...common },
    { type: 'set-network-policy', name: 'closed', policy: { match: [], ingress: [] }, ...common },
  )
}

async function give(): Promise<void> {
  const load = (path: string) => import(pathToFileURL(resolve('protocol', path)).href)
  const [{ createCore }, { defaultConfig }] = [await load('core.ts'), await load('base/config.ts')]
  const capacity = { cpu: 1, memory: 1, disk: 0, gpu: 0 }
  const about = { name: 'n1', host: '127.0.0.1', version: '0', awayUntil: null }
  const core: Core = createCore({
    config: defaultConfig,
    self: 'n1',
    seed: 1,
    seal: { sign: () => new Uint8Array(64), verify: () => true },
    journal: [],
    node: { ...about, addresses: [], labels: {}, capacity, runtimes: [] },
  })
  const step = (event: Event): void => {
    for (const effect of core.step(event, 1))
      if (effect.type === 'persist') step({ type: 'persisted', id: effect.id })
  }
  step({ type: 'tick' })
  for (const [request, command] of commands.entries())
    step({ type: 'request-received', request, command })
}

// The first release had none of these commands.
if (existsSync('protocol/records/upgrade.ts')) await give()
