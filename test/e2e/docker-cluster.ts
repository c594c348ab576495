/**
 * Three agents that share a Docker engine, and what the end-to-end tests with containers ask of them. The test file
 * starts itself again inside of the engine's network, and only there it has something to run.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../scripts/testbed/client/command-line.ts'
import { agree, type ClusterShape, type NodeShape } from '../../scripts/testbed/client/shapes.ts'
import { hasEnded } from '../../scripts/testbed/inside-engine.ts'
import { suiteInsideEngine } from './beds/engine.ts'

export interface Node extends NodeShape {
  readonly platform: string
  readonly runtimes: readonly string[]
  readonly troubles: readonly string[]
}

const [tests, bed] = await suiteInsideEngine('e2e/docker')
export const e2e = tests
export let cluster: LocalCluster
/** Of a machine that is busy with other things; nothing here is about how fast it is. */
export const boundMs = 60_000

/** A job of one container that runs a line of shell. */
export function job(id: string, script: string, task: object = {}, more: object = {}) {
  const docker = { image: engine().image, args: ['sh', '-c', script] }
  return { id, tasks: [{ name: 'main', docker, stopGrace: '1s', ...task }], ...more }
}

export function engine() {
  if (bed === undefined) throw new Error('there is no engine')
  return bed
}

export const sleep = 'trap "exit 0" TERM; while :; do sleep 0.1; done'
export const agent = (i: number) => cluster.agents[i]!

export async function remove(...ids: string[]): Promise<void> {
  for (const id of ids) await agent(0).request('DELETE', `/v1/jobs/${encodeURIComponent(id)}`)
  await until(
    async () =>
      (await Promise.all(ids.map((id) => engine().containers(id)))).flat().every(hasEnded),
    `${ids} are gone`,
    boundMs,
  )
}

export async function selfOf(of: LocalAgent): Promise<string> {
  return (await of.get<ClusterShape>('/v1/cluster')).self
}

export async function node(from: LocalAgent, id: string): Promise<Node> {
  return from.get<Node>(`/v1/nodes/${id}`)
}

/** By an agent that does not run it, as it is done on the command line. */
export async function copyThereAndBack(by: LocalAgent, { id }: { id: string }): Promise<void> {
  const [there, back] = ['there', 'back'].map((name) => join(cluster.directory, `${name}-${id}`))
  writeFileSync(there!, id)
  await said(by, `cp ${there} ${id}:/tmp/file`)
  await said(by, `cp ${id}:/tmp/file ${back}`)
  assert.is(readFileSync(back!, 'utf8'), id)
}

/** The agents share an engine, so the image has another name there than the one that the job gives. */
e2e('an image that somebody has pushed runs without a registry', async () => {
  const told = await said(agent(0), `push --image ${engine().image}`)
  const [, archive] = /is on 2 nodes\..*archive: ([0-9a-f]{64})/s.exec(told) ?? []
  const docker = { image: 'local/nowhere:1', archive, args: ['echo', 'hello'] }
  const job = { id: 'pushed', type: 'batch', tasks: [{ name: 'main', docker }] }
  await said(agent(1), 'run -', JSON.stringify(job))
  await says(agent(2), 'logs pushed', /hello/)
  await remove('pushed')
  const { items } = (await (await agent(0).request('GET', '/v1/nodes')).json()) as { items: Node[] }
  assert.match(items[0]!.platform, /^linux\/(amd|arm)64$/)
  await says(
    agent(0),
    `push --image ${engine().image} --platform linux/s390x`,
    /not for linux.s390x/,
  )
})

e2e('tasks of a group meet at localhost, and an image is checked by its own command', async () => {
  const { docker, image } = engine()
  const made = await docker.createContainer({ Image: image })
  const changes = "HEALTHCHECK CMD printf 'GET / HTTP/1.0\\n\\n' | nc 127.0.0.1 80 | grep hello"
  await made.commit({ repo: 'local/checked', changes })
  await made.remove()
  const client = {
    name: 'client',
    docker: { image: 'local/checked', network: 'group', pull: 'never', args: ['sleep', '600'] },
    checks: [{ type: 'image', timeout: '30s' }],
  }
  const server = {
    name: 'server',
    docker: { image, network: 'group', args: ['httpd', '-f', '-p', '80', '-h', '/www'] },
    ports: [{ name: 'http', container: 80 }],
    checks: [{ type: 'http', port: 'http', timeout: '30s' }],
  }
  await said(agent(0), 'run -', JSON.stringify({ id: 'group', tasks: [client, server] }))
  const isHealthy = async () =>
    (await agent(0).get<{ healthy: number }>('/v1/jobs/group')).healthy === 1
  await until(isHealthy, 'both checks pass', boundMs)
  await remove('group')
})

e2e('a stack gets its files as copies, and a path that it writes after consent', async () => {
  const directory = join(cluster.directory, 'stack')
  mkdirSync(join(directory, 'site'), { recursive: true })
  writeFileSync(join(directory, 'site/run'), '#!/bin/sh\ncat /site/key >/out/seen\n', {
    mode: 0o755,
  })
  writeFileSync(join(directory, 'site/key'), 'private', { mode: 0o600 })
  const service = {
    image: engine().image,
    command: '/site/run',
    volumes: ['./site:/site:ro', './out:/out'],
  }
  writeFileSync(join(directory, 'compose.yaml'), JSON.stringify({ services: { once: service } }))
  const up = `up --file ${directory}/compose.yaml`
  const refused = await starling(agent(0), up)
  const [, command] = /run this on \S+: starling (allow \S+\/out)$/m.exec(refused.err) ?? []
  assert.equal([refused.code, command], [1, `allow ${directory}/out`], refused.err)
  assert.match(await said(agent(0), command!), /stack\/out +write +allow/)
  await said(agent(0), up)
  const seen = join(directory, 'out/seen')
  await until(
    () => existsSync(seen) && readFileSync(seen, 'utf8') === 'private',
    'it has run',
    boundMs,
  )
  await said(agent(0), 'down -p stack')
  await remove('stack/once')
  assert.match(await said(agent(0), `allow --revoke ${directory}/out`), /no host paths/)
})

/** Another agent than the one that runs it. */
export function otherThan({ node: name }: { node: string }): LocalAgent {
  return cluster.running.find((each) => each.name !== name)!
}

e2e.before(async () => {
  cluster = await LocalCluster.start({ agents: 3, cpu: 2000, memory: 1024, runtime: 'docker' })
  process.once('exit', () => {
    for (const { child } of cluster.agents) child?.kill('SIGKILL')
  })
  await until(() => agree(cluster.agents), 'each knows what the others have', boundMs)
  const { items } = await agent(0).get<{ items: Node[] }>('/v1/nodes')
  assert.equal(
    items.map(({ runtimes, troubles }) => [runtimes, troubles]),
    Array(3).fill([['docker'], []]),
  )
})

e2e.after(async () => {
  await cluster?.stop()
})
