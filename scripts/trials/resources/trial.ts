/** What a node lends to its tasks, and how it keeps them from each other. */
import { whyNoEngine } from '../../testbed/docker-engine.ts'
import { tryDevices } from './devices.ts'
import { tryLatency } from './latency.ts'

export async function tryResources(): Promise<boolean> {
  const isChosen = (part: string) => new RegExp(process.env.ONLY ?? '').test(part)
  const missing = isChosen('devices') ? whyNoEngine() : undefined
  if (missing !== undefined) throw new Error(missing)
  const areDevicesOk = !isChosen('devices') || (await tryDevices())
  return (!isChosen('latency') || (await tryLatency())) && areDevicesOk
}
