import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { toWhy } from '../../../../node/api/jobs.ts'
import { whyFrom } from '../../../../node/cli/explain/why-from.ts'
import { examineSnapshot } from '../../../../node/features/doctor/snapshot.ts'
import { Simulator } from '../../../../sim/simulator/simulator.ts'
import { startWarm } from '../../../../sim/simulator/warm-start.ts'
import { snapshotText } from '../../../sim/what-if/made.ts'

const snapshots = suite('a snapshot without its cluster')

/** Three nodes have room for three of the four slots. */
function crowded(): Simulator {
  const simulator = new Simulator({ seed: 7, members: 3 })
  for (const machine of simulator.machines) machine.runtime.failedPpm = 0
  startWarm(simulator)
  simulator.run(3_000_000)
  const cpu = Math.ceil(simulator.machines[0]!.capacity.cpu * 0.6)
  const tasks = [{ name: 'main', process: { command: ['true'] }, resources: { cpu, memory: 64 } }]
  const spec = { id: 'web', count: 4, tasks }
  const command = { type: 'submit-job', spec, mode: 'create', ifMatch: null, copies: null } as const
  simulator.machines[0]!.request(command, (reply) => assert.ok(reply.ok))
  simulator.run(20_000_000)
  return simulator
}

const simulator = crowded()
const text = snapshotText(simulator)

snapshots('why gives the answer of the agent that has written it', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-doctor-'))
  try {
    writeFileSync(join(directory, 'now.json'), text)
    const { why } = await whyFrom(join(directory, 'now.json'), 'web', undefined)
    const view = simulator.up()[0]!.core.view()
    assert.equal(
      why,
      toWhy(view.why('web')!, (member) => view.node(member)!.body!.name),
    )
    assert.match(JSON.stringify(why.slots.find(({ state }) => state === 'waiting')), 'cpu: needs')
  } finally {
    rmSync(directory, { recursive: true })
  }
})

snapshots('the doctor finds what is wrong in it, and nothing else', () => {
  const causesIn = (content: unknown) => {
    const report = examineSnapshot(content)
    return 'wrong' in report ? report.wrong : report.findings.map(({ cause }) => cause)
  }
  const snapshot = JSON.parse(text)
  assert.equal(causesIn(snapshot), [])
  snapshot.nodes[1].state = 'down'
  snapshot.nodes[2].clockAheadMs = 60_000
  assert.equal(causesIn(snapshot), ['down', 'clock'])
  assert.match(String(causesIn({ ...snapshot, nodes: [{}] })), 'nodes[0]')
})

snapshots.run()
