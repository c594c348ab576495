/** `dispatch` and `runs`: the runs of a batch that has parameters or a schedule. */

import type { Command } from 'commander'
import { payloadBytesMax } from '../../protocol/records/job/parameters.ts'
import type { Run } from '../api/batches.ts'
import type { Job } from '../api/jobs.ts'
import type { Written } from '../api/shapes.ts'
import { readInputUpTo, TooLarge } from '../base/decode-text.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { splitPair } from '../http/job-file/quick-job.ts'
import { type CommonOptions, collect, print, printJson, reading } from './command.ts'
import { jobPath } from './names.ts'
import { showRuns } from './text/runs.ts'
import { addWaiting, type WaitOptions } from './wait.ts'
import { waitForJob } from './wait-job.ts'

interface DispatchOptions extends CommonOptions, WaitOptions {
  param?: string[]
  payload?: string
  idempotencyToken?: string
}

export function addDispatch(program: Command): void {
  addWaiting(
    reading(program, 'dispatch <job>', 'Start a run of a parameterized or scheduled job'),
    'wait until the run has ended',
  )
    .option('--param <name=value>', 'a parameter; may be repeated', collect)
    .option('--payload <file>', 'a file for the run, of up to 16 KiB; - is standard input')
    .option('--idempotency-token <text>', 'a repeated request with this token starts no second run')
    .act(async (client, job: string, options: DispatchOptions) => {
      const { param = [], payload, idempotencyToken } = options
      const body = {
        parameters: Object.fromEntries(
          param.map((each) => splitPair(each, '--param', 'name=value')),
        ),
        ...(payload !== undefined && { payload: (await readPayload(payload)).toString('base64') }),
        ...(idempotencyToken !== undefined && { idempotencyToken }),
      }
      const answer = await client.ask({ method: 'POST', path: `${jobPath(job)}/dispatch`, body })
      const run = answer.body as Written
      if (options.json) printJson(run)
      else print(`${run.id} ${answer.status === 201 ? 'started' : 'already started'}\n`)
      if (options.wait) await waitForJob(client, run.id, options)
    })
  reading(program, 'runs <job>', 'List the recent runs of a parameterized or scheduled job').act(
    async (client, job: string, options: CommonOptions) => {
      const items = await client.list<Run>(`${jobPath(job)}/runs`)
      if (options.json) printJson({ items })
      else print(items.length > 0 ? showRuns(items, Date.now()) : await whyNoRuns(client, job))
    },
  )
}

async function whyNoRuns(client: Client, job: string): Promise<string> {
  const { schedule, parameters } = (await client.get<Job>(jobPath(job))).spec
  if (schedule !== undefined || parameters !== undefined) return `${job} has not run yet\n`
  return `${job} has no runs, because it has no schedule or parameters: see \`starling status ${job}\`\n`
}

async function readPayload(file: string): Promise<Buffer> {
  try {
    return await readInputUpTo(file, payloadBytesMax)
  } catch (error) {
    if (!(error instanceof TooLarge))
      throw new CommandFailure(`the payload cannot be read: ${(error as Error).message}`)
    throw new CommandFailure(`the payload is too large: it may have ${payloadBytesMax} bytes`, [
      'put it where the run can fetch it, and pass the address as a parameter',
    ])
  }
}
