/** Asks the cloud about this machine, once, before the agent starts. */
import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { AgentError } from '../../base/errors.ts'
import { joinProblem } from '../../cluster/network/join/problem.ts'
import { type CloudName, cloudOfVendor, loadCloud, type Machine, type Spot } from './cloud.ts'

export interface InCloud {
  readonly labels: { readonly [key: string]: string }
  readonly spot?: Spot | undefined
}

/** The network of a machine that has just booted may need a moment. */
const tries = 3
const pauseMs = 1000
/** A label of `--labels` may be as long. */
const labelLength = 256

/**
 * With `auto` the firmware says which cloud it is, so a machine in none sends nothing. If the cloud does not answer,
 * this rejects with an AgentError: an agent that started without its labels would lose the tasks that ask for them.
 */
export async function describeMachine(given: CloudName | 'auto'): Promise<InCloud> {
  const cloud = given === 'auto' ? await detectCloud() : given
  if (cloud === undefined) return { labels: {} }
  const { region, zone, type, spot } = await askPatiently(cloud)
  const all = { cloud, region, zone, 'machine-type': type, spot: String(spot !== undefined) }
  const known = Object.entries(all).flatMap(([key, value]) =>
    value ? [[key, value.trim().slice(0, labelLength)]] : [],
  )
  return { labels: Object.fromEntries(known), spot }
}

/** On EC2's older instance types the vendor is Xen, and the machine's UUID begins with `ec2`. */
export async function detectCloud(sys = '/sys'): Promise<CloudName | undefined> {
  const read = (file: string): Promise<string> => readFile(`${sys}/${file}`, 'utf8').catch(() => '')
  const cloud = cloudOfVendor((await read('class/dmi/id/sys_vendor')).trim())
  return cloud ?? (/^ec2/i.test(await read('hypervisor/uuid')) ? 'aws' : undefined)
}

async function askPatiently(name: CloudName): Promise<Machine> {
  const cloud = await loadCloud(name)
  for (let tried = 1; ; tried++)
    try {
      return await cloud.describe()
    } catch (error) {
      const { reason, advice } = joinProblem(error)
      if (tried === tries)
        throw new AgentError('cloud-silent', `${reason}; ${advice}, or leave out --cloud`, error)
      await sleep(pauseMs)
    }
}
