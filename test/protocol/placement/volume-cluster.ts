/** Four members and a job with volumes, for the tests of volumes in whole clusters. */
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

export const second = 1000
export const members = ['a', 'b', 'c', 'd']

export function database(version: number, count = 2, keep = 'slot') {
  return {
    id: 'db',
    count,
    volumes: [{ name: 'data', size: 100, keep }],
    update: { minHealthyTime: '1s' },
    tasks: [{ name: 'main', process: { command: ['sleep', `100${version}`] } }],
  }
}

export function start(seed = 1): Agents {
  const agents = new Agents({ seed })
  for (const member of members) agents.start(member, { disk: 1000 })
  agents.advance(20 * second)
  return agents
}

/** `slot@member` of all that run. */
export function places(agents: Agents): string[] {
  return agents.tasks((allocation) => allocation.split('.')[1]!)
}

export function someone(agents: Agents): string {
  return agents.network.running()[0]!
}

/** The volume that each slot was started with last. */
export function lastVolumes(agents: Agents): { [slot: string]: string | null | undefined } {
  return Object.fromEntries(agents.starts.map(({ slot, volumes: [id] }) => [slot, id]))
}

/**
 * What runs in truth: no two tasks may have the same volume, whichever allocations they belong to. Copies of a volume
 * count as the same one, and whatever runs has all that was ever written.
 */
export function checkUsers(agents: Agents): void {
  const started = new Map(agents.starts.map((each) => [each.allocation, each]))
  const written = (allocation: string) => {
    const { at, volumes } = started.get(allocation)!
    return agents.volumes.of(at, volumes[0]!)
  }
  const inUse = agents.tasks((allocation) => written(allocation).join())
  for (const written of inUse.map((each) => each.slice(0, each.lastIndexOf('@')))) {
    const [first] = written.split(',')
    const copies = [...agents.volumes.all()].filter((each) => each[0] === first)
    for (const copy of copies)
      assert.ok(`${written},`.startsWith(`${copy.join()},`), `${copy} is newer than ${written}`)
    const users = inUse.filter(
      (each) => each.startsWith(`${first},`) || each.startsWith(`${first}@`),
    )
    assert.is(users.length, 1, `two users of what ${first} has begun: ${users}`)
  }
  const volumeOf = new Map(agents.starts.map((each) => [each.allocation, each.volumes[0]]))
  const used = agents.tasks((allocation) => volumeOf.get(allocation)!)
  assert.is(new Set(used).size, used.length, `two users: ${agents.tasks((id) => id)}`)
  for (const {
    at,
    volumes: [id],
  } of agents.starts) {
    const others = agents.starts.filter((each) => each.volumes[0] === id && each.at !== at)
    assert.equal(others, [], `volume ${id} is at two members`)
  }
}
