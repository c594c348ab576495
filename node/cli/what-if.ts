/** `what-if`: asks an agent what would happen if nodes were lost or added, or jobs changed. Nothing is changed. */

import { createInterface } from 'node:readline'
import { type Command, InvalidArgumentError } from 'commander'
import { parseChange, type WordedChange, WrongWords } from '../../protocol/contract/change-words.ts'
import type { Change } from '../../protocol/contract/what-if.ts'
import { printable } from '../base/printable.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure, Refusal } from '../client/failure.ts'
import type { Prediction, PredictionLine } from '../features/what-if/shapes.ts'
import { withKnownChecksums } from './auto-checksums.ts'
import { type CommonOptions, clientOf, print, printJson, reading } from './command.ts'
import { addValues, jobsOfFiles, readJobFiles, type ValueOptions } from './job-files.ts'
import { resolveSiblings } from './job-relations.ts'
import { showPrediction } from './text/prediction.ts'

/** Jobs are read from their files only when the whole command line is right. */
type Given = Change | { readonly type: 'deploy'; readonly file: string }

const optionsOfChanges: readonly [type: WordedChange, value: string, description: string][] = [
  ['kill', 'nodes', 'these nodes fail at the same time: a,b'],
  ['power-off', 'nodes', 'like --kill, but without connection resets, so detection takes longer'],
  ['drain', 'nodes', 'these nodes are drained'],
  ['add', 'nodes', 'add nodes: 5:like=NODE, or 5:cpu=16000,memory=65536,zone=a'],
  ['scale', 'job=count', 'scale a job'],
  ['stop', 'job', 'the job is deleted'],
  ['rebalance', 'aims', 'a rebalance: all, or some of spread,affinity,load'],
]

export function addWhatIf(program: Command): void {
  const given: Given[] = []
  const verb = reading(program, 'what-if', 'Predict the effect of node failures or other changes')
  for (const [type, value, description] of optionsOfChanges)
    verb.option(`--${type} <${value}>`, `${description}; may be repeated`, (words: string) => {
      given.push(changeOf(type, words))
    })
  addValues(verb)
    .option('--deploy <file>', 'the jobs of the file are submitted; may be repeated', (file) => {
      given.push({ type: 'deploy', file })
    })
    .action(async (options: CommonOptions & ValueOptions, command: Command) => {
      if (given.length === 0) command.error('error: name a change, such as --kill NODE')
      const client = clientOf(options, command)
      const changes = (await Promise.all(given.map((each) => read(each, options, client)))).flat()
      const prediction = await ask(client, changes)
      for (const warning of prediction.warnings ?? [])
        process.stderr.write(`warning: ${printable(warning)}\n`)
      if (options.json) printJson(prediction)
      else print(showPrediction(prediction))
    })
}

function changeOf(type: WordedChange, words: string): Change {
  try {
    return parseChange(type, words)
  } catch (error) {
    throw error instanceof WrongWords ? new InvalidArgumentError(error.message) : error
  }
}

async function read(given: Given, options: ValueOptions, client: Client): Promise<unknown[]> {
  if (!('file' in given)) return [given]
  const files = await readJobFiles([given.file], options)
  const jobs = await resolveSiblings(await jobsOfFiles(files, options), client)
  const pinned = await withKnownChecksums(jobs, client)
  return pinned.map(({ job }) => ({ type: 'deploy', spec: job }))
}

async function ask(client: Client, changes: readonly unknown[]): Promise<Prediction> {
  const answer = await client.open({ method: 'POST', path: '/v1/what-if', body: { changes } })
  try {
    for await (const text of createInterface({ input: answer })) {
      const { progress, result, problem }: PredictionLine = JSON.parse(text)
      if (problem) throw new Refusal(problem.detail, problem.errors ?? [])
      if (result) return result
      if (progress) showProgress(`${Math.round(100 * progress.done)} %: ${progress.what}`)
    }
  } finally {
    showProgress('')
  }
  throw new CommandFailure(
    'the prediction was interrupted: the agent stopped, or the connection was lost',
  )
}

/** The line is there only while somebody waits at a terminal. */
function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[2K${printable(text)}`)
}
