/** A real agent opens the data directory and the key file that each release wrote. Its tasks have ended since. */
import { copyFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { dataFormat } from '../../node/data/formats/data-format.ts'
import { readRecords } from '../../node/tasks/runtime/task-directory.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { answersOf } from '../../scripts/compatibility/stored/answers.ts'
import { configMap } from '../../scripts/compatibility/stored/workload.ts'
import { said, says, simulated } from '../../scripts/testbed/client/command-line.ts'
import { recordedOf, releases, soonAfter, unpack } from './releases.ts'

const boundMs = 60_000

/** A failure shows the difference. */
async function becomes(read: () => Promise<unknown>, expected: unknown): Promise<void> {
  let last: unknown
  const isEqual = async () => {
    last = await read()
    return JSON.stringify(last) === JSON.stringify(expected)
  }
  await until(isEqual, 'equal', boundMs, 200).catch(() => assert.equal(last, expected))
}

/** Another node gives its instances other ids and ports. */
const withoutIds = (logs: [string, string[]][]) =>
  logs.map((log) => log.join(' ').replace(/\.[0-9a-f]{8}\b|(?<=port-)\d+/g, '')).sort()

const warningsIn = (agent: LocalAgent) =>
  agent
    .log()
    .split('\n')
    .filter((line) => /"level":"(warn|error|fatal)"/.test(line))
    .map((line) => JSON.parse(line))

for (const release of releases) {
  const stored = suite(`compatibility/stored ${release}`)
  const recorded = recordedOf(release)
  let cluster: LocalCluster
  let agent: LocalAgent

  stored.before(async () => {
    cluster = new LocalCluster({ agents: 1, flags: ['--log', 'json'] })
    unpack(release, cluster.directory)
  })
  stored.after(() => cluster.stop())

  stored('the file of each task is read, which adoption needs', async () => {
    const tasks = await readRecords(join(cluster.directory, 'n1'))
    const allocations = tasks.map(({ allocation }) => allocation)
    for (const id of Object.keys(recorded.logs)) assert.ok(allocations.includes(id), id)
  })

  stored('each service starts again as it did, and the batch does not run again', async () => {
    agent = await cluster.add([], soonAfter(release, cluster))
    await cluster.whole()
    const expected = Object.entries(recorded.logs).map(([id, lines]) => [
      id,
      id.startsWith('finished.') ? lines : [...lines, ...lines],
    ])
    await becomes(async () => (await answersOf(agent)).logs, Object.fromEntries(expected))
  })

  stored('all that was stored is there, with the same ids and versions', async () => {
    const { items } = await answersOf(agent)
    for (const [path, before] of Object.entries(recorded.items))
      assert.equal(items[path], before, path)
    assert.is((await agent.get<{ state: string }>('/v1/jobs/finished')).state, 'complete')
  })

  stored('the directory states its format, and nothing in it was unreadable', () => {
    const note = JSON.parse(readFileSync(join(agent.data, 'format.json'), 'utf8'))
    assert.is(note.format, dataFormat)
    const others = warningsIn(agent).filter(
      ({ level, code }) => level !== 'warn' || code?.startsWith('unreadable-'),
    )
    assert.equal(others, [])
  })

  stored('the simulator opens the snapshot', async () => {
    const file = join(cluster.directory, 'snapshot.json')
    const { why } = JSON.parse((await simulated(`sim --from ${file} --why web`)).out)
    assert.equal(
      why.slots.map(({ state }) => state),
      ['placed', 'placed'],
    )
  })

  if (release === '6ea7c189')
    stored('the node allows what the stored jobs need, and no more', async () => {
      const [{ policy }] = (await agent.get('/v1/nodes')).items
      assert.equal(policy['host-paths'], ['default', '/srv/media:ro'])
      assert.equal(policy['host-network'], ['all'])
    })

  stored('a new node restores the backup, and its services do the same', async () => {
    const backup = join(cluster.directory, 'backup.tar')
    // The first release had no backups.
    if (!existsSync(backup)) await said(agent, `backup ${backup}`)
    await agent.terminate()
    const other = new LocalCluster({ agents: 1 })
    try {
      // After a rotation the newest key is in the data directory.
      const newest = join(agent.data, 'cluster.key')
      copyFileSync(existsSync(newest) ? newest : cluster.keyFile, other.keyFile)
      const fresh = await other.add()
      await other.whole()
      // A job that is restored by its name begins before the rest is there.
      await said(fresh, `restore ${backup} own-env`)
      await says(fresh, 'logs own-env', /argument-/)
      await said(fresh, `restore ${backup}`)
      const { items } = await answersOf(fresh)
      for (const path of ['/v1/variables', '/v1/quotas', configMap.path])
        assert.equal(items[path], recorded.items[path] ?? [], path)
      const ofServices = Object.entries(recorded.logs).filter(([id]) => !id.startsWith('finished.'))
      const printed = async () => withoutIds(Object.entries((await answersOf(fresh)).logs))
      await becomes(printed, withoutIds(ofServices))
    } finally {
      await other.stop()
    }
  })

  stored.run()
}
