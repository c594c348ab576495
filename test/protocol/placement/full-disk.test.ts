/** A node whose disk refuses writes starts nothing that it would have to remember after a power failure. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { database, members, second, start } from './volume-cluster.ts'

const fullDisk = suite('protocol/placement/full-disk')
const db = database(1, 1)

/** Returns when the node has noticed it. */
function fillDisk(agents: Agents, member: string): void {
  agents.fillDisk(member, true)
  agents.submit(otherThan(member), { ...db, id: 'other', count: 0 })
  agents.advance(2500)
}

const otherThan = (member: string) => members.find((each) => each !== member)!

/** Ends the first task while the disk is full. Returns how many tasks have started then, and when it works again. */
function startsAroundFullDisk(job: object, exitCode: number): number[] {
  const agents = start()
  agents.submit('a', job)
  agents.advance(10 * second)
  const [{ at, allocation }] = agents.starts
  fillDisk(agents, at)
  agents.exit(at, allocation, exitCode)
  agents.advance(30 * second)
  const whileFull = agents.starts.length
  agents.fillDisk(at, false)
  agents.advance(10 * second)
  return [whileFull, agents.starts.length]
}

fullDisk('no task uses a volume before its preparation is on the disk', () => {
  const prepare = { name: 'main', role: 'prepare', process: { command: ['mkfs'] } }
  assert.equal(
    startsAroundFullDisk({ ...db, tasks: [prepare, { ...db.tasks[0], name: 'server' }] }, 0),
    [1, 2],
  )
})

fullDisk('a batch starts no attempt that cannot be counted', () => {
  assert.equal(startsAroundFullDisk({ id: 'work', type: 'batch', tasks: db.tasks }, 1), [1, 2])
})

fullDisk('a service that has run is restarted', () => {
  assert.equal(startsAroundFullDisk(db, 1), [2, 2])
})

fullDisk('a volume stays if the disk does not know that its task has run', () => {
  const agents = start()
  agents.submit('a', db)
  while (agents.starts.length === 0) agents.advance(1)
  const [{ at }] = agents.starts
  agents.fillDisk(at, true)
  agents.advance(5 * second)
  agents.powerOff(at)
  agents.ask(otherThan(at), { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(5 * second)
  agents.fillDisk(at, false)
  agents.start(at, { disk: 1000 })
  agents.advance(30 * second)
  assert.equal([...agents.removedVolumes], [])
  assert.is(agents.core(at).view().volumes().length, 1)
})

fullDisk.run()
