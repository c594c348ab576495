/**
 * This is the program that replaces an agent, watches the new one, and brings the old one back if that is not well. It
 * belongs to the old version and outlives its agent, so a new version that cannot even start is taken back, too.
 */
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Allocation } from '../../api/allocations.ts'
import type { Cluster } from '../../api/cluster.ts'
import type { Node } from '../../api/nodes.ts'
import { within } from '../../base/within.ts'
import { Client } from '../../client/client.ts'
import { Unreachable } from '../../client/failure.ts'
import { faultIn, type Sight } from './health.ts'
import { ownHome, removeVersionsBut, service } from './installed.ts'
import { failed, type Note, writeUpgradeNote } from './note.ts'
import type { UpgradeStatus } from './status.ts'

/** The agent writes this to the watchdog's standard input. */
export interface Brief {
  readonly id: string
  readonly version: string
  /** This is the directory of the new version. */
  readonly home: string
  readonly data: string
  readonly api: string
  /** These are the ids of the allocations that have to go on. */
  readonly steady: readonly string[]
  readonly startMs: number
  readonly watchMs: number
}

const lookMs = 1000
const startLookMs = 200

const brief = (await json(process.stdin)) as Brief
// Any user can listen at the port while no agent does. So only the token is sent that each agent notes for itself.
process.env.STARLING_DATA = brief.data
const client = new Client(new URL(brief.api), undefined)
const say = (text: string) => process.stderr.write(`upgrade to ${brief.version}: ${text}\n`)
process.stderr.on('error', () => undefined)
const note = await attempt()
say(note.attempt.reason ?? 'the node is healthy, and keeps this version')
writeUpgradeNote(brief.data, note)
process.exit(0)

/** The outcome is noted last. Until then the other nodes wait for this one, and do not take over its tasks. */
async function attempt(): Promise<Note> {
  const first = await look().catch((error: Error) => error)
  if (first instanceof Error) return failed(brief.id, `nothing was changed: ${first.message}`)
  const allocations = first.allocations.filter(({ id }) => brief.steady.includes(id))
  try {
    await start()
    await watch({ ...first, allocations })
    await service(brief.home, ['keep'])
  } catch (error) {
    return failed(brief.id, `${(error as Error).message}; ${await goBack()}`)
  }
  await removeVersionsBut([ownHome, brief.home]).catch((error) => say(error.message))
  return { attempt: { id: brief.id, state: 'well' } }
}

async function start(): Promise<void> {
  const deadline = performance.now() + brief.startMs
  const late = `the new agent did not answer within ${brief.startMs / 1000} s; increase --timeout`
  await service(ownHome, ['try', brief.home], brief.startMs).catch((error: Error) => {
    throw new Error(
      performance.now() < deadline ? `the new agent did not start: ${error.message}` : late,
    )
  })
  do {
    const asked = client.get<Cluster>('/v1/cluster').catch(() => undefined)
    const { ready, version } = (await within(asked, lookMs, () => undefined)) ?? {}
    if (ready && version === brief.version) return
    if (ready) throw new Error(`systemd started ${version}; see \`systemctl cat starling\``)
    await sleep(startLookMs)
  } while (performance.now() < deadline)
  throw new Error(late)
}

/** Rejects with the reason for which the node is not well. A fault that may pass has half of the time for a start. */
async function watch(before: Sight): Promise<void> {
  const end = performance.now() + brief.watchMs
  for (let wellAt = performance.now(); wellAt < end; await sleep(lookMs)) {
    const fault = faultIn(before, await look())
    if (fault === undefined) wellAt = performance.now()
    else if (fault.isFinal || performance.now() - wellAt > brief.startMs / 2)
      throw new Error(fault.reason)
  }
}

async function look(): Promise<Sight> {
  const seen = await within(ask(), brief.startMs / 2, () => undefined).catch((error: Error) => {
    const isGone = error instanceof Unreachable
    throw new Error(
      isGone ? 'the new agent exited' : `the new agent refused a request: ${error.message}`,
    )
  })
  if (seen === undefined)
    throw new Error(`the new agent did not answer for ${brief.startMs / 2000} s`)
  return seen
}

async function ask(): Promise<Sight> {
  const cluster = await client.get<Cluster>('/v1/cluster')
  const node = await client.get<Node>(`/v1/nodes/${cluster.self}`)
  const allocations = await client.list<Allocation>('/v1/allocations', { node: cluster.self })
  const { unreadableJobs } = await client.get<UpgradeStatus>('/v1/upgrade')
  const down = await client.list<Node>('/v1/nodes', { state: 'down' })
  const isMissed = ({ version, awayUntil }: Node) => version === brief.version && !awayUntil
  const downWithVersion = down.filter(isMissed).map(({ name }) => name)
  return { cluster, node, allocations, unreadableJobs, downWithVersion }
}

/** Resolves with the words that tell the operator what runs now. */
async function goBack(): Promise<string> {
  try {
    return (await service(ownHome, ['back'])) || 'the node rolled back'
  } catch (error) {
    return `the old agent did not start either: ${(error as Error).message}`
  }
}
