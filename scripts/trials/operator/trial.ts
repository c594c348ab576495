/** Two pods of an operator on controller-runtime go through seeded faults, on three machines with the mesh on. */
import assert from 'node:assert/strict'
import { Random } from '../../../protocol/base/random.ts'
import { run as starling } from '../../testbed/client/command-line.ts'
import { whyNoEngine } from '../../testbed/docker-engine.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { logs, ServicesBed, say } from '../services/bed.ts'
import { untilCachesEqual, untilConverged } from './checks.ts'
import { faults } from './faults.ts'
import { buildOperator, installOperator } from './install.ts'
import { Sites } from './sites.ts'

const faultCount = 20
const siteCount = 3

/** Every type of fault comes once before any is repeated. */
function schedule(random: Random): string[] {
  const only = new RegExp(process.env.ONLY ?? '')
  const names = Object.keys(faults).filter((name) => only.test(name))
  assert.ok(names.length > 0, `$ONLY matches none of: ${Object.keys(faults).join(', ')}`)
  const scheduled: string[] = []
  while (scheduled.length < faultCount) scheduled.push(...random.shuffle([...names]))
  return scheduled.slice(0, faultCount)
}

async function injectFaults(bed: ServicesBed, names: string[], random: Random): Promise<void> {
  const sites = new Sites(random)
  await untilConverged(bed, sites)
  for (let i = 0; i < siteCount; i++) await sites.create(bed.cluster.agents[0]!)
  let replicas = await untilConverged(bed, sites)
  const unequal: number[] = []
  for (const [i, name] of names.entries()) {
    say(`fault ${i + 1} of ${names.length}: ${name}`)
    const before = replicas.map(({ startedAt }) => startedAt)
    await faults[name]!({ bed, sites, random, replicas })
    const endedAt = performance.now()
    replicas = await untilConverged(bed, sites)
    const seconds = ((performance.now() - endedAt) / 1000).toFixed(1)
    // A new process lists again, so only a cache from before the fault tests the watches.
    const kept = replicas.filter(({ startedAt }) => before.includes(startedAt)).length
    say(`  converged after ${seconds} s, with ${kept} of 2 caches from before the fault`)
    // A wrong cache fails the trial, but the remaining faults can still run.
    await untilCachesEqual(bed).catch(({ message }: Error) => {
      unequal.push(i + 1)
      say(`  FAILED: ${message}`)
    })
  }
  assert.ok(
    unequal.length === 0,
    `a cache differed from a new list after faults ${unequal.join(', ')}`,
  )
}

export async function tryOperator(seed: number): Promise<boolean> {
  const obstacle = whyNoNetBed() ?? whyNoEngine()
  if (obstacle !== undefined) throw new Error(obstacle)
  const random = new Random(seed)
  const names = schedule(random)
  buildOperator()
  const bed = new ServicesBed()
  try {
    await bed.start()
    const token = (await starling(`token --key ${bed.cluster.keyFile}`, {})).out.trim()
    for (const agent of bed.cluster.agents) agent.token = token
    await installOperator(bed)
    await injectFaults(bed, names, random)
    say(`passed with SEED=${seed}`)
    return true
  } catch (error) {
    say(`FAILED with SEED=${seed}: ${(error as Error).message}`)
    return false
  } finally {
    await bed.stop()
    say(`The logs are in ${logs}`)
  }
}
