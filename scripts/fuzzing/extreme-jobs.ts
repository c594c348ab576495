/**
 * Looks for a valid job that crashes the core, and with it one agent after the other. Each number in the examples of
 * the docs is set to extremes. Whatever is accepted runs on two simulated members, and is then changed and deleted.
 */
import { check } from '../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../protocol/placement/job/submission.ts'
import { Agents } from '../testbed/worlds/agents.ts'
import { textTargets } from './text-targets.ts'

type Job = { readonly [field: string]: unknown }

const digits = ['0', '1', '0001', '59', '1969', '9999', '999999', '999999999', '9'.repeat(15)]
const units = ['ms', 'h']
const schedules = ['R/2026-01-01T00:00:00/P1Y', 'R5/2026-01-31T00:00:00/P1M1DT1H', 'PT1H'].flatMap(
  (every) => ['UTC', 'Europe/Berlin'].map((timezone) => ({ every, timezone })),
)

process.exitCode = tryAll() ? 0 : 1

function tryAll(): boolean {
  const tried = new Set<string>()
  let failed = 0
  for (const job of examples())
    for (const [change, extreme] of extremesOf(job, '')) {
      const name = `${job.type ?? 'service'} with ${change}`
      if (tried.has(name) || !check(submittedJobSchema, extreme).ok) continue
      tried.add(name)
      try {
        run(extreme as Job, job)
      } catch (error) {
        failed++
        const [message, place] = String((error as Error).stack).split('\n')
        process.stdout.write(`FAILED a ${name}: ${message} ${place}\n`)
      }
    }
  process.stdout.write(`${tried.size} extreme jobs were valid, and ${failed} crashed a core\n`)
  return failed === 0
}

function examples(): Job[] {
  const texts = textTargets.find(({ name }) => name === 'job-json')!.samples()
  const jobs = texts.map((text) => JSON.parse(`${text}`) as Job)
  const tasks = [{ name: 'main', process: { command: ['true'] } }]
  const scheduled = schedules.map((schedule) => ({ id: 'timed', type: 'batch', schedule, tasks }))
  // The checked form has all defaults, so their numbers are changed, too.
  return [...jobs, ...scheduled].flatMap((job) => {
    const checked = check(submittedJobSchema, job)
    return checked.ok ? [JSON.parse(JSON.stringify(checked.value))] : []
  })
}

/** Yields copies in which one number is another, each with a text that says which. */
function* extremesOf(value: unknown, path: string): Generator<readonly [string, unknown]> {
  if (typeof value === 'number')
    for (const each of [-1, ...digits.map(Number)]) yield [`${path} ${each}`, each]
  else if (typeof value === 'string')
    for (const text of extremeTexts(value)) yield [`${path} ${text}`, text]
  else if (typeof value === 'object' && value !== null)
    for (const [key, part] of Object.entries(value))
      for (const [change, extreme] of extremesOf(part, `${path}/${key}`))
        yield [change, Object.assign(structuredClone(value), { [key]: extreme })]
}

function extremeTexts(text: string): string[] {
  if (/^\d+(ms|s|m|h)$/.test(text)) return digits.flatMap((n) => units.map((unit) => n + unit))
  if (!/^[RP*@\d]/.test(text)) return []
  return [...text.matchAll(/\d+/g)].flatMap(({ 0: found, index }) =>
    digits.map((each) => text.slice(0, index) + each + text.slice(index + found.length)),
  )
}

function run(extreme: Job, usual: Job): void {
  const agents = new Agents({ startMs: Date.UTC(2026, 11, 18) })
  for (const member of ['a', 'b']) agents.start(member)
  agents.advance(2000)
  for (const job of [extreme, usual, extreme]) {
    agents.submit('a', asProcesses(job))
    agents.advance(12_000)
  }
  agents.ask('b', { type: 'delete-job', job: `${extreme.id}`, ifMatch: null, copies: null })
  agents.advance(2000)
}

/** The simulated members have no engine. The first task keeps crashing, so that restarts are tried, too. */
function asProcesses(job: Job): Job {
  const tasks = (job.tasks as Job[]).map(({ docker: _, ...task }, i) => ({
    ...task,
    process: { command: i === 0 ? ['crash', '3000', '1'] : ['sleep', '1000'] },
  }))
  return { ...job, tasks }
}
