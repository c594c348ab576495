/** A data service grows, shrinks and restarts, with the mesh and process isolation. No write may fail. */

import assert from 'node:assert/strict'
import { chmodSync } from 'node:fs'
import type { Allocation } from '../../../node/api/allocations.ts'
import { keepDownloads } from '../../cluster/downloads.ts'
import { frugalJava } from '../../cluster/frugal-java.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { Client } from '../client.ts'
import { step } from '../compose/bed.ts'
import { Bed, eventually, patience } from './bed.ts'

interface Service {
  readonly options: string
  /** The package of PyPI that the client needs. */
  readonly library: string
  /** Throws unless all replicas are on the first three instances, and the service knows of no other. */
  checkShrunk(bed: Bed): Promise<void>
}

const services = {
  kafka: {
    options: '--set disk=1024',
    library: 'kafka-python==3.0.13',
    async checkShrunk(bed) {
      const topics = await bed.say('package run kafka topics --describe')
      const lists = [...topics.matchAll(/(?:Replicas|Isr): ([\d,]+)/g)]
      const brokers = new Set(lists.map(([, list]) => list!.split(',').sort().join()))
      assert.deepEqual([...brokers], ['0,1,2'])
    },
  },
  cassandra: {
    options: `--set disk=1024 --set heap=512 --set 'java=${frugalJava}'`,
    library: 'cassandra-driver==3.30.1',
    checkShrunk: (bed) => requireRing(bed, 3),
  },
} satisfies Record<string, Service>

export async function tryScaling(name: keyof typeof services): Promise<boolean> {
  assert.ifError(whyNoNetBed())
  const { options, library, checkShrunk } = services[name]
  await keepDownloads(name)
  const bed = new Bed()
  const { directory } = bed.cluster
  let client: Client | undefined
  try {
    chmodSync(directory, 0o755)
    for (let i = 0; i < 4; i++) await bed.addMachine(['--processes', 'isolated'])
    await bed.say('mesh on --wait')
    await step('install', () => bed.say(`install ${name} ${options} ${patience}`))
    await step('scale to 4', () => bed.say(`scale ${name} 4 --wait ${patience}`))
    if (name === 'cassandra') await requireRing(bed, 4)
    // Only data that is created now is certain to be on the fourth instance, too.
    const wrap = [
      ...bed.network.options.wrap(0),
      'env',
      'PAUSE=0.1',
      `STARLING_TOKEN=${bed.first.token}`,
    ]
    client = new Client(directory, { name, library, password: '', apis: [bed.first.api], wrap })
    await eventually(() => client!.confirmed > 0, 'the client writes')
    await step('scale to 1 is refused', () => requireRefusal(bed, name))
    await step('scale to 3, while an agent is killed', () => shrink(bed, name))
    await step('all replicas are on three instances', () => checkShrunk(bed))
    await step('rolling restart', () => bed.say(`restart ${name} --wait ${patience}`))
    await step('scale to 4 with the old volume', () =>
      bed.say(`scale ${name} 4 --wait ${patience}`),
    )
    const account = await client.finish()
    process.stdout.write(`${JSON.stringify(account)}\n`)
    return account.lost === 0 && account.failed === 0 && !account.unread
  } finally {
    client?.kill()
    await bed.stop()
  }
}

async function requireRing(bed: Bed, count: number): Promise<void> {
  const status = await bed.say('package run cassandra status')
  assert.deepEqual(status.match(/^[UD?][NLJM]\b/gm), Array(count).fill('UN'), status)
}

async function running({ first }: Bed, name: string): Promise<Allocation[]> {
  const { items } = await first.get<{ items: Allocation[] }>(`/v1/jobs/${name}/allocations`)
  return items.filter(({ state }) => state === 'running')
}

async function requireRefusal(bed: Bed, name: string): Promise<void> {
  const ids = async (): Promise<string[]> => (await running(bed, name)).map(({ id }) => id)
  const before = await ids()
  await assert.rejects(bed.say(`scale ${name} 1`), /refused: \w/)
  await bed.say(`scale ${name} 4 --wait ${patience}`)
  assert.deepEqual(await ids(), before)
}

async function shrink(bed: Bed, name: string): Promise<void> {
  await bed.say(`scale ${name} 3`)
  const { node, handoff } = (await running(bed, name)).find(({ slot }) => slot === 3)!
  process.stdout.write(`     ${handoff!.message}\n`)
  const agent = bed.cluster.agents.find((each) => each.name === node)!
  await agent.kill()
  agent.start()
  await bed.cluster.whole()
  await bed.say(`scale ${name} 3 --wait ${patience}`)
}
