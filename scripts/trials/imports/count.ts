/** Counts how many Compose files and Nomad jobs of a directory a real agent with the default policy would run. */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import type { Node } from '../../../node/api/nodes.ts'
import type { Plan } from '../../../node/api/plan.ts'
import { type Obstacle, obstaclesOf } from '../../../node/cli/compat/consent.ts'
import { copiesOf } from '../../../node/compat/compose/copies.ts'
import { loadProject, type Project } from '../../../node/compat/compose/project/project.ts'
import { translateStack } from '../../../node/compat/compose/translate.ts'
import { hostPathsOf } from '../../../node/compat/compose/volumes.ts'
import { isInside } from '../../../protocol/placement/fit/policy/paths.ts'
import { program } from '../../cluster/checkout.ts'
import { StackBed } from '../compose/bed.ts'

type Verdict = readonly [
  kind: 'runs' | 'needs consent' | 'converts' | 'has an obstacle' | 'IS WRONG',
  why?: string | undefined,
]

/** `list` is a file with one path in `directory` on each line. Without it, all files of known names count. */
export async function countImports(directory = '.', list?: string): Promise<boolean> {
  const names = list
    ? readFileSync(list, 'utf8').split('\n').filter(Boolean)
    : readdirSync(directory, { recursive: true, encoding: 'utf8' })
        .filter((name) => /(^|\/)(docker-)?compose\.ya?ml$|\.nomad(\.hcl)?$/.test(name))
        .sort()
  const bed = await StackBed.start({ agents: 1, cpu: 256_000, memory: 1_048_576, flags: [] })
  try {
    await bed.starling('mesh on --tunnel none --wait')
    const verdicts: { format: string; kind: Verdict[0] }[] = []
    for (const name of names) {
      const format = /\.ya?ml$/.test(name) ? 'Compose files' : 'Nomad jobs'
      const judge = format === 'Compose files' ? judgeStack : judgeJob
      const [kind, why = ''] = await judge(bed, resolve(directory, name))
      verdicts.push({ format, kind })
      process.stdout.write(`${kind.padEnd(16)}${name}  ${why.trim().slice(0, 200)}\n`)
    }
    for (const [format, own] of Map.groupBy(verdicts, (each) => each.format)) {
      const kinds = [...Map.groupBy(own, ({ kind }) => kind)]
      const counts = kinds.map(([kind, { length }]) => `${kind}: ${length}`)
      process.stdout.write(`${own.length} ${format}; ${counts.join(', ')}\n`)
    }
    return verdicts.length > 0 && verdicts.every(({ kind }) => kind !== 'IS WRONG')
  } finally {
    await bed.stop()
  }
}

async function judgeStack(bed: StackBed, file: string): Promise<Verdict> {
  const env = { HOME: '/home/user', PWD: dirname(file) }
  const command = [program, 'up', '--dry-run', '--json', '--file', file]
  const { code, out, err } = await bed.run(command, { cwd: dirname(file), env })
  if (code !== 0) return ['has an obstacle', err.trim().split('\n').at(-1)]
  const environment = new Map(Object.entries(env))
  const project = loadProject({ workingDirectory: dirname(file), files: [file], environment })
  const nodes = await bed.list<Node>('nodes')
  const around = { home: nodes[0]!.name, hasMesh: true, copies: await copiesOf(project) }
  const obstacles = obstaclesOf(translateStack(project, around).jobs, nodes)
  const other = obstacles.find((each) => !isFairToAsk(each, project))
  if (other !== undefined) return ['has an obstacle', other.message]
  const plans = out.split(/^(?=\{)/m).map((each) => JSON.parse(each) as Plan)
  const stuck = plans.flatMap(({ slots }) => slots).find(({ fitsNowhere }) => fitsNowhere)
  if (obstacles.length > 0)
    return stuck ? ['needs consent'] : ['IS WRONG', 'the plan does not say that it needs consent']
  return stuck ? ['has an obstacle', stuck.waitsFor] : ['runs']
}

/** It is a path outside of the project, or one to which a service may write. */
function isFairToAsk({ wish, entry }: Obstacle, project: Project): boolean {
  const isWritten = hostPathsOf(project).some(
    ({ source, readOnly }) =>
      !readOnly && (isInside(source, wish.value) || isInside(wish.value, source)),
  )
  return entry !== undefined && (isWritten || !isInside(project.directory, wish.value))
}

async function judgeJob(bed: StackBed, file: string): Promise<Verdict> {
  const converted = await bed.run([program, 'convert', basename(file)], { cwd: dirname(file) })
  if (converted.code !== 0 || converted.out.includes('# CHANGE THIS'))
    return ['has an obstacle', converted.err.split('\n')[0]!.replace(/^warning: \S+ \S+/, '')]
  bed.write({ 'converted.yaml': converted.out })
  const { code, err } = await bed.run([program, 'plan', join(bed.directory, 'converted.yaml')])
  return code === 0 ? ['converts'] : ['IS WRONG', err]
}
