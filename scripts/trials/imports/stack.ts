/** A Compose stack with files of its project, bound ports, aliases and networks, on nodes that allow no host path. */
import assert from 'node:assert/strict'
import { chmodSync, chownSync } from 'node:fs'
import { join } from 'node:path'
import type { Allocation } from '../../../node/api/allocations.ts'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { image } from '../../testbed/docker-engine.ts'
import { type StackBed, step } from '../compose/bed.ts'

const files = {
  'compose.yaml': `services:
  web:
    image: ${image}
    command: httpd -f -p 80 -h /www
    restart: always
    read_only: true
    user: '1000:1000'
    ports: ['127.0.0.1:8081:80']
    networks: { front: { aliases: [www.example.com] } }
    volumes: [./site:/www:ro, ./tools/hello.sh:/bin/hello:ro]
    tmpfs: ['/scratch:noexec']
    healthcheck: { test: [CMD, test, -e, /www/page.txt], interval: 1s }
    deploy: { placement: { constraints: [node.hostname == n2] } }
    stop_grace_period: 1s
  proxy:
    image: ${image}
    command: httpd -f -p 80 -h /www
    restart: always
    ports: ['\${BIND:-}:8080:80']
    networks: [front, back]
    depends_on: [web]
    stop_grace_period: 1s
  db:
    image: ${image}
    command: httpd -f -p 5432 -h /data
    restart: always
    networks: [back]
    depends_on: [web]
    volumes: [./data:/data]
    stop_grace_period: 1s
networks: { front: {}, back: { internal: true } }
`,
  'site/page.txt': 'first page',
  'site/tls/server.key': 'a private key',
  'tools/hello.sh': '#!/bin/sh\necho hello\n',
  'data/row': 'a row',
}

export function fetching(host: string, port: number | string, path: string): string {
  return `printf 'GET /${path} HTTP/1.0\\n\\n' | nc -w 3 ${host} ${port} | tail -n 1`
}

/** Must run while the mesh is off. */
export async function tryWithoutMesh(bed: StackBed): Promise<void> {
  const task = {
    name: 'web',
    docker: { image, args: ['httpd', '-f', '-h', '/www'] },
    ports: [{ name: 'http', host: 8082, container: 80, bind: '127.0.0.1' }],
    checks: [{ type: 'http', port: 'http' }],
  }
  const job = { id: 'local', tasks: [task], services: [{ name: 'local', port: 'http' }] }
  bed.write({
    'local.json': JSON.stringify({
      ...job,
      constraints: [{ attribute: 'node.name', operator: '=', value: 'n1' }],
    }),
  })
  await step(
    'without the mesh a bound port is checked at its address, and closed at others',
    async () => {
      assert.match(await bed.starling('plan local.json'), /does not reach its port http/)
      await bed.starling('run local.json --wait')
      const get = async (host: string): Promise<string> =>
        (await bed.run(['curl', '-sm5', '--noproxy', '*', `http://${host}:8082/`])).out
      assert.match(await get('127.0.0.1'), /hello/)
      assert.equal(await get('10.66.0.1'), '')
      await bed.starling('stop local --yes --wait')
    },
  )
}

export async function tryStack(bed: StackBed): Promise<void> {
  bed.write(files)
  chmodSync(join(bed.directory, 'tools/hello.sh'), 0o755)
  chmodSync(join(bed.directory, 'site/tls/server.key'), 0o600)
  chownSync(join(bed.directory, 'site/tls/server.key'), 1000, 1000)
  await step('up names the path that needs consent, and starts nothing', () => asks(bed))
  await step('after starling allow the stack starts, with the same agent', async () => {
    assert.match(await bed.starling('allow ./data'), /My_Shop\/data +write +allow/)
    assert.match(await bed.starling('up'), /web +tcp-80 +is at 127.0.0.1:8081 +on n2/)
  })
  await step('files travel with their modes, and a key as a secret', () => hasFiles(bed))
  await step('a port at 127.0.0.1 is open only there', () => isBound(bed))
  await step('an alias with dots resolves, and networks keep services apart', () => connects(bed))
  await step('an edit is a new version, and a rollback has the old files', () => changes(bed))
  await step('a revoked path closes exec, and a job that waits starts once it is allowed', () =>
    revokes(bed),
  )
  await bed.starling('down --volumes')
}

async function asks(bed: StackBed): Promise<void> {
  const command = /run this on n1: starling allow \S+My_Shop\/data$/m
  assert.match(await bed.starling('up --dry-run'), command)
  const { code, err } = await bed.run([program, 'up'])
  assert.notEqual(code, 0)
  assert.match(err, command)
  assert.deepEqual([await bed.list('jobs'), await bed.list('secrets')], [[], []])
}

async function hasFiles(bed: StackBed): Promise<void> {
  const inWeb = (script: string): Promise<string> => bed.inside('my-shop/web', script)
  assert.equal(await inWeb('hello; ls /www; cat /www/tls/*'), 'hello\npage.txt\ntls\na private key')
  assert.match(await inWeb('ls -ln /www/tls/server.key'), /^-rw------- +1 1000 /)
  assert.match(await inWeb('touch /www/new 2>&1 || true'), /Read-only/)
  assert.match(await inWeb('cp /bin/hello /scratch && /scratch/hello 2>&1 || true'), /denied/)
  const search = ['grep', '-rl', 'a private key', ...bed.cluster.agents.map(({ data }) => data)]
  assert.equal((await bed.run(search)).out, '')
}

async function isBound(bed: StackBed): Promise<void> {
  const get = async (url: string, on: number): Promise<string> => {
    const asNobody = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
    return (await bed.run([...asNobody, 'curl', '-sm5', '--noproxy', '*', url], { on, cwd: '/' }))
      .out
  }
  assert.equal(await get('http://127.0.0.1:8081/page.txt', 1), 'first page')
  for (const on of [0, 1]) assert.equal(await get('http://10.66.0.2:8081/page.txt', on), '')
  assert.match(await get('http://10.66.0.1:8080/', 1), /hello/)
}

async function connects(bed: StackBed): Promise<void> {
  const page = fetching('www.example.com', 80, 'page.txt')
  assert.equal(await bed.inside('my-shop/proxy', page), 'first page')
  assert.equal(await bed.inside('my-shop/proxy', fetching('db', 5432, 'row')), 'a row')
  assert.equal(await bed.inside('my-shop/web', fetching('db', 5432, 'row')), '')
  assert.equal(await bed.inside('my-shop/db', page), '')
  assert.match(await bed.inside('my-shop/db', fetching('proxy', 80, '')), /hello/)
}

async function changes(bed: StackBed): Promise<void> {
  const serves = (text: string): Promise<unknown> =>
    until(
      async () => (await bed.inside('my-shop/proxy', fetching('web', 80, 'page.txt'))) === text,
      `web serves the ${text}`,
      120_000,
    )
  assert.equal((await bed.starling('up')).match(/unchanged/g)?.length, 3)
  bed.write({ 'site/page.txt': 'second page' })
  await bed.starling('up --yes')
  await serves('second page')
  await bed.starling('rollback my-shop/web')
  await serves('first page')
}

async function revokes(bed: StackBed): Promise<void> {
  const ofDb = async (): Promise<string[]> =>
    (await bed.list<Allocation>('allocations?state=running&job=my-shop/db')).map(({ id }) => id)
  const before = await ofDb()
  assert.match(await bed.starling('allow --revoke ./data'), /no host paths/)
  const { err } = await bed.run([program, 'exec', 'my-shop/db', '--', 'true'])
  assert.match(err, /does not allow the host path/)
  assert.deepEqual(await ofDb(), before)
  const asNobody = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
  const other = await bed.run([...asNobody, program, 'allow', '/srv'], { cwd: '/' })
  assert.match(other.err, /not a writable data directory of an agent/)
  const waiting = { image, args: ['true'], mounts: [{ source: bed.directory, target: '/a' }] }
  const job = { id: 'waits', type: 'batch', tasks: [{ name: 'a', docker: waiting }] }
  bed.write({ 'waits.json': JSON.stringify(job) })
  await bed.starling('run waits.json')
  assert.match(await bed.starling('why waits'), /`starling allow \S+My_Shop` on that machine/)
  await bed.starling('allow .')
  await bed.starling('run waits.json --wait --timeout 60s')
}
