/** `shards`: how many nodes hold the allocations of a job. */
import { type Command, InvalidArgumentError } from 'commander'
import { limits } from '../../protocol/base/limits.ts'
import type { Written } from '../api/shapes.ts'
import { CommandFailure } from '../client/failure.ts'
import { describeShards } from '../client/shards.ts'
import type { ShardStatus } from '../features/shards/routes.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'

interface Options extends CommonOptions {
  readonly holders?: number | 'all'
}

export function addShards(program: Command): void {
  reading(program, 'shards [job]', "Show or set how many nodes hold a job's allocations")
    .option(
      '--holders <count>',
      `set it for all jobs: 2 to ${limits.shardHolders}, or "all"`,
      readHolders,
    )
    .act(async (client, job: string | undefined, { holders, json }: Options) => {
      if (holders !== undefined && job !== undefined)
        throw new CommandFailure('--holders applies to all jobs: leave out the job')
      if (holders !== undefined)
        await client.put<Written>('/v1/shards', { holders: holders === 'all' ? null : holders })
      const status = await client.get<ShardStatus>('/v1/shards', { job })
      if (json) return printJson(status)
      print(`${describeShards(status)}\n`)
      if (status.job) print(`${job} is held by ${status.job.holders?.join(', ') ?? 'all nodes'}.\n`)
    })
}

function readHolders(text: string): number | 'all' {
  if (text === 'all') return text
  const count = /^\d+$/.test(text) ? Number(text) : 0
  if (count >= 2 && count <= limits.shardHolders) return count
  throw new InvalidArgumentError(`expected a number from 2 to ${limits.shardHolders}, or "all".`)
}
