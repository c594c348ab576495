/**
 * `scripts/fuzz`: runs one random scenario after the other, each drawn from its seed, until a promise breaks or the
 * time is over. A scenario that breaks a promise is made smaller and written as a file, with the command that runs it
 * again.
 */
import { randomInt } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fuzzLimits as limits } from '../sim/base/limits.ts'
import { type Finding, type Verdict, verdictOf } from '../sim/fuzz/finding.ts'
import { drawAnyScenario, drawLongScenario } from '../sim/fuzz/long.ts'
import { withShards } from '../sim/fuzz/shards.ts'
import { shrink } from '../sim/fuzz/shrink.ts'
import { writeScenario } from '../sim/scenario/file.ts'
import { drawScenario, type SeededScenario } from '../sim/scenario/run.ts'
import { commandLine, wholeNumber, wrongUsage } from './command-line.ts'
import { type ControllerPlan, fuzzControllers } from './controller-fuzzer/main.ts'

const usage = `usage: scripts/fuzz [--seconds N] [--seeds N] [--seed FIRST] [--members A..B] [--out DIR]
                    [--plain | --mesh | --long] [--nat] [--shards] [--all]
                    [--controllers [--subjects A,B] [--without NAME]]
  --seconds N      begin no new seed after N seconds (60, unless --seeds is given)
  --seeds N        run N seeds
  --seed FIRST     the first seed; without it a random one
  --members A..B   the number of members of a scenario (3..7; 5..30 with --plain; 3..5 with --controllers)
  --plain          draw only plain services under short faults, instead of a mix of all features
  --mesh           give each scenario the mesh and make it short, and count the claims of blocks that collide
  --long           draw only faults that outlast the retention times, replaced machines and old disks
  --nat            put some members behind NAT in each mixed scenario that has at least four
  --shards         give each scenario shards with two holders, instead of one in four
  --controllers    run the agent's controllers on real cores, with models of bucket, disk, CA and cloud
  --subjects A,B   run these controllers in every seed, instead of a random subset
  --without NAME   take this safeguard out of the controllers, and stop when its checker fails
  --all            go on after a seed that breaks a promise, and make no scenario smaller
  --out DIR        the directory for the scenario that broke a promise (the system's directory for temporary files)
exit codes: 0 nothing broke, 1 a promise or an invariant broke, 2 wrong usage
example: scripts/fuzz --seeds 100 --seed 1 --members 5..15
`
const seedMax = 4_294_967_295
const aboutMax = 160

interface Plan extends ControllerPlan {
  readonly hasControllers: boolean
  readonly isPlain: boolean
  readonly isLong: boolean
  readonly isAboutMesh: boolean
  readonly hasNat: boolean
  readonly hasShards: boolean
}

function planOf(): Plan {
  const option = { type: 'string' } as const
  const options = { seconds: option, seeds: option, seed: option, members: option, out: option }
  const flag = { type: 'boolean', default: false } as const
  const { values } = commandLine(usage, {
    options: {
      ...options,
      plain: flag,
      mesh: flag,
      long: flag,
      nat: flag,
      shards: flag,
      all: flag,
      controllers: flag,
      subjects: option,
      without: option,
    },
  })
  if (values.long && (values.plain || values.mesh || values.nat))
    wrongUsage(usage, '--long cannot be combined with --plain, --mesh or --nat')
  if (values.controllers && (values.long || values.plain || values.mesh || values.nat))
    wrongUsage(usage, '--controllers cannot be combined with --long, --plain, --mesh or --nat')
  if (!values.controllers && (values.subjects ?? values.without) !== undefined)
    wrongUsage(usage, '--subjects and --without need --controllers')
  const usual = values.controllers ? '3..5' : values.plain ? '5..30' : '3..7'
  const [least, most] = (values.members ?? usual).split('..')
  const membersMin = whole('members', least ?? '', 1, 10_000)
  const seconds = values.seconds ?? (values.seeds === undefined ? '60' : undefined)
  const first = values.seed ?? String(randomInt(1_000_000_000))
  return {
    first: whole('seed', first, 0, seedMax),
    seeds: whole('seeds', values.seeds ?? '1000000', 1, 1_000_000),
    endMs: seconds === undefined ? Infinity : 1000 * whole('seconds', seconds, 1, 1_000_000),
    membersMin,
    membersMax: whole('members', most ?? least ?? '', membersMin, 10_000),
    out: resolve(values.out ?? tmpdir()),
    isPlain: values.plain,
    isLong: values.long,
    isAboutMesh: values.mesh,
    hasNat: values.nat,
    hasShards: values.shards,
    goesOn: values.all,
    hasControllers: values.controllers,
    subjects: values.subjects?.split(','),
    without: values.without,
  }
}

function whole(flag: string, text: string, min: number, max: number): number {
  return wholeNumber(usage, flag, text, min, max)
}

/** Returns the exit code. */
function fuzz(plan: Plan): number {
  const draw = plan.isPlain ? drawScenario : plan.isLong ? drawLongScenario : drawAnyScenario
  const collided = { seeds: 0, lost: 0, lostInUse: 0 }
  let code = 0
  for (let i = 0; i < plan.seeds && performance.now() < plan.endMs; i++) {
    const drawn = { ...draw(plan.first + i, plan), mayBeFull: true }
    const scenario = plan.hasShards && !drawn.shardHolders ? withShards(drawn) : drawn
    const { finding, claims: { lost, lostInUse } = { lost: 0, lostInUse: 0 } } = tryOne(scenario)
    collided.seeds += Number(lost > 0)
    collided.lost += lost
    collided.lostInUse += lostInUse
    if (finding === undefined) continue
    code = 1
    if (plan.goesOn) continue
    reportBreak(scenario, finding, plan.out)
    break
  }
  if (plan.isAboutMesh)
    process.stdout.write(
      `${collided.lost} claims lost in ${collided.seeds} seeds, ${collided.lostInUse} of them while in use\n`,
    )
  return code
}

function tryOne(scenario: SeededScenario): Verdict {
  const startedAt = performance.now()
  const result = verdictOf(scenario)
  const { finding, strikes, isFull } = result
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1)
  const kinds = scenario.faults.map(({ fault }) => fault).join(' ')
  const verdict =
    finding === undefined ? `kept${isFull ? ' (full)' : ''}` : `BROKEN ${finding.text}`
  const { seed, members, about, start } = scenario
  const mix = scenario.name.startsWith('drawn-') ? start : about
  process.stdout.write(
    `seed ${seed}  ${members.count} members  ${mix}  ${strikes} strikes of ${kinds}  ${verdict}  ${seconds} s\n`,
  )
  return result
}

function reportBreak(scenario: SeededScenario, finding: Finding, out: string): void {
  const startedAt = performance.now()
  const isOver = () => performance.now() - startedAt > limits.shrinkMs
  process.stdout.write(`shrinking, at most ${limits.shrinkRuns} runs …\n`)
  const stillBreaks = (variant: SeededScenario) => verdictOf(variant).finding?.name === finding.name
  const shrunk = shrink(scenario, stillBreaks, { runs: limits.shrinkRuns, isOver })
  const { seed, members, faults, workload } = shrunk.scenario
  const about = `With seed ${seed}: ${verdictOf(shrunk.scenario).finding?.text}`.slice(0, aboutMax)
  const file = join(out, `broken-${seed}.yaml`)
  mkdirSync(out, { recursive: true })
  writeFileSync(file, writeScenario({ ...shrunk.scenario, name: `broken-${seed}`, about }))
  const limit = shrunk.isMinimal ? '' : ', when the time or the runs were used up'
  process.stdout.write(`${about}
after ${shrunk.runs} runs${limit}: ${members.count} members, ${faults.length} faults, ${workload.length} loads
run it again with: scripts/starling sim --scenario ${file} --seed ${seed}
`)
}

const plan = planOf()
process.exitCode = plan.hasControllers
  ? await fuzzControllers(plan, (why) => wrongUsage(usage, why))
  : fuzz(plan)
