/** `top`: what nodes, jobs and allocations use now, shown again and again on a terminal. */

import { setTimeout as delay } from 'node:timers/promises'
import type { Command } from 'commander'
import type { HostUsage } from '../../api/host-usage.ts'
import type { Node } from '../../api/nodes.ts'
import type { Usage } from '../../api/usage.ts'
import type { Client } from '../../client/client.ts'
import { ignoreStatus, Unreachable } from '../../client/failure.ts'
import { pathOf } from '../../client/requests.ts'
import { print, printJson, reading } from '../command.ts'
import { jobPath, readFolder } from '../names.ts'
import { readTime } from '../time-option.ts'
import { type HistoryOptions, printHostHistory, printJobHistory } from './history.ts'
import { type Load, loadOf } from './load.ts'
import { showLoad } from './show.ts'

interface TopOptions extends HistoryOptions {
  once?: boolean
}

const refreshMs = 2000

export function addTop(program: Command): void {
  reading(program, 'top [job]', 'Show the resource usage of nodes and jobs')
    .option('--once', 'print once and exit (default in a pipe)')
    .option(
      '--since <time>',
      'draw graphs of the hosts or the job since 6h ago, or a timestamp',
      readTime,
    )
    .option('--node <name>', 'only this node')
    .act(async (client, job: string | undefined, options: TopOptions) => {
      if (options.since !== undefined)
        return job === undefined
          ? await printHostHistory(client, options)
          : await printJobHistory(client, job, options)
      const readLoad = (): Promise<Load> => read(client, job, options.node)
      const load = await readLoad()
      if (options.json) printJson(load)
      else if (options.once || !process.stdout.isTTY) print(showLoad(load))
      else await refresh(readLoad, load)
    })
}

async function read(
  client: Client,
  job: string | undefined,
  node: string | undefined,
): Promise<Load> {
  if (job === undefined) {
    const [nodes, usage, hosts] = await Promise.all([
      node === undefined ? client.list<Node>('/v1/nodes') : client.get<Node>(pathOf('nodes', node)),
      client.get<Usage>('/v1/usage', { node }),
      // An older agent lacks this route.
      client.get<HostUsage>('/v1/host-usage', { node }).catch(ignoreStatus(404)),
    ])
    return loadOf([nodes].flat(), usage, hosts?.items)
  }
  if (job.endsWith('/'))
    return loadOf([], await client.get<Usage>('/v1/usage', { folder: readFolder(job), node }))
  // Says so if there is no such job.
  await client.get(jobPath(job))
  return loadOf([], await client.get<Usage>('/v1/usage', { job, node }))
}

/** A terminal that tells of each key no longer makes a signal of Ctrl-C. */
function endWithKeys(): void {
  if (!process.stdin.isTTY) return
  process.stdin.setRawMode(true)
  process.stdin.on('data', (keys) => {
    if (['q', 'Q', ctrlC].includes(keys.toString())) process.exit(0)
  })
}

/** Until `q` or Ctrl-C. An agent that does not answer for a moment may be replaced by a new version. */
async function refresh(readLoad: () => Promise<Load>, first: Load): Promise<never> {
  endWithKeys()
  for (let load: Load | undefined = first; ; load = await readOrWait(readLoad)) {
    if (load === undefined) print('the agent is not responding; retrying\n')
    else print(`${clearScreen}${showLoad(load, process.stdout.rows)}`)
    await delay(refreshMs)
  }
}

const ctrlC = '\u0003'
const clearScreen = '\u001b[H\u001b[2J'

async function readOrWait(readLoad: () => Promise<Load>): Promise<Load | undefined> {
  try {
    return await readLoad()
  } catch (error) {
    if (error instanceof Unreachable) return undefined
    throw error
  }
}
