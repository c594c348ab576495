/** Real programs that depend on Services, Endpoints and pod addresses, each through the loss of its agent. */
import { whyNoEngine } from '../../testbed/docker-engine.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { logs, ServicesBed, say } from './bed.ts'
import { tryPatroni } from './patroni.ts'
import { tryWatchers } from './watchers.ts'

const parts = { 'traefik and prometheus': tryWatchers, patroni: tryPatroni }

export async function tryServices(): Promise<boolean> {
  const obstacle = whyNoNetBed() ?? whyNoEngine()
  if (obstacle !== undefined) throw new Error(obstacle)
  const only = new RegExp(process.env.ONLY ?? '')
  const bed = new ServicesBed()
  try {
    await bed.start()
    await bed.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })
    for (const [name, part] of Object.entries(parts).filter(([name]) => only.test(name))) {
      say(name)
      await part(bed)
    }
    say('passed')
    return true
  } catch (error) {
    say(`FAILED: ${(error as Error).message}`)
    return false
  } finally {
    await bed.stop()
    say(`The logs are in ${logs}`)
  }
}
