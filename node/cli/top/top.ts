/** `top`: what nodes, jobs and allocations use now, shown again and again on a terminal. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Command } from 'commander'
import type { Node } from '../../api/nodes.ts'
import type { Usage } from '../../api/usage.ts'
import type { Client } from '../../client/client.ts'
import { Unreachable } from '../../client/failure.ts'
import { type CommonOptions, print, printJson, reading } from '../command.ts'
import { jobPath, readFolder } from '../names.ts'
import { type Load, loadOf } from './load.ts'
import { showLoad } from './show.ts'

interface TopOptions extends CommonOptions {
  once?: boolean
}

const refreshMs = 2000

export function addTop(program: Command): void {
  reading(program, 'top [job]', 'Show the live resource usage of jobs')
    .option('--once', 'print once and exit (default in a pipe)')
    .act(async (client, job: string | undefined, options: TopOptions) => {
      const load = await read(client, job)
      if (options.json) printJson(load)
      else if (options.once || !process.stdout.isTTY) print(showLoad(load))
      else await refresh(client, job, load)
    })
}

async function read(client: Client, job: string | undefined): Promise<Load> {
  if (job === undefined) {
    const [nodes, usage] = await Promise.all([
      client.list<Node>('/v1/nodes'),
      client.get<Usage>('/v1/usage'),
    ])
    return loadOf(nodes, usage)
  }
  if (job.endsWith('/'))
    return loadOf([], await client.get<Usage>('/v1/usage', { folder: readFolder(job) }))
  // Says so if there is no such job.
  await client.get(jobPath(job))
  return loadOf([], await client.get<Usage>('/v1/usage', { job }))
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
async function refresh(client: Client, job: string | undefined, first: Load): Promise<never> {
  endWithKeys()
  for (let load: Load | undefined = first; ; load = await readOrWait(client, job)) {
    if (load === undefined) print('the agent does not answer; retrying\n')
    else print(`${clearScreen}${showLoad(load, process.stdout.rows)}`)
    await delay(refreshMs)
  }
}

const ctrlC = '\u0003'
const clearScreen = '\u001b[H\u001b[2J'

async function readOrWait(client: Client, job: string | undefined): Promise<Load | undefined> {
  try {
    return await read(client, job)
  } catch (error) {
    if (error instanceof Unreachable) return undefined
    throw error
  }
}
