/** What the parts of the trial of outlets share. */

import { until } from '../../cluster/cluster.ts'
import { submit } from '../../testbed/client/allocations.ts'
import { isRunning } from '../../testbed/client/shapes.ts'
import { image } from '../../testbed/docker-engine.ts'
import type { StackBed } from '../compose/bed.ts'
import type { Receivers } from './receivers.ts'

export interface Bed {
  readonly machines: StackBed
  readonly receivers: Receivers
}

export const boundMs = 180_000

export function taskOf(kind: 'process' | 'docker', script: string) {
  const command = ['sh', '-c', script]
  const what = kind === 'docker' ? { docker: { image, args: command } } : { process: { command } }
  return { name: 'main', ...what, stopGrace: '1s' }
}

export function on(node: string) {
  return { constraints: [{ attribute: 'node.name', operator: '=', value: node }] }
}

export async function run({ machines }: Bed, job: { id: string; [field: string]: unknown }) {
  const [first] = machines.cluster.agents
  await submit(first!, job)
  await until(() => isRunning(first!, job.id, Number(job.count ?? 1)), `${job.id} runs`, boundMs)
}

/** Adds up a figure of the outlets whose names begin with the text, over all agents that run. */
export async function figure({ machines }: Bed, name: string, outlet: string): Promise<number> {
  const texts = machines.cluster.running.map(async (each) =>
    (await each.request('GET', '/metrics')).text(),
  )
  return (await Promise.all(texts))
    .flatMap((text) => text.split('\n'))
    .filter((line) => line.startsWith(`starling_outlet_${name}{outlet="${outlet}`))
    .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
}

export function note(text: string): void {
  process.stdout.write(`     ${text}\n`)
}

type Attributes = readonly { key: string; value: { stringValue?: string } }[]

/** Reads an attribute in the JSON that the collector writes. */
export function attribute({ attributes = [] }: { attributes?: Attributes }, name: string) {
  return attributes.find(({ key }) => key === name)?.value.stringValue
}
