import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Plan, toPlan } from '../../../node/api/plan.ts'
import { differences } from '../../../node/base/differences.ts'
import { showPlan } from '../../../node/cli/text/plan.ts'
import { check } from '../../../protocol/base/schema.ts'
import type { PlannedSlot, PlanView } from '../../../protocol/contract/plan.ts'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { type JobSpec, jobSchema } from '../../../protocol/records/job/job.ts'
import { webJob } from './fixture.ts'

const plans = suite('plan')

function specOf(changes: object): JobSpec {
  const checked = check(jobSchema, webJob(changes))
  if (!checked.ok) throw new Error(JSON.stringify(checked.issues))
  return checked.value
}

/** `action from>to` for each slot, such as `replace a>b`. */
function planOf(
  from: object | undefined,
  to: object,
  slots: readonly string[],
  volumes: VolumeView[] = [],
): Plan {
  const view: PlanView = {
    effect: from === undefined ? 'create' : 'change',
    from: from && { version: '1-a', revision: '1-a+0', count: 3, spec: specOf(from) },
    to: specOf(to),
    keepsCount: from !== undefined && !('count' in to),
    endsPause: false,
    slots: slots.map((text, slot) => {
      const [action, where = '', ...wait] = text.split(' ')
      const [node, next] = where.split('>').map((each) => each || undefined)
      const waitsFor = wait.join(' ') || undefined
      const more = { because: undefined, waitsFor }
      return { slot, action: action as PlannedSlot['action'], from: node, to: next, ...more }
    }),
  }
  return toPlan(view, (member) => `node-${member}`, volumes)
}

plans('it says how a service gets an address', () => {
  const tasks = (port: object) => [{ name: 'a', process: { command: ['a'] }, ports: [port] }]
  const notes = (port: object, listen?: number) => {
    const services = [{ name: 'db', port: 'db', ...(listen && { listen }) }]
    return planOf(undefined, { tasks: tasks({ name: 'db', ...port }), services }, []).notes
  }
  assert.equal(notes({}), [
    'No address for db: set `listen` in `services` to the port that others use.',
  ])
  assert.equal(notes({}, 5432), [])
  assert.equal(notes({ host: 5432 }), [])
})

plans('it says when a job leaves data behind, or finds some', () => {
  const held = { job: 'web', name: 'data', isOfNode: false, state: 'free' } as VolumeView
  const job = (name: string, keep = 'slot') => ({ volumes: [{ name, size: 1, keep }] })
  const note = (from: object | undefined, to: object, volume = held) =>
    planOf(from, to, [], [volume]).notes.join()
  for (const to of [{}, job('new'), job('data', 'none'), job('data', 'node')])
    assert.match(note(job('data'), to), 'no longer gets the data in volume `data`')
  assert.match(note(undefined, job('data')), 'gets the existing data in volume `data`')
  assert.not.match(note(job('data'), job('data')), 'volume')
  assert.not.match(note(job('new'), job('new')), 'volume')
  assert.not.match(note(job('data'), {}, { ...held, job: 'other' }), 'volume')
})

plans('it says that a job that becomes a singleton waits for every node', () => {
  const note = (from, to) => planOf(from, to, ['replace a>a']).notes.join()
  assert.match(note({}, { singleton: true }), 'every node has confirmed')
  assert.not.match(note({ singleton: true }, { singleton: true }), 'every node')
})

plans('it says when old instances stop', () => {
  const note = (job: object) =>
    planOf(job, { ...job, labels: { a: 'b' } }, ['replace a>a']).notes.join()
  const volumes = (keep: string) => ({ volumes: [{ name: 'data', size: 1, keep }] })
  assert.match(note({}), /stops once the new one has been healthy/)
  for (const job of [
    { update: { order: 'stop-first' } },
    { singleton: true },
    volumes('slot'),
    volumes('node'),
  ])
    assert.match(note(job), /stops before the new one starts/)
  assert.match(note(volumes('none')), /stops once the new one has been healthy/)
  const update = { canary: 1 }
  assert.match(note({ update }), /The first instance tries the version next to the old one/)
  const alone = note({ update, ...volumes('slot') })
  assert.match(alone, /The first instance tries the version while the others keep the old one/)
})

plans('it is shown in a form that is understood at once', () => {
  const other = { tasks: [{ name: 'server', process: { command: ['other'] } }], services: [] }
  const slots = [
    'replace a>b',
    'replace b no node fits (cpu: needs 9, 1 free)',
    'keep c',
    'start >a',
  ]
  assert.is(
    showPlan(
      planOf({ ...other, priority: 60 }, { ...other, count: 4, labels: { team: 'x' } }, slots),
    ),
    `web would be updated from version 1-a

  ~  count        3 → 4
  ~  priority     60 → 50
  +  labels.team  "x"

  2 instances would be replaced, 1 would start, 1 would be updated in place. 1 of them would have to wait.
  !  instance 1  would wait         node-b           no node fits (cpu: needs 9, 1 free)
  ~  instance 0  would be replaced  node-a → node-b
  +  instance 3  would start        node-a

  Instances are updated 1 at a time. An old instance stops once the new one has been healthy for 10s.
`,
  )
})

plans('a count that is left out and kept is said, unless it is the usual one', () => {
  const keepsCount = (count: number, effect: PlanView['effect']) => {
    const from = { version: '2-a', revision: '2-a+0', count, spec: specOf({}) }
    const view = {
      effect,
      from,
      to: specOf({ count }),
      keepsCount: true,
      endsPause: false,
      slots: [],
    }
    return showPlan(toPlan(view, (member) => member))
  }
  const note = /^ {2}No `count` is given, so the job keeps its current count: 5\.$/m
  assert.match(keepsCount(5, 'change'), note)
  assert.match(keepsCount(5, 'none'), note)
  assert.not.match(keepsCount(1, 'change'), /count/)
})

plans('after a version that has failed, the plan compares with the one that runs', () => {
  const from = { version: '1-a', revision: '2-b+0', count: 3, spec: specOf({}) }
  const planFor = (to: object) => {
    const view = { effect: 'change', from, takenBack: '2-b', to: specOf(to) } as const
    return toPlan({ ...view, keepsCount: false, endsPause: false, slots: [] }, (member) => member)
  }
  assert.match(
    showPlan(planFor({})),
    /No fields would change[\s\S]*This is version 1, which is running/,
  )
  const { changes, version, revision, notes } = planFor({ priority: 60 })
  assert.equal(changes, [{ path: 'priority', from: 50, to: 60 }])
  assert.equal([version, revision], ['1-a', '2-b+0'])
  assert.match(notes[0]!, 'Compared with version 1, which is running because version 2 failed')
})

plans('without another field than the count, instances stay as they are', () => {
  const { allocations } = planOf({}, { count: 4 }, ['keep a', 'keep b', 'keep c', 'start >a'])
  assert.equal([allocations.kept, allocations.changed, allocations.added], [3, 0, 1])
  const changed = planOf({}, { priority: 9 }, ['keep a', 'keep b', 'keep c'])
  assert.equal([changed.allocations.kept, changed.allocations.changed], [0, 3])
  assert.not.ok(changed.replaces)
})

plans('differences name the deepest field', () => {
  const from = { a: 1, b: [{ c: 1, d: 2 }], e: { f: 1 }, g: 1 }
  const to = { a: 1, b: [{ c: 2, d: 2 }, { c: 3 }], e: [1], h: 2 }
  assert.equal(differences(from, to, ''), [
    { path: 'b[0].c', from: 1, to: 2 },
    { path: 'b[1]', to: { c: 3 } },
    { path: 'e', from: { f: 1 }, to: [1] },
    { path: 'g', from: 1 },
    { path: 'h', to: 2 },
  ])
})

plans.run()
