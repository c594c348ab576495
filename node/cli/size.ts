/** `size` asks the simulator how many nodes a set of jobs needs to survive a failure. It needs no agent. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { check } from '../../protocol/base/schema.ts'
import { parseMachine, WrongWords } from '../../protocol/contract/change-words.ts'
import {
  failureDomains,
  type SizingQuestion,
  sizingSchema,
} from '../../protocol/contract/sizing.ts'
import { machineWarnings } from '../../protocol/input/machine-warnings.ts'
import { requirementsOf } from '../../protocol/placement/fit/feasibility.ts'
import { dimensions } from '../../protocol/records/job/resources.ts'
import { CommandFailure, Ended } from '../client/failure.ts'
import { withStandInChecksums } from './auto-checksums.ts'
import { readNumber } from './command.ts'
import { addValues, type JobFile, readJobFiles, type ValueOptions } from './job-files.ts'
import { isCompose, validJobs, validStack } from './validate.ts'

const simulator = fileURLToPath(new URL('../../sim/main.ts', import.meta.url))

interface SizeOptions extends ValueOptions, Pick<SizingQuestion, 'machine' | 'survive' | 'seeds'> {
  readonly node: string
  readonly zones?: number
  readonly racks?: number
  readonly json?: boolean
}

export function addSize(program: Command): void {
  const survive = new Option('--survive <loss>', 'the failure')
    .choices(failureDomains)
    .default('node')
  addValues(program.command('size <files...>'))
    .description('Find how many nodes job or Compose files need to survive a failure')
    .requiredOption('--machine <size>', 'what each node offers: cpu=4cores,memory=8Gi', readMachine)
    .addOption(survive)
    .option(
      '--zones <count>',
      'the number of zones (default: 3 to survive one, or else 1)',
      readNumber,
    )
    .option(
      '--racks <count>',
      'racks in each zone (default: 3 to survive one, or else 1)',
      readNumber,
    )
    .option('--node <name>', 'the node of Compose services with local data, as for `up`', 'n1')
    .option('--seeds <count>', 'simulations of each size', readNumber, 6)
    .option('--json', 'print the result as JSON')
    .action(size)
}

function readMachine(text: string): ReturnType<typeof parseMachine> {
  try {
    return parseMachine(text)
  } catch (error) {
    throw error instanceof WrongWords ? new InvalidArgumentError(error.message) : error
  }
}

async function size(paths: readonly string[], options: SizeOptions): Promise<void> {
  for (const warning of machineWarnings('--machine ', options.machine.capacity))
    process.stderr.write(`warning: ${warning}\n`)
  const question = questionOf(await jobsIn(paths, options), options)
  warnOfUnusedLabels(question)
  refuseOversized(question)
  const words = ['--no-warnings', simulator, 'size', ...(options.json ? ['--json'] : [])]
  const child = spawn(process.execPath, words, { stdio: ['pipe', 'inherit', 'inherit'] })
  process.once('SIGTERM', () => child.kill())
  // If it ends early, it prints why.
  child.stdin.on('error', () => undefined).end(JSON.stringify(question))
  const [code] = await once(child, 'close')
  if (code !== 0) throw new Ended(1)
}

function questionOf(jobs: readonly unknown[], options: SizeOptions): SizingQuestion {
  const { machine, survive, seeds } = options
  const { zones = survive === 'zone' ? 3 : 1, racks = survive === 'rack' ? 3 : 1 } = options
  const checked = check(sizingSchema, { jobs, machine, survive, zones, racks, seeds })
  if (!checked.ok) {
    const { path, message } = checked.issues[0]!
    throw new InvalidArgumentError(`${path} ${message}`)
  }
  if ((survive === 'zone' && zones === 1) || (survive === 'rack' && zones * racks === 1))
    throw new InvalidArgumentError(`--survive ${survive} needs at least two ${survive}s`)
  const question = checked.value
  if (question.jobs.every(({ type }) => type === 'batch'))
    throw new CommandFailure('the files have no service or system job')
  for (const [id, { length }] of Map.groupBy(question.jobs, ({ id }) => id))
    if (length > 1) throw new CommandFailure(`the job ${id} is defined more than once`)
  return question
}

/** A misspelled resource becomes a label. */
function warnOfUnusedLabels({ jobs, machine }: SizingQuestion): void {
  const text = JSON.stringify(jobs)
  for (const key of Object.keys(machine.labels))
    if (!text.includes(`label.${key}`))
      process.stderr.write(
        `warning: --machine ${key} is a label that no job uses. The resources are ${dimensions.join(', ')}.\n`,
      )
}

/** No number of nodes helps then. A system job may be meant for other machines. */
function refuseOversized({ jobs, machine: { capacity } }: SizingQuestion): void {
  const excesses = jobs
    .filter(({ type, count, autoscale }) => type === 'service' && (autoscale?.max ?? count) > 0)
    .flatMap((job) => {
      const { need } = requirementsOf(job)
      return dimensions
        .filter((each) => need[each] > capacity[each])
        .map((each) => `${job.id} needs ${each}=${need[each]}, and --machine has ${capacity[each]}`)
    })
  if (excesses.length > 0)
    throw new CommandFailure('an instance is larger than the machine', excesses)
}

/** The Compose files of one directory are one stack. */
async function jobsIn(paths: readonly string[], options: SizeOptions): Promise<unknown[]> {
  const files = await readJobFiles(paths, options)
  const jobs = await validJobs(
    files.filter((file) => !isCompose(file)),
    options,
  )
  const stacks = Map.groupBy(files.filter(isCompose), ({ name }) => dirname(resolve(name)))
  const rank = ({ name }: JobFile): number => Number(!/(^|\/)(docker-)?compose\.ya?ml$/.test(name))
  for (const stack of stacks.values())
    jobs.push(
      ...(await validStack(
        stack.toSorted((a, b) => rank(a) - rank(b)),
        options.node,
      )),
    )
  return jobs.map(withStandInChecksums)
}
