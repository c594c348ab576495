/** Real agents, only one of which reaches a server, run a program that comes from there. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stringify } from 'yaml'
import type { Volume } from '../../node/api/volumes.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../scripts/testbed/client/command-line.ts'
import { untilAgreed } from '../../scripts/testbed/client/shapes.ts'
import { type Source, startSource } from '../node/features/artifacts/nodes.ts'

const artifacts = suite('e2e/artifacts')
let cluster: LocalCluster
let source: Source
const agent = (i: number) => cluster.agents[i]!

artifacts.before(async () => {
  cluster = new LocalCluster({ agents: 3 })
  const nowhere = { http_proxy: 'http://127.0.0.1:1', no_proxy: '', NO_PROXY: '' }
  for (const env of [nowhere, nowhere, {}]) await cluster.add([], env)
  source = await startSource(archive())
  await cluster.fill()
})

artifacts.after(async () => {
  source?.close()
  await cluster?.stop()
})

/** A program that prints a file beside it. */
function archive(): Buffer {
  const [directory, file] = [
    join(cluster.directory, 'tool'),
    join(cluster.directory, 'tool.tar.gz'),
  ]
  mkdirSync(directory)
  writeFileSync(join(directory, 'greet'), '#!/bin/sh\ncat greeting\nexec sleep 1000\n', {
    mode: 0o755,
  })
  writeFileSync(join(directory, 'greeting'), 'hello from the archive\n')
  execFileSync('tar', ['czf', file, '-C', directory, '.'])
  return readFileSync(file)
}

function job(id: string, type: string, command: readonly string[], artifact: object): string {
  return JSON.stringify({
    ...{ id, type },
    tasks: [{ name: 'main', process: { command }, artifacts: [artifact], stopGrace: '1s' }],
  })
}

artifacts('all nodes run what one of them can download, and it does so once', async () => {
  const tool = { source: `${source.url}.tar.gz`, sha256: source.sha256 }
  await said(agent(0), 'run -', job('greeter', 'system', ['./greet'], tool))
  await says(agent(1), 'logs greeter', /^(n\d\| hello from the archive\n){3}$/)
  assert.is(source.requests, 1)
})

artifacts(
  'any agent tells which nodes have a file, and removes it once no job needs it',
  async () => {
    const digest = source.sha256.slice(0, 12)
    await says(
      agent(1),
      'artifacts greeter',
      new RegExp(`^${digest} +file.* n1, n2, n3 +greeter$`, 'm'),
    )
    const refused = await starling(agent(1), `artifact delete ${digest}`)
    assert.match(refused.err, /the job greeter needs the file/)
    await said(agent(1), 'stop greeter --wait')
    await untilAgreed(cluster.agents)
    const removed = await said(agent(1), `artifact delete ${digest}`)
    assert.match(removed, /removed from n1, n2, n3$/m)
    await says(agent(0), 'artifacts', /^no artifacts$/m)
  },
)

artifacts('a task on any node finds a file that somebody has pushed', async () => {
  const file = join(cluster.directory, 'notes')
  writeFileSync(file, 'pushed\n')
  const told = await said(agent(1), `push ${file}`)
  const [, sha256] =
    /is on 2 nodes\. .*sha256: ([0-9a-f]{64}), destination: "notes"/s.exec(told) ?? []
  assert.ok(sha256, told)
  const notes = { sha256, destination: 'docs/notes' }
  await said(agent(2), 'run - --wait', job('reader', 'batch', ['cat', 'docs/notes'], notes))
  await says(agent(0), 'logs reader', /pushed/)
})

artifacts('a backup brings a job back together with its pushed file', async () => {
  const [file, backup] = [join(cluster.directory, 'data'), join(cluster.directory, 'backup.tar')]
  writeFileSync(file, `${'-'.repeat(2 ** 20)}\nsaved\n`)
  const { sha256 } = JSON.parse(await said(agent(1), `push ${file} --json`))
  const words = ['tail', '-n1', 'data']
  await said(agent(1), 'run -', job('saved', 'batch', words, { sha256, destination: 'data' }))
  const never = { sha256: 'b'.repeat(64), destination: 'data' }
  await said(agent(1), 'run -', job('lacking', 'batch', words, never))
  const { code, err } = await starling(agent(1), `backup ${backup}`)
  assert.is(code, 1)
  assert.match(err, /lacks files that jobs need\s+job lacking: no node has the file [^\n]*\n$/)

  await said(agent(1), 'stop saved lacking --wait')
  await untilAgreed(cluster.agents)
  await said(agent(1), `artifact delete ${sha256}`)
  writeFileSync(file, readFileSync(backup).subarray(0, 2 ** 19))
  assert.match(
    (await starling(agent(1), `restore ${file} --batches`)).err,
    /is not a complete file/,
  )
  assert.is(await said(agent(1), `restore ${backup} saved --batches`), 'restored: 1 job\n')
  await says(agent(1), 'artifacts', new RegExp(`^${sha256.slice(0, 12)} .* saved$`, 'm'))
  assert.match(await said(agent(1), `restore ${backup} saved --batches`), /^restored: nothing/)
})

artifacts('a wrong checksum is what the job waits for, and nothing is half there', async () => {
  const wrong = { source: source.url, sha256: 'a'.repeat(64), destination: 'file' }
  await said(agent(0), 'run -', job('wrong', 'service', ['cat', 'file'], wrong))
  await says(agent(0), 'status wrong', /has the SHA-256 [0-9a-f]{64}, and not a{64}: correct the/)
})

artifacts(
  'a package is installed only with all of its files, and leaves nothing behind',
  async () => {
    const tool = { source: `${source.url}.tar.gz`, sha256: 'b'.repeat(64) }
    const update = { minHealthyTime: '0s' }
    const jobs = [{ ...JSON.parse(job('tool', 'service', ['./greet'], tool)), update }]
    jobs[0].tasks[0].files = [{ path: 'key', text: '{starling.secret.tool-key}' }]
    const file = join(cluster.directory, 'package.yaml')
    const about = { package: 'tool', version: '1', description: 'Greets', secrets: ['tool-key'] }
    writeFileSync(file, stringify({ ...about, jobs }))
    const statusOf = async (path: string) => (await agent(0).request('GET', path)).status
    const held = () => Promise.all(['/v1/jobs/tool', '/v1/secrets/tool-key'].map(statusOf))
    const { code, err } = await starling(agent(0), `install ${file}`)
    assert.match(err, /, and not b{64}: correct the checksum.*\n *nothing was changed\n$/)
    assert.equal([code, await held()], [1, [404, 404]])
    await said(agent(0), `package lock ${cluster.directory} --update`)
    assert.not.match(await said(agent(0), `install ${file}`), /waits|is pending/)
    assert.equal(await held(), [200, 200])
    writeFileSync(file, readFileSync(file, 'utf8').replace('.tar.gz', '-2.tar.gz'))
    const bumped = await starling(agent(0), `install ${file} --upgrade --yes`)
    assert.match(bumped.err, /-2.tar.gz has the checksum of .*lock FILE --update/)
    await said(agent(0), 'uninstall tool')
    assert.equal(await held(), [404, 404])
  },
)

artifacts('a package takes no volume along that belongs to one with a longer name', async () => {
  const tasks = [{ name: 'main', process: { command: ['sleep', '1000'] } }]
  const volumes = [{ name: 'data', size: 1 }]
  const jobs = [{ id: '{package.name}', tasks, volumes, update: { minHealthyTime: '0s' } }]
  const file = join(cluster.directory, 'db.yaml')
  writeFileSync(file, stringify({ package: 'db', version: '1', description: 'Keeps', jobs }))
  await said(agent(0), `install ${file} --as db-prod`)
  await said(agent(0), 'uninstall db-prod --wait')
  assert.is(await said(agent(0), 'uninstall db --volumes --yes'), '')
  assert.match(await said(agent(0), 'uninstall db-prod --volumes --yes'), /of db-prod.* deleted/)
})

artifacts('a copy of a volume is kept, verified, and used although its node returns', async () => {
  const gate = join(cluster.directory, 'gate')
  const script = 'echo $STARLING_NODE >> $VOLUME_DATA/s; cat $VOLUME_DATA/s; exec sleep 1000'
  // An instance that has passed the gate stays healthy.
  const command = ['sh', '-c', `test -e ${gate} && touch passed; test -e passed`]
  const check = { type: 'command', command, interval: '1s', for: 'readiness' }
  const slow = {
    id: 'slow',
    volumes: [{ name: 'data', size: 512, copies: 2, every: '1h' }],
    tasks: [{ name: 'main', process: { command: ['sh', '-c', script] }, checks: [check] }],
    update: { minHealthyTime: '1s' },
  }
  const volumesAt = async (at: LocalAgent) =>
    (await at.get<{ items: Volume[] }>('/v1/volumes?job=slow')).items
  writeFileSync(gate, '')
  await said(agent(0), 'run - --wait', JSON.stringify(slow))
  await says(agent(0), 'volumes slow', / 1\/512 MiB .* ago$/m)
  const { id, node, archives } = (await volumesAt(agent(0)))[0]!
  const host = cluster.agents.find(({ name }) => name === node)!
  const others = cluster.agents.filter((each) => each !== host)
  const other = others[0]!
  await says(other, 'artifacts slow', /snapshot of volume slow\/0:data .* slow$/m)
  const refused = await starling(other, `artifact delete ${archives[0]}`)
  assert.match(refused.err, `part of the snapshot of volume ${id}`)
  assert.match((await starling(other, 'volume recover slow')).err, 'on a node that is up')

  await host.kill()
  await says(other, 'volumes slow', /\(gone\)/)
  const files = others.map(({ data }) => join(data, 'artifacts/files', archives[0]!))
  for (const file of files) renameSync(file, `${file}.away`)
  assert.match((await starling(other, 'volume recover slow')).err, 'Nothing was discarded')
  assert.is((await volumesAt(other))[0]!.state, 'in-use')
  for (const file of files) renameSync(`${file}.away`, file)

  rmSync(gate)
  const recovered = said(other, 'volume recover slow --wait').then(() => existsSync(gate))
  await until(
    async () => (await volumesAt(other)).length === 2,
    'the slot has a new volume',
    120_000,
  )
  host.start()
  const runsOld = () => host.taskAllocations().some((each) => each.startsWith('slow.'))
  await until(() => !runsOld(), 'the old instance stops', 60_000)
  assert.ok(existsSync(join(host.data, 'volumes', id)), 'the old volume is the last resort')
  writeFileSync(gate, '')
  assert.ok(await recovered, 'the old instance does not end the wait')
  await says(other, 'events --type volume-left-behind', new RegExp(`left ${id} behind on ${node}`))
  assert.match(await said(other, 'volumes slow'), `later writes are in ${id} on ${node}`)
  assert.ok(existsSync(join(host.data, 'volumes', id)), 'the old volume is kept')
  await said(other, `volume delete ${id} --yes`)
  await until(
    async () => (await volumesAt(other)).length === 1,
    'the old volume is removed',
    120_000,
  )
  const { id: next, node: nextNode } = (await volumesAt(other))[0]!
  const { data } = others.find(({ name }) => name === nextNode)!
  assert.is(readFileSync(join(data, 'volumes', next, 'data/s'), 'utf8'), `${node}\n${nextNode}\n`)
})

artifacts.run()
