/** `autoscale` and `pools`: how the count of a job follows its load, and the number of nodes the jobs. */

import { type Command, InvalidArgumentError } from 'commander'
import { autoscalerLabel } from '../../protocol/contract/autoscale.ts'
import type { Job } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { stackLabel } from '../compat/compose/stack.ts'
import type { Autoscale } from '../features/autoscale/routes.ts'
import type { ShownPools } from '../features/pools/routes.ts'
import { type CommonOptions, print, printJson, reading, readNumber } from './command.ts'
import { specOf } from './jobs.ts'
import { jobPath } from './names.ts'
import { showAutoscale, showPools } from './text/autoscale.ts'

const targets = ['cpu', 'memory', 'requests', 'concurrency'] as const
const fields = ['min', 'max', ...targets, 'cooldown'] as const

type Options = CommonOptions & { off?: boolean } & {
  [field in (typeof fields)[number]]?: number | string
}

export function addAutoscale(program: Command): void {
  reading(program, 'autoscale <job>', 'Configure or show the autoscaling of a service')
    .option('--min <count>', 'the minimum number of instances; 0 enables scale to zero', readNumber)
    .option('--max <count>', 'the maximum number of instances', readNumber)
    .option('--cpu <percent>', 'target CPU utilization; 0 removes a target', readNumber)
    .option('--memory <percent>', 'target memory utilization', readNumber)
    .option('--requests <count>', 'target requests per second for each instance', readNumber)
    .option(
      '--concurrency <count>',
      'target concurrent requests or connections for each instance',
      readNumber,
    )
    .option('--cooldown <time>', 'the delay before scaling down')
    .option('--off', 'disable autoscaling, and keep the current count')
    .act(async (client, id: string, options: Options) => {
      const isChange = fields.some((field) => options[field] !== undefined)
      if (isChange && options.off) throw new InvalidArgumentError('--off takes no other option')
      if (isChange || options.off) await change(client, id, options)
      if (options.off)
        return options.json ? printJson({}) : print(`autoscaling disabled for ${id}\n`)
      const autoscale = await client.get<Autoscale>(`${jobPath(id)}/autoscale`)
      if (options.json) printJson(autoscale)
      else print(showAutoscale(autoscale, Date.now()))
    })
  reading(program, 'pools', 'Show the state of node autoscaling')
    .option('--plan <file>', 'show what the pools of this file would do; nothing is changed')
    .act(async (client, options: CommonOptions & { plan?: string }) => {
      const pools = options.plan
        ? await plan(client, options.plan)
        : await client.get<ShownPools>('/v1/pools')
      if (options.json) printJson(pools)
      else print(showPools(pools))
    })
}

/** A version that has failed is not tried again for this. */
async function change(client: Client, id: string, options: Options): Promise<void> {
  const { spec: newest, version, deployment } = await client.get<Job>(jobPath(id))
  const owner = newest.labels[autoscalerLabel]
  if (owner !== undefined)
    throw new CommandFailure(
      `the HorizontalPodAutoscaler ${owner} scales ${id}: change that with kubectl`,
    )
  if (newest.labels[stackLabel] !== undefined)
    throw new CommandFailure(
      `the next \`up\` would undo that: give the service x-starling: { autoscale: { min: 1, max: 5, cpu: 70 } }`,
    )
  const runs = deployment?.runs && ((await specOf(client, id, deployment.runs)) as Job['spec'])
  const { count: _, autoscale: __, ...spec } = runs || newest
  const policy: { [field: string]: unknown } = { min: 1, ...newest.autoscale }
  for (const field of fields) policy[field] = options[field] ?? policy[field]
  for (const field of targets) policy[field] ||= undefined
  if (!options.off && policy.max === undefined)
    throw new InvalidArgumentError(`--max is required, because ${id} is not autoscaled yet`)
  const body = options.off ? spec : { ...spec, autoscale: policy }
  await client.ask({
    method: 'PUT',
    path: jobPath(id),
    body,
    headers: { 'if-match': `"${version}"` },
  })
}

async function plan(client: Client, file: string): Promise<ShownPools> {
  const { readYamlFile } = await import('../base/yaml-file.ts')
  const { value: body } = readYamlFile(file, (why) => new CommandFailure(`${file}: ${why}`))
  return await client.post<ShownPools>('/v1/pools/plan', body)
}
