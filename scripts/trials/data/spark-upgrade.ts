/** Spark requires its secret, gets a new version, and then loses a worker's machine during a job. */

import assert from 'node:assert/strict'
import { keepDownloads } from '../../cluster/downloads.ts'
import { frugalJava } from '../../cluster/frugal-java.ts'
import { runningOf } from '../../testbed/client/shapes.ts'
import { step } from '../compose/bed.ts'
import { type Bed, eventually, hasProcess } from './bed.ts'
import { kill } from './steps.ts'
import { installWith, withZonedBed } from './zoned-bed.ts'

const versions = ['4.2.1', '4.3.0'] as const
const options = { memory: 512, driver: 512, disk: 256, auth: true, java: frugalJava }

const program = `import time
from pyspark import SparkContext

def slowly(number):
    time.sleep(3)
    return number

context = SparkContext()
print(context.version, context.parallelize(range(12), 12).map(slowly).sum())
`

export async function trySparkUpgrade(): Promise<boolean> {
  for (const version of versions) await keepDownloads('spark', { version })
  const [from, to] = versions
  return await withZonedBed(async (bed) => {
    bed.write('sum.py', program)
    await step(`install ${from}`, () => installWith(bed, 'spark', { ...options, version: from }))
    await step('a job runs', () => sum(bed, from))
    await step('a driver without the secret is refused', () =>
      assert.rejects(
        bed.say('package run spark submit --conf spark.authenticate=false @sum.py'),
        /Expected SaslMessage|masters are unresponsive/,
      ),
    )
    await step(`upgrade to ${to}`, () => installWith(bed, 'spark --upgrade --yes', { version: to }))
    await step("a job survives the death of a worker's machine", () =>
      Promise.all([sum(bed, to), killWorker(bed)]),
    )
    return true
  })
}

async function sum(bed: Bed, version: string): Promise<void> {
  assert.equal(await bed.say('package run spark submit @sum.py'), `${version} 66\n`)
}

async function killWorker(bed: Bed): Promise<void> {
  const [master] = await runningOf(bed.first, 'spark')
  const victim = bed.cluster.agents.slice(1).find(({ name }) => name !== master!.node)!
  await eventually(() => hasProcess(victim, /pyspark\.daemon/), 'the worker runs a task')
  await kill(bed, victim)
}
