/**
 * Addresses and network policies with real containers. In order, on one cluster: n1 has the ingress. n2 isolates its
 * processes, and its firewall drops forwarded packets and ignores bridges. Connections are first tried without their
 * policies, so that none counts as denied because nothing listens.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../../scripts/testbed/client/command-line.ts'
import { image, whyNoEngine } from '../../../scripts/testbed/docker-engine.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { skipIf } from '../../skip.ts'
import { hasNft } from '../beds/firewall.ts'
import { boundMs, container, job, outsider, PolicyBed, program, type Row, server } from './bed.ts'

let bed: PolicyBed

const lacksProgram =
  !hasNft || ['busybox', 'iptables'].some((name) => spawnSync(name, ['--help']).error)
const reason =
  whyNoNetBed() ??
  whyNoEngine() ??
  (lacksProgram ? 'it needs nft, iptables and busybox' : undefined)
const policies = skipIf(reason, suite('e2e/network-policy'))

policies.after(async () => await bed?.stop())

const networking = '/apis/networking.k8s.io/v1/namespaces'
const kubePolicy = (name: string, spec: object) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name },
  spec,
})

policies('without the mesh, restrictions are refused', async () => {
  bed = new PolicyBed()
  const env = (i: number) => ({ DOCKER_HOST: `unix://${bed.engines[i]!.socketPath}` })
  const ingress = ['--ingress', '0.0.0.0:8080', '--ingress-processes', '1']
  await bed.cluster.add(ingress, env(0))
  await bed.cluster.add(['--processes', 'isolated'], env(1))
  await bed.whole()
  assert.match((await starling(bed.agent(1), 'isolate shop')).err, /run `starling mesh on`/)
  const closed = kubePolicy('closed', { podSelector: {} })
  const answer = await bed.agent(1).request('POST', `${networking}/default/networkpolicies`, closed)
  assert.is(answer.status, 403)
})

policies('instances have their own addresses, and servers see them', async () => {
  await bed.sh(
    bed.root(2),
    'iptables -P FORWARD DROP; echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables',
  )
  void bed.sh(bed.root(3), `cd ${bed.cluster.directory}; ${server('80', '81')}`)
  await said(bed.agent(1), 'mesh on --tunnel none')
  const web = { name: 'web', port: 'http', routes: [{}] }
  const published = { name: 'open', container: 81, host: 8081 }
  const jobs = [
    job('shop/db', 2, container([published, { name: 'dns', container: 53, protocol: 'udp' }]), {
      slotAddresses: true,
      services: [
        { name: 'db', port: 'http' },
        { name: 'db', port: 'dns' },
        { name: 'dbs', port: 'http', slotNames: 'db' },
        { name: 'other-number', port: 'http', listen: 8000 },
      ],
    }),
    job('shop/web', 1, container([], 'group'), { services: [web] }),
    job('shop/eu/cart', 2, container()),
    job('shop/worker', 2, program({ ownAddress: true })),
    job('blog/near', 2, container(), { labels: { role: 'reader' } }),
    job('blog/far', 1, container()),
    job('watch/agent', 1, program({ ownAddress: true })),
  ]
  for (const each of jobs) await bed.send('POST', '/v1/jobs', each)
  const [db, front, , worker, near, , watch] = await Promise.all(
    jobs.map(({ id }) => bed.running(id)),
  )
  for (const caller of [front!, worker!, near!, watch!]) {
    const isSeen = async () => (await bed.call(caller.from, db!.ip)) === caller.ip
    await until(isSeen, `the database sees ${caller.ip}`, boundMs)
    assert.match(
      await bed.sh(caller.from, 'ip address show eth0'),
      new RegExp(`mtu 1280.*inet ${caller.ip}/`, 's'),
    )
  }
  assert.is(await bed.call(near!.from, outsider), '10.66.0.2')
  assert.is(await bed.call(watch!.from, outsider), '10.66.0.1')
  const address = await bed.addressOf('shop/db')
  for (const [name, { ip }] of [
    ['shop/web', front!],
    ['shop/worker', worker!],
    ['watch/agent', watch!],
  ] as const) {
    const exec = (script: string) => said(bed.agent(1), `exec -i ${name} -- sh`, script)
    assert.is((await exec('echo $STARLING_IP')).trim(), ip)
    assert.match(
      await exec('busybox ip address show eth0; busybox nslookup -type=a db.shop'),
      new RegExp(`${ip}/.*${address}`, 's'),
    )
  }
  await says(bed.agent(1), 'status shop/db', new RegExp(db!.ip))
  await says(bed.agent(1), 'exec shop/web -- nslookup -type=a db-0.dbs', new RegExp(db!.ip))
})

policies('a task that restarts keeps its address', async () => {
  for (const id of ['shop/web', 'shop/worker', 'blog/near']) {
    const { ip, allocation } = await bed.running(id)
    process.kill(allocation.tasks[0]!.pid!, 'SIGTERM')
    const hasRestarted = async () => (await bed.running(id)).allocation.tasks[0]!.restarts === 1
    await until(hasRestarted, `${id} has restarted`, boundMs)
    const { from } = await bed.running(id)
    assert.is(await bed.call(from, (await bed.running('blog/far')).ip), ip)
  }
})

let isolatedRows: Row[]

policies(
  'an isolated folder admits only its own jobs, those that it allows, and published ports',
  async () => {
    const ids = [
      'shop/db',
      'shop/web',
      'shop/eu/cart',
      'shop/worker',
      'blog/near',
      'blog/far',
      'watch/agent',
    ]
    const [db, web, cart, worker, near, far, watch] = await Promise.all(
      ids.map((id) => bed.running(id)),
    )
    const [service, workers] = [await bed.addressOf('shop/db'), await bed.addressOf('shop/worker')]
    const workerPort = `${worker!.ip}:${worker!.allocation.ports.http}`
    const slot = db!.allocation.address!
    // Two containers with a network each cannot share an address, so this job cannot be replaced once it is isolated.
    const second = { ...container(), name: 'second', ports: [], checks: [] }
    await bed.send('POST', '/v1/jobs', job('shop/pair', 2, {}, { tasks: [container(), second] }))
    const pair = await bed.running('shop/pair', false)
    bed.answerDatagrams(db!.from, 53)
    isolatedRows = [
      ['own folder, other node', web!.from, db!.ip, true],
      ['own folder, service address', web!.from, service, true],
      ['own folder, slot address', web!.from, slot, true],
      ['own folder, host port', web!.from, db!.hostPort, true],
      ['subfolder, same bridge', cart!.from, db!.ip, true],
      ['subfolder, host port on the same node', cart!.from, db!.hostPort, true],
      ['own process', worker!.from, db!.ip, true],
      ['own process, service address', worker!.from, service, true],
      ['own process, its own host port', worker!.from, worker!.hostPort, true],
      ['own folder to a process', cart!.from, workerPort, true],
      ['own folder to the service of a process', web!.from, workers, true],
      ['allowed folder', watch!.from, db!.ip, true],
      ['out of the folder', db!.from, far!.ip, true],
      ['published port from outside', bed.root(3), '10.66.0.2:8081', true],
      ['published port from another folder', near!.from, `${db!.ip}:81`, true],
      ['the ingress', bed.root(3), '10.66.0.1:8080', true],
      ['other folder, same bridge', near!.from, db!.ip, false],
      ['other folder, undeclared port', near!.from, `${db!.ip}:90`, false],
      ['other folder, other node', far!.from, db!.ip, false],
      ['other folder, service address on the same node', near!.from, service, false],
      ['other folder, service address on another node', far!.from, service, false],
      ['other folder, slot address', far!.from, slot, false],
      ['other folder, host port on the same node', near!.from, db!.hostPort, false],
      ['other folder, host port on another node', far!.from, db!.hostPort, false],
      ['other folder to a process', near!.from, workerPort, false],
      ['other folder to the host port of a process', far!.from, worker!.hostPort, false],
      ['host process, same node', bed.user(2), db!.ip, false],
      ['host process, other node', bed.user(1), db!.ip, false],
      ['host process, host port on the same node', bed.user(2), db!.hostPort, false],
      ['host process, host port on another node', bed.user(1), db!.hostPort, false],
      ['host process, service address through the proxy', bed.user(2), service, false],
      ['host process, service address through the kernel', bed.user(1), service, false],
      ['instance without an address, own folder', web!.from, pair.hostPort, true],
      ['instance without an address, other folder', far!.from, pair.hostPort, false],
      ['instance without an address, other folder on its node', near!.from, pair.hostPort, false],
      ['UDP, own folder', web!.from, `udp://${db!.ip}:53`, true],
      ['UDP, own folder, service address', web!.from, `udp://${service}:53`, true],
      ['UDP, other folder', near!.from, `udp://${db!.ip}:53`, false],
      ['UDP, other folder, service address', far!.from, `udp://${service}:53`, false],
      ['root, other node', bed.root(1), db!.ip, false],
      ['root, same node', bed.root(2), db!.ip, true],
      ['root, service address', bed.root(1), service, false],
    ]
    await bed.expect(isolatedRows, true)
    await said(bed.agent(1), 'isolate shop --allow watch')
    await bed.expect(isolatedRows)
    await says(bed.agent(1), 'isolate', /shop\s+watch/)
    await says(bed.agent(1), 'nodes', /cannot fully enforce the network policy of shop\/pair/)
    await bed.sh(bed.root(3), `ip route add ${near!.ip}/32 via 10.66.0.2`)
    await bed.expect([['a machine that is no member', bed.root(3), near!.ip, false]])
  },
)

policies(
  'a new instance is protected from its first moment, and a process gets an address for it',
  async () => {
    const near = await bed.running('blog/near')
    const script = `busybox nc -w 2 ${near.ip} 80 </dev/null && echo reached; ${server('$PORT_HTTP')}`
    const closed = job(
      'lab/closed',
      2,
      program({ command: ['sh', '-c', `echo began; ${script}`] }),
      {
        network: { egress: [] },
      },
    )
    await bed.send('POST', '/v1/jobs', closed)
    await bed.running('lab/closed')
    const log = await said(bed.agent(1), 'logs lab/closed')
    assert.match(log, /began/)
    assert.not.match(log, /reached/)
  },
)

policies('the doctor names a firewall that blocks, and takes no policy for one', async () => {
  const blocked = async () => {
    const { findings } = await bed.agent(1).get('/v1/doctor')
    return findings.filter(({ cause }) => cause === 'path-blocked')
  }
  assert.equal(await blocked(), [])
  const { connections } = await bed.agent(1).get('/v1/doctor/checkup')
  const kinds = connections.map(
    ({ from, target }) => `${from ? 'instance' : 'node'} ${target.kind}`,
  )
  assert.is(new Set(kinds).size, 6, kinds.join())
  const rule = 'type filter hook input priority 0; iifname "stv*" ct state new reject;'
  await bed.sh(bed.root(2), `nft 'table inet wall { chain entry { ${rule} }; }'`)
  const [finding] = await blocked()
  assert.match(finding.say, /instances on n2 to a host port of n2.*the nftables table inet wall/)
  await bed.sh(bed.root(2), finding.todo.split('`')[1])
  assert.equal(await blocked(), [])
  await bed.sh(bed.root(2), 'nft delete table inet wall')
})

policies('the rules stay while the agent is down, and come back after a flush', async () => {
  const before = await bed.running('shop/db')
  await bed.agent(2).kill()
  const direct = isolatedRows.filter(([name]) => /same bridge|other node/.test(name))
  await bed.expect(direct)
  bed.agent(2).start()
  await bed.whole()
  await bed.sh(bed.root(1), 'nft flush ruleset')
  await bed.sh(
    bed.root(2),
    'nft list tables | grep starling_tasks | while read t; do nft delete $t; done',
  )
  await bed.expect(isolatedRows)
  const after = await bed.running('shop/db')
  assert.equal(
    [after.ip, after.allocation.tasks[0]!.pid],
    [before.ip, before.allocation.tasks[0]!.pid],
  )
  await said(bed.agent(1), 'isolate shop --off')
  await bed.expect(direct, true)
})

function deployment(name: string) {
  const labels = { app: name }
  const main = {
    name: 'main',
    image,
    args: ['sh', '-c', server('80', '81', '90')],
    env: [{ name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }],
    ports: [{ name: 'http', containerPort: 80 }],
    readinessProbe: { httpGet: { port: 80 }, periodSeconds: 1, timeoutSeconds: 10 },
  }
  const spec = { containers: [main], nodeName: 'n2', terminationGracePeriodSeconds: 1 }
  const template = { metadata: { labels }, spec }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  }
}

/** Creates a Service without a selector that leads to one address, and resolves with its own address and port. */
async function listing(name: string, ip: string, port: number): Promise<string> {
  const [path, metadata] = ['/api/v1/namespaces/kube', { name }]
  await bed.send('POST', `${path}/services`, { metadata, spec: { ports: [{ port: 8000 }] } })
  const subsets = [{ addresses: [{ ip }], ports: [{ port }] }]
  await bed.send('POST', `${path}/endpoints`, { metadata, subsets })
  return `${await bed.addressOf(`kube/${name}`)}:8000`
}

async function listedRows(api: string, client: Row[1], other: Row[1]): Promise<Row[]> {
  const [pod, otherPort] = [await listing('pod', api, 80), await listing('other-port', api, 81)]
  const outside = await listing('outside', outsider, 81)
  return [
    ['listed pod', client, pod, true],
    ['listed pod, no rule', other, pod, false],
    ['listed pod, other port', client, otherPort, false],
    ['listed outsider', other, outside, true],
    ['listed outsider, no egress', client, outside, false],
  ]
}

policies('a new Service reaches an undeclared port of a pod, and restarts nothing', async () => {
  const create = (plural, name, spec, labels) =>
    bed.send('POST', `/api/v1/namespaces/default/${plural}`, { metadata: { name, labels }, spec })
  const selector = { app: 'bare' }
  const { spec } = deployment('api').spec.template
  await create('pods', 'bare', { ...spec, hostname: 'b-0', subdomain: 'peers' }, selector)
  const [bare, far] = [await bed.running('bare.pod'), await bed.running('blog/far')]
  await create('services', 'bare', { selector, ports: [{ port: 8000, targetPort: 81 }] })
  await create('services', 'peers', { selector, clusterIP: 'None', ports: [{ port: 90 }] })
  const service = `${await bed.addressOf('bare')}:8000`
  await bed.expect([['undeclared port', far.from, service, true]], true)
  for (const name of ['b-0.peers', 'peers'])
    await says(
      bed.agent(1),
      `exec blog/far -- nslookup -type=a ${name}.default.svc.cluster.local`,
      new RegExp(bare.ip),
    )
  const { items } = await bed.agent(1).get('/v1/jobs/bare.pod/allocations')
  assert.equal(
    items.map(({ id }) => id),
    [bare.allocation.id],
  )
  for (const path of ['pods/bare', 'services/bare', 'services/peers'])
    await bed.send('DELETE', `/api/v1/namespaces/default/${path}`)
})

policies('Kubernetes shows the address of a pod, and its NetworkPolicies hold', async () => {
  const create = (path: string, kind: string, metadata: object, spec?: object) =>
    bed.send('POST', `/api/v1/${path}`, { apiVersion: 'v1', kind, metadata, spec })
  await create('namespaces', 'Namespace', { name: 'kube' })
  for (const name of ['api', 'client'])
    await bed.send('POST', '/apis/apps/v1/namespaces/kube/deployments', deployment(name))
  const offer = { selector: { app: 'api' }, ports: [{ port: 8000, targetPort: 'http' }] }
  await create('namespaces/kube/services', 'Service', { name: 'api' }, offer)
  const ids = [
    'kube/api',
    'kube/client',
    'blog/near',
    'blog/far',
    'shop/web',
    'shop/db',
    'watch/agent',
  ]
  const [api, client, near, far, web, db, watch] = await Promise.all(
    ids.map((id) => bed.running(id)),
  )
  const read = async (path: string) =>
    JSON.stringify(await bed.agent(1).get(`/api/v1/namespaces/kube/${path}`))
  assert.match(await read('pods?labelSelector=app=api'), `"podIP":"${api!.ip}"`)
  assert.match(await read('endpoints/api'), new RegExp(`"ip":"${api!.ip}".*"port":80,`))
  assert.is((await said(bed.agent(1), 'exec -i kube/api -- sh', 'echo $POD_IP')).trim(), api!.ip)
  const service = `${await bed.addressOf('kube/api')}:8000`
  const [webs, dbs] = [await bed.addressOf('shop/web'), await bed.addressOf('shop/db')]
  const rows: Row[] = [
    ['pod selector, named port', client!.from, api!.ip, true],
    ['pod selector, service address', client!.from, service, true],
    ['pod selector, other port', client!.from, `${api!.ip}:81`, false],
    ['namespace and pod selector, port range', near!.from, `${api!.ip}:81`, true],
    ['namespace and pod selector, behind the range', near!.from, `${api!.ip}:90`, false],
    ['namespace and pod selector, other pod', far!.from, `${api!.ip}:81`, false],
    ['ipBlock', web!.from, `${api!.ip}:90`, true],
    ['ipBlock, exception', far!.from, `${api!.ip}:90`, false],
    ['ipBlock, other port by service address', web!.from, service, false],
    ['labelled namespace', watch!.from, service, true],
    ['no rule', db!.from, api!.hostPort, false],
    ['egress to a namespace', client!.from, web!.ip, true],
    ['egress to its service address', client!.from, webs, true],
    ['egress to its host port', client!.from, web!.hostPort, true],
    ['egress to another port', client!.from, `${web!.ip}:81`, false],
    ['egress to another pod, same bridge', client!.from, db!.ip, false],
    ['egress to its host port', client!.from, db!.hostPort, false],
    ['egress to its service address', client!.from, dbs, false],
    ['egress to an ipBlock', client!.from, outsider, true],
    ['egress to another port of it', client!.from, `${outsider}:81`, false],
    ...(await listedRows(api!.ip, client!.from, db!.from)),
  ]
  await bed.expect(rows, true)
  const pods = (matchLabels: object) => ({ podSelector: { matchLabels } })
  const named = (name: string) => ({
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
  })
  const ingress = [
    { from: [pods({ app: 'client' })], ports: [{ port: 'http' }] },
    {
      from: [{ ...named('blog'), ...pods({ role: 'reader' }) }],
      ports: [{ port: 80, endPort: 89 }],
    },
    {
      from: [{ ipBlock: { cidr: `${web!.ip}/24`, except: [`${far!.ip}/32`] } }],
      ports: [{ port: 90 }],
    },
    { from: [{ namespaceSelector: { matchExpressions: [{ key: 'team', operator: 'Exists' }] } }] },
  ]
  const to = [pods({ app: 'api' }), { ...named('shop'), ...pods({ 'starling/job': 'web' }) }]
  const egress = [
    { to: [to[0]] },
    {
      to: [to[1], { ipBlock: { cidr: '0.0.0.0/0', except: ['10.112.0.0/12'] } }],
      ports: [{ port: 80 }],
    },
  ]
  const path = `${networking}/kube/networkpolicies`
  await bed.send('POST', path, kubePolicy('api', { ...pods({ app: 'api' }), ingress }))
  await bed.send('POST', path, kubePolicy('client', { ...pods({ app: 'client' }), egress }))
  const patch = {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'watch', labels: { team: 'a' } },
  }
  await bed.send('PUT', '/api/v1/namespaces/watch', patch)
  await bed.expect(rows)
  const lookup = await said(bed.agent(1), 'exec kube/client -- nslookup -type=a api')
  assert.match(lookup, service.split(':')[0]!)
  await bed.send('DELETE', `${path}/api`)
  await bed.expect(rows.slice(0, 11), true)
})

policies('the traffic of a Service follows a label, although nothing else happens', async () => {
  const core = '/api/v1/namespaces/kube'
  const spec = { selector: { role: 'primary' }, ports: [{ port: 8000, targetPort: 'http' }] }
  await bed.send('POST', `${core}/services`, { metadata: { name: 'primary' }, spec })
  const [{ from }, address] = [await bed.running('shop/db'), await bed.addressOf('kube/primary')]
  for (const role of ['primary', 'replica', 'primary']) {
    type Pods = { items: { metadata: { name: string; labels: object } }[] }
    const [pod] = (await bed.agent(1).get<Pods>(`${core}/pods?labelSelector=app=api`)).items
    const { name, labels } = pod!.metadata
    await bed.send('PUT', `${core}/pods/${name}`, {
      ...pod,
      metadata: { name, labels: { ...labels, role } },
    })
    await bed.expect([[role, from, `${address}:8000`, role === 'primary']])
  }
})

policies('the networks of a Compose stack keep its services apart', async () => {
  const service = (networks: string[], more: object = {}) => ({
    image,
    command: ['sh', '-c', server('80', '81').replaceAll('$', '$$$$')],
    expose: [80],
    restart: 'always',
    networks,
    deploy: { placement: { constraints: ['node.hostname == n2'] } },
    ...more,
  })
  const services = {
    proxy: service(['front'], { ports: ['81'] }),
    app: service(['front', 'back']),
    db: service(['back']),
  }
  const directory = join(bed.cluster.directory, 'stack')
  mkdirSync(directory)
  const file = join(directory, 'compose.yaml')
  writeFileSync(
    file,
    JSON.stringify({ services, networks: { front: {}, back: { internal: true } } }),
  )
  await said(bed.agent(1), `up -f ${file}`)
  const ids = ['stack/proxy', 'stack/app', 'stack/db', 'blog/far']
  const [proxy, app, db, far] = await Promise.all(ids.map((id) => bed.running(id)))
  const dbs = await bed.addressOf('stack/db')
  const { ports } = proxy!.allocation
  await bed.expect([
    ['shared network', proxy!.from, app!.ip, true],
    ['shared internal network', app!.from, dbs, true],
    ['within the internal network', db!.from, app!.ip, true],
    ['to the outside', app!.from, outsider, true],
    ['published port', bed.root(3), `10.66.0.2:${ports['tcp-81']}`, true],
    ['exposed port', bed.root(3), `10.66.0.2:${ports['tcp-80']}`, false],
    ['separate networks', proxy!.from, db!.ip, false],
    ['separate networks, service address', proxy!.from, dbs, false],
    ['another folder', far!.from, app!.ip, false],
    ['internal network to the outside', db!.from, outsider, false],
    ['internal network to another folder', db!.from, far!.ip, false],
  ])
})

const hostState = (host: number) =>
  bed.sh(bed.root(host), 'ip -br link; nft list tables; iptables -S')

async function stopAndCheck(host: number): Promise<void> {
  const agent = bed.agent(host)
  // The agent has its own limit, and exits with 1 if it misses that.
  await agent.terminate(boundMs)
  const left = await hostState(host)
  const evidence = `${left}\n${agent.log().split('\n').slice(-10).join('\n')}`
  assert.is(agent.child!.exitCode, 0, evidence)
  assert.match(left, 'docker0')
  assert.not.match(left, /stv|starling.tasks/, evidence)
}

policies(
  'agents that stop with their tasks leave nothing behind, also with a busy engine',
  async () => {
    for (const id of ['shop/web', 'blog/far'])
      await bed.send('DELETE', `/v1/jobs/${encodeURIComponent(id)}`)
    await until(async () => (await bed.docker(0, 'ps', '-q')) === '', 'no container runs', boundMs)
    const resume = bed.engines[0]!.freeze()
    let stopping: Promise<unknown>
    try {
      const lacksEngine = () => bed.agent(1).log().includes('"runtimes":["process"]')
      await until(lacksEngine, 'the agent has given up the engine', boundMs)
      stopping = Promise.all([1, 2].map(stopAndCheck))
      const isAtBridge = async () => !/starling.tasks/.test(await hostState(1))
      await Promise.race([stopping, until(isAtBridge, 'only the bridge is left', boundMs)])
    } finally {
      resume()
    }
    await stopping
  },
)

policies.run()
