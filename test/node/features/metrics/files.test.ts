/** The dashboard and the alert rules ask only for what agents tell. Prometheus would take a wrong name for silence. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { backupMetrics } from '../../../../node/features/backup/metrics.ts'
import { root } from '../../../../scripts/cluster/checkout.ts'
import { skipIf } from '../../../skip.ts'
import { MeasuredAgents } from './agents.ts'

const files = suite('metrics files')

const textOf = (path: string) => readFileSync(`${root}/${path}`, 'utf8')
const ofPackage = (name: string) => textOf(`node/features/packages/catalog/prometheus/${name}`)

interface Rule {
  readonly alert: string
  readonly expr: string
  readonly annotations: { readonly summary: string; readonly description: string }
}

interface Panel {
  readonly id: number
  readonly title: string
  readonly gridPos: {
    readonly x: number
    readonly y: number
    readonly w: number
    readonly h: number
  }
  readonly targets?: readonly { readonly expr: string }[]
}

const { groups } = parse(ofPackage('alerts.yaml')) as { groups: { rules: Rule[] }[] }
const rules = groups.flatMap((group) => group.rules)
const { panels } = JSON.parse(ofPackage('dashboard.json')) as { panels: Panel[] }
const examples = [
  ...textOf('docs/operations/monitoring.md').matchAll(/^(?:sum|max|time).*$/gm),
].map(([line]) => line)
const queries = [
  ...rules.map(({ expr }) => expr),
  ...panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)),
  ...examples,
]

/** Agents with a service, a batch, a schedule, and a node that is down, so that they have all there is to tell. */
async function everything() {
  const world = new MeasuredAgents()
  const tasks = [{ name: 'main', process: { command: ['serve'] } }]
  world.agents.submit('a', { id: 'web', count: 4, tasks })
  world.agents.submit('a', { id: 'sum', type: 'batch', tasks })
  const quick = [{ name: 'main', process: { command: ['crash', '500', '0'] } }]
  world.agents.submit('a', { id: 'tick', type: 'batch', schedule: { every: '2s' }, tasks: quick })
  world.agents.advance(3000)
  world.agents.powerOff('d')
  world.agents.advance(30_000)
  for (const { member, body } of world.agents.core('a').view().allocations({ job: 'web' })) {
    const conditions = [{ code: 'file-limit', message: 'too many files' }]
    const event = {
      type: 'task-examined',
      allocation: body.id,
      task: 'main',
      restarts: 0,
      conditions,
    }
    if (member !== 'd') world.agents.tell(member, event)
  }
  return await world.samples(['a', 'b', 'c'])
}

files('every metric and every label in them is there', async () => {
  const samples = await everything()
  const names = new Set(samples.map(({ name }) => name))
  for (const { name } of backupMetrics(() => undefined, Date.now)) names.add(`starling_${name}`)
  // Prometheus adds these two.
  const labels = new Set([
    'job',
    'instance',
    ...samples.flatMap((each) => Object.keys(each.labels)),
  ])
  assert.ok(rules.length > 5 && panels.length > 10 && examples.length > 3)
  for (const query of queries) {
    const asked = query.match(/starling_\w+/g) ?? []
    assert.ok(asked.length > 0, query)
    for (const name of asked) assert.ok(names.has(name), `${name} in ${query}`)
    const grouped = [...query.matchAll(/by \(([^)]*)\)/g)].flatMap(([, list]) => list!.split(', '))
    const selected = [...query.matchAll(/[{,] ?(\w+)(?:=|!=|=~)"/g)].map(([, label]) => label!)
    for (const label of [...grouped, ...selected])
      assert.ok(labels.has(label), `${label} in ${query}`)
  }
})

files('an alert names only labels that its query keeps', () => {
  for (const { alert, expr, annotations } of rules) {
    const [, kept] = /by \(([^)]*)\)/.exec(expr) ?? []
    const used = [...JSON.stringify(annotations).matchAll(/\$labels\.(\w+)/g)].map(
      ([, name]) => name!,
    )
    assert.ok(annotations.summary && annotations.description, alert)
    if (kept === undefined) continue
    for (const label of used) assert.ok(kept.split(', ').includes(label), `${label} in ${alert}`)
  }
})

const hasPromtool = spawnSync('promtool', ['--version']).status === 0
const withPromtool = skipIf(!hasPromtool && 'there is no promtool', files)

withPromtool('alerts come and go as they should', () => {
  const rulesTest = `${root}/test/node/features/metrics/alerts.yaml`
  const run = spawnSync('promtool', ['test', 'rules', rulesTest], { encoding: 'utf8' })
  assert.is(run.status, 0, run.stdout + run.stderr)
})

files('no panel covers another', () => {
  const cells = panels.flatMap(({ title, gridPos: { x, y, w, h } }) => {
    assert.ok(x + w <= 24, title)
    return Array.from({ length: w * h }, (_, i) => `${x + (i % w)}/${y + Math.floor(i / w)}`)
  })
  assert.is(new Set(cells).size, cells.length)
  assert.is(new Set(panels.map(({ id }) => id)).size, panels.length)
})

files.run()
