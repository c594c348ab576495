/** A real kubectl against five agents with a Docker engine. The stories take turns among the agents. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { insideEngine } from '../../testbed/inside-engine.ts'
import { KubectlBed, makeImages, type Outcome } from './bed.ts'
import { deploymentStories } from './deployments.ts'
import { afterFailover, failOver } from './failover.ts'
import { kindStories } from './kinds.ts'
import { images, type Step } from './story.ts'

const { KUBECTL: kubectl = 'kubectl', ONLY: only = '' } = process.env

/** Runs this file once more, inside of the engine's network. */
export async function tryKubectl(): Promise<boolean> {
  const outside = await insideEngine(fileURLToPath(import.meta.url))
  if (outside !== undefined && 'skipped' in outside) throw new Error(outside.skipped)
  return process.exitCode === 0
}

function minorVersion(): number {
  const { stdout, error } = spawnSync(kubectl, ['version', '--client', '-o', 'json'], {
    encoding: 'utf8',
  })
  if (error !== undefined) throw new Error(`${kubectl} cannot be run: name the program in $KUBECTL`)
  return Number.parseInt(JSON.parse(stdout).clientVersion.minor, 10)
}

export function judge(what: string, { code, text }: Outcome, prints: RegExp): boolean {
  const isGood = code === 0 && prints.test(text)
  const why = isGood
    ? ''
    : `it ended with ${code}, and had to print ${prints}:\n${text.slice(-1500)}\n`
  process.stdout.write(`${isGood ? 'ok  ' : 'FAIL'} ${what}\n${why}`)
  return isGood
}

async function tellAll(bed: KubectlBed): Promise<boolean[]> {
  const [{ agents }, minor, wanted] = [bed.cluster, minorVersion(), new RegExp(only)]
  const stories = Object.entries({ ...deploymentStories, ...kindStories }).filter(([name]) =>
    wanted.test(name),
  )
  const results: boolean[] = []
  for (const [i, [name, steps]] of stories.entries()) {
    const whole: Step[] = [
      [`k create ns ${name}`, /created/],
      ...steps,
      [`k delete ns ${name}; k get all`, /No resources|Terminating/],
    ]
    for (const [script, prints] of whole.filter(([, , sinceMinor = 0]) => minor >= sinceMinor)) {
      const outcome = await bed.run(script, agents[i % agents.length]!, name)
      results.push(
        judge(`${name}: ${script.split('\n').at(-1)!.trim().slice(0, 100)}`, outcome, prints),
      )
    }
  }
  if (wanted.test('failover'))
    results.push(
      judge(
        'failover: rollout status and wait go on at the next agent',
        await failOver(bed),
        afterFailover,
      ),
    )
  return [...results, judgeLogs(bed)]
}

export function judgeLogs({ cluster: { agents } }: KubectlBed): boolean {
  const bugs = agents.flatMap((agent) => agent.log().match(/^.*"a request failed".*$/gm) ?? [])
  return judge('no request has met a bug', { code: 0, text: bugs.join('\n') }, /^$/)
}

export function tell(results: readonly boolean[]): void {
  process.stdout.write(`${results.filter(Boolean).length} of ${results.length} passed\n`)
  process.exitCode = results.every(Boolean) ? 0 : 1
}

async function runInside(): Promise<void> {
  const engine = await insideEngine(process.argv[1]!)
  if (engine === undefined || 'skipped' in engine) return
  await makeImages(engine, images)
  const bed = await KubectlBed.start(kubectl, 5)
  try {
    tell(await tellAll(bed))
  } finally {
    await bed.cluster.stop()
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await runInside()
