/**
 * Placement and the policies of nodes. What each rule allows is tried in
 * test/node/tasks/runtime/policy/attacks.test.ts.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Policy } from '../../../../protocol/records/policy.ts'
import { Machine, node, spec, task } from '../../worlds/machine.ts'
import { Stage } from '../../worlds/stage.ts'

const policies = suite('placement by policy')

const offering = (policy?: Policy) => ({ runtimes: ['docker'] as const, ...(policy && { policy }) })
const container = (docker: object) =>
  task({ process: undefined, docker: { image: 'x', ...docker } })
const job = (id: string, docker: object, more = {}) =>
  spec({ id, count: 3, tasks: [container(docker)], ...more })
const onHost = { network: 'host' }
const askedBy = (stage: Stage) => [...new Set(stage.acceptAll().map(({ to }) => to))]

/** Forty nodes are enough for the steward to search by its rows of numbers. Returns two jobs that it looks after. */
function largeStage(policy: Policy): [Stage, string, string] {
  const stage = Stage.of(40, { node: offering(policy) })
  const own: string[] = []
  for (let i = 0; own.length < 2; i++) {
    stage.putJob(job(`job${i}`, {}, { count: 0 }))
    if (stage.steward.evaluator.why(`job${i}`, stage.now)?.steward === 'm1') own.push(`job${i}`)
  }
  return [stage, own[0]!, own[1]!]
}

policies('a job waits without asking anybody, until a node allows it', () => {
  const [stage, id] = largeStage({})
  stage.putJob(job(id, onHost), 2)
  stage.pass(600_000)
  assert.equal(stage.takeAsked(), [])
  assert.equal(stage.notes, [`${id}.0: no node fits: policy host-network`])
  const { note } = stage.steward.evaluator.why(id, stage.now)!
  assert.match(note!, /^policy host-network: n\d+ does not allow .* --host-network allow$/)
  stage.addNode('m7', offering({ 'host-network': ['all'] }))
  assert.equal(askedBy(stage), ['m7'])
})

policies('a node with a stricter policy gets no usual job, and holds up no other', () => {
  const [stage, first, second] = largeStage({ images: ['y'] })
  stage.putJob(job(first, {}), 2)
  assert.equal(stage.takeAsked(), [])
  stage.putJob(job(second, { image: 'y' }), 2)
  assert.is(stage.acceptAll().length, 3)
})

policies('an agent of an older release tells no policy, and is asked', () => {
  const stage = Stage.of(5, { node: offering({}) })
  stage.addNode('m3', offering())
  stage.putJob(job('web', onHost))
  assert.equal(askedBy(stage), ['m3'])
})

policies('a node declines what a steward should not have asked, whatever its record says', () => {
  const machine = new Machine({ node: node(offering({})) })
  machine.putJob(job('web', onHost))
  machine.start()
  machine.put('node/m1', node(offering({ 'host-network': ['all'] })) as never, 'm2')
  machine.settle()
  assert.match(machine.place().reason ?? '', /^policy host-network: n1 /)
})

policies('a node takes no subPath that a task could swap for a link', () => {
  const sees = (...paths: object[]) => ({
    docker: {
      image: 'x',
      volumes: paths.map((each, i) => ({ name: 'v', target: `/${i}`, ...each })),
    },
  })
  const inner = { subPath: 'a/b' }
  const rows: [tasks: object[], isRefused: boolean][] = [
    [[sees(inner, { subPath: 'a/c' })], false],
    [[sees(inner, {})], true],
    [[sees(inner, { readOnly: true })], false],
    [[sees(inner), sees({ subPath: './a/' })], true],
    [[sees(inner), { docker: { image: 'x' }, role: 'sidecar' }], true],
    [[{ ...sees({}), role: 'init' }, sees(inner)], false],
    [
      [
        { ...sees(inner), role: 'sidecar', startsFirst: true },
        { ...sees({}), role: 'init' },
        sees(inner),
      ],
      true,
    ],
  ]
  for (const [written, isRefused] of rows) {
    const tasks = written.map((each, i) => ({ name: `t${i}`, ...each }))
    const machine = new Machine({ node: node(offering({})) })
    machine.putJob(spec({ tasks, volumes: [{ name: 'v', size: 1 }] }))
    machine.start()
    const { reason } = machine.place()
    assert.is(reason?.split(':')[0], isRefused ? 'policy unsafe-sub-paths' : undefined)
  }
})

for (const type of ['service', 'system'])
  policies(`a ${type} job goes on when the next agent has a stricter policy`, () => {
    const before = new Machine({ node: node(offering()) })
    before.putJob(job('web', onHost, { type, count: 1 }))
    before.start()
    if (type === 'service') before.place()
    const allocation = before.inventory.allocationsOn('m1')[0]!.body.id
    before.started(allocation)
    const machine = new Machine({ records: before.records, node: node(offering({})) })
    const found = { allocation, task: 'server', pid: 100, containerId: null, ports: {} }
    const effects = machine.start([{ ...found, running: true, exitCode: null }])
    assert.not.match([...effects, ...machine.after(3_600_000)].join(), 'stop-task')
    assert.is(machine.body(allocation).state, 'running')
  })

policies.run()
