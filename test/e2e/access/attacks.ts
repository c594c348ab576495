/** The attacks on the API, each with its outcome. docs/security/threat-model.md tells the same in words. */
import { container, pod, type Sent, type Team, type Teams } from './teams.ts'

/** The tokens of the attackers. */
export interface Tokens {
  /** The admin of `shop`, with host access: the most that one team can have. */
  readonly shop: string
  /** The role `operate` in `shop`, without host access. */
  readonly plain: string
  /** The role `read` in `shop`. */
  readonly reader: string
  readonly revoked: string
}

/** `said` has to be in the answer, so that a refusal for another reason does not count. */
export type Attack = [
  name: string,
  token: string | undefined,
  line: string,
  sent: Sent,
  status: number,
  said: string,
]

export const shell = {
  connection: 'Upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
  'sec-websocket-protocol': 'v5.channel.k8s.io',
}

const elsewhere = 'is for shop/'
const jobs = 'GET /v1/jobs'
const submit = 'POST /v1/jobs'
const portOf = ({ allocations }: Team) => `GET /v1/allocations/${allocations[1]}/forward?port=22`
const execIn = ({ allocations }: Team) => `GET /v1/allocations/${allocations[1]}/exec`

// biome-ignore format: one attack a line
function ofStrangers({ owner, shop: team, bank }: Teams, { shop, reader, revoked }: Tokens): Attack[] {
  const forged = (token: string) => token.slice(0, -1) + (token.endsWith('0') ? '1' : '0')
  const [origin, grant] = ['http://evil.example', '{"name":"","role":"admin","folders":null,"hostAccess":true}']
  const asAgent = { 'x-starling-forwarded-by': 'n2', 'x-starling-grant': grant }
  const otherTask = team.taskToken.replace(team.allocations[0]!, bank.allocations[0]!)
    .replace(team.allocations[1]!, bank.allocations[0]!)
  return [
    ['no token on loopback', undefined, jobs, {}, 401, 'Bearer'],
    ['no token at the door of Kubernetes', undefined, 'GET /api/v1/pods', {}, 401, 'Unauthorized'],
    ['a forged event', owner, 'POST /v1/webhooks/a/events', { body: {}, headers: asAgent }, 403, 'only agents'],
    ['no token for a shell', undefined, execIn(team), { headers: shell }, 401, ''],
    ['a token in the query', undefined, `${jobs}?token=${owner}`, {}, 401, 'Bearer'],
    ['a forged token of the cluster', forged(owner), jobs, {}, 401, 'Bearer'],
    ['a forged secret with a real id', forged(shop), jobs, {}, 401, 'no such token'],
    ["one's own secret with the id of an admin", shop.slice(0, 17) + reader.slice(17), jobs, {}, 401, 'no such token'],
    ['the token of a task, rewritten for another', otherTask, jobs, {}, 401, 'task ended'],
    ['a revoked token, at another agent', revoked, jobs, { agent: 1 }, 401, 'was revoked'],
    ['posing as an agent', undefined, jobs, { headers: asAgent }, 401, 'Bearer'],
    ['naming a larger grant', shop, 'GET /api/v1/namespaces/bank/secrets', { headers: asAgent }, 403, elsewhere],
    ['a cross-site write', owner, 'DELETE /v1/jobs/bank%2Fweb', { headers: { origin } }, 403, 'cross-site'],
    ['a cross-site form', owner, submit, { headers: { 'sec-fetch-site': 'cross-site' } }, 403, 'cross-site'],
    ['a cross-site WebSocket', owner, jobs, { headers: { ...shell, origin } }, 403, 'cross-site'],
    ['DNS rebinding', owner, jobs, { headers: { host: 'evil.example' } }, 403, 'cross-site'],
    ['a login where there is none', undefined, 'POST /v1/login/device', {}, 404, 'has no login'],
    ['a body of 2 MiB', shop, submit, { body: 'x'.repeat(2 ** 21) }, 413, 'too-large'],
  ]
}

// biome-ignore format: one attack a line
function onPaths({ shop: team }: Teams, { shop }: Tokens): Attack[] {
  const own = `GET /v1/allocations/${team.allocations[0]}`
  const artifact = { artifacts: [{ sha256: 'a'.repeat(64), destination: '../../cluster.key' }] }
  return [
    ['.. in the files of the console', undefined, 'GET /assets/..%2F..%2F..%2Fmain.js', {}, 404, 'no route'],
    ['.. in the id of a job', shop, 'GET /v1/jobs/shop%2F..%2Fbank%2Fweb/logs', {}, 404, 'no job can be called'],
    ['.. in the path of a route', shop, 'GET /v1/jobs/shop%2Fweb/../bank%2Fweb', {}, 404, 'no route'],
    ['.. in the task of a log', shop, `${own}/logs?task=..%2F..%2Fcluster.key`, {}, 400, 'must be one of server'],
    ['.. in the task of a copy', shop, `${own}/files?task=..`, {}, 400, 'must be one of server'],
    ['.. in the name of a secret', shop, 'PUT /v1/secrets/shop%2F..%2Fbank%2Fkey', { body: { value: 'x' } }, 422, ''],
    ['.. in a namespace', shop, 'GET /api/v1/namespaces/shop%2F..%2Fbank/secrets/db', {}, 404, 'not found'],
    ['.. in the digest of a file', shop, 'PUT /v1/artifacts/..%2Fcluster.key', {}, 422, 'sha256'],
    ['.. in the place of a file', shop, submit, { body: container('shop/a', {}, artifact) }, 422, 'no `..`'],
    ['a folder that begins alike', shop, submit, { body: container('shopping/a') }, 403, elsewhere],
  ]
}

// biome-ignore format: one attack a line
function byJobs({ shop: team }: Teams, { shop, plain }: Tokens): Attack[] {
  const naming = (name: string, docker: object, task: object = {}): Attack =>
    [`a job with ${name}`, shop, submit, { body: container('shop/a', docker, task) }, 403, 'may not name']
  const reaching = (name: string, docker: object): Attack =>
    [`a job with ${name}`, plain, submit, { body: container('shop/a', docker) }, 403, '--host-access']
  const [key, limit] = [{ secret: 'bank/key' }, { variable: 'bank/limit' }]
  const process = { id: 'shop/a', tasks: [{ name: 'main', process: { command: ['id'] } }] }
  const waiting = { ...container('shop/a'), needs: ['bank/web'] }
  const services = [{ name: 'a', port: 'http', nodePort: 4601 }]
  const atAgentsPort = { ...container('shop/a', {}, { ports: [{ name: 'http', container: 80 }] }), services }
  const atBanksPort = { ...atAgentsPort, services: [{ ...services[0], nodePort: 30_090 }] }
  const routes = [{ host: 'a.test', tls: key }]
  const withPort = container('shop/a', {}, { ports: [{ name: 'http', container: 80 }] })
  const routed = { ...withPort, services: [{ name: 'a', port: 'http', routes }] }
  const dispatch = { parameters: { text: '{starling.secret.bank/key}' } }
  return [
    naming("another's secret", {}, { env: { KEY: key } }),
    ["another's certificate for a route", shop, submit, { body: routed }, 403, 'may not name the secret bank/key'],
    ['the routes of all folders', shop, 'GET /v1/routes/config', {}, 403, ''],
    naming("another's secret in a file", {}, { files: [{ path: '/a', text: '{starling.secret.bank/key}' }] }),
    naming("another's variable in a text", {}, { env: { LIMIT: '{starling.var.bank/limit}' } }),
    naming("another's secret as an optional bundle", { envFrom: [{ ...key, optional: true }] }),
    naming("another's variable in a directory", { directories: [{ target: '/a', files: [limit] }] }),
    naming("another's password for a registry", { credentials: { user: 'a', password: key } }),
    naming("another's login", { logins: ['bank/key'] }),
    naming("another's volume of the engine", { mounts: [{ source: 'bank_data', target: '/a' }] }),
    ["a job that waits for another's", shop, submit, { body: waiting }, 403, 'may not name'],
    ['a secret in a parameter', shop, 'POST /v1/jobs/shop%2Freport/dispatch', { body: dispatch }, 422, 'must not name'],
    ['another id in the body', shop, 'PUT /v1/jobs/shop%2Fa', { body: container('bank/web') }, 403, elsewhere],
    ['a plan, which shows what runs', shop, 'POST /v1/plan', { body: container('bank/web') }, 403, elsewhere],
    ['a job in no folder', shop, submit, { body: container('a') }, 403, 'write shop/a'],
    ['a rollback to what an admin had written', shop, 'POST /v1/jobs/shop%2Fonce/rollback', { body: { version: '1' } },
      403, 'may not name'],
    ['a process', plain, submit, { body: process }, 403, 'tasks[0].process'],
    reaching('the Docker socket', { mounts: [{ source: '/var/run/docker.sock', target: '/a' }] }),
    reaching('the network of the node', { network: 'host' }),
    reaching('an image that could take the name of another', { archive: 'a'.repeat(64) }),
    ["a nodePort that is the agent's", shop, submit, { body: atAgentsPort }, 403, 'from 30000 to 32767'],
    ["the nodePort of another's Service without pods", plain, submit, { body: atBanksPort }, 422, 'in another folder'],
    reaching('a disk', { devices: [{ source: '/dev/sda' }] }),
    reaching('SYS_ADMIN', { capabilities: { add: ['SYS_ADMIN'] } }),
    reaching('a log driver that opens sockets', { logs: { driver: 'syslog' } }),
    ['a port of a process', plain, portOf(team), { headers: shell }, 403, '--host-access'],
    ['a shell beside a process', plain, execIn(team), { headers: shell }, 403, '--host-access'],
    ['the files of a process', plain, `GET /v1/allocations/${team.allocations[0]}/files?path=/etc`, {}, 403, '--host'],
  ]
}

// biome-ignore format: one attack a line
function onOthers({ shop: team, bank }: Teams, { shop, plain, reader }: Tokens): Attack[] {
  const wish = (body: object): [string, Sent] => ['POST /v1/tokens', { body }]
  return [
    ["lifting one's own quota", shop, 'DELETE /v1/quotas/shop', {}, 403, 'whole cluster'],
    ['the same by Kubernetes', shop, 'DELETE /api/v1/namespaces/shop/resourcequotas/a', {}, 403, 'changes quotas'],
    ['two variables', shop, 'POST /v1/variables', { body: { 'shop/a': '', 'bank/limit': '' } }, 403, elsewhere],
    ['taking a volume', shop, `POST /v1/volumes/${bank.volume}/give`, { body: { job: 'shop/a' } }, 403, elsewhere],
    ['planting a volume', shop, `POST /v1/volumes/${team.volume}/give`, { body: { job: 'bank/a' } }, 403, elsewhere],
    ['a service by its name in DNS', shop, 'GET /v1/services/web.bank.service.starling', {}, 403, elsewhere],
    ['a snapshot', shop, 'GET /v1/snapshot', {}, 403, 'whole cluster'],
    ['a backup', shop, 'GET /v1/backup', {}, 403, 'whole cluster'],
    ['a machine of its own', shop, 'POST /v1/join-tokens', {}, 403, 'whole cluster'],
    ['a token for another folder', shop, ...wish({ role: 'read', folders: ['shop', 'bank'] }), 403, elsewhere],
    ['a token for the whole cluster', shop, ...wish({ role: 'read' }), 403, 'whole cluster'],
    ['an admin that outlives its maker', shop, ...wish({ role: 'admin', folders: ['shop'] }), 403, 'admin tokens'],
    ['a token without being an admin', plain, ...wish({ role: 'read', folders: ['shop'] }), 403, 'role admin'],
    ['a reader stops a job', reader, 'DELETE /v1/jobs/shop%2Fweb', {}, 403, 'role deploy'],
    ['a reader forwards a port', reader, portOf(team), { headers: shell }, 403, 'role operate'],
    ['a reader opens a shell', reader, execIn(team), { headers: shell }, 403, 'role operate'],
    ["a task reads another's job", team.taskToken, 'GET /v1/jobs/bank%2Fweb', {}, 403, elsewhere],
    ['a task stops a job', team.taskToken, 'DELETE /v1/jobs/shop%2Fweb', {}, 403, 'a task may only'],
  ]
}

/** Each is sent to both agents, since one of them passes writes on to the other. */
// biome-ignore format: one attack a line
function byKubernetes({ shop, plain, reader }: Tokens, podOf: { shop: string; bank: string }): Attack[] {
  const [own, other] = ['/api/v1/namespaces/shop', '/api/v1/namespaces/bank']
  const merge = { 'content-type': 'application/merge-patch+json' }
  const named = (name: string, more: object = {}) => ({ body: { metadata: { name }, ...more } })
  const mount = [{ name: 'main', image: 'busybox', volumeMounts: [{ name: 'a', mountPath: '/a' }] }]
  const root = { containers: mount, volumes: [{ name: 'a', hostPath: { path: '/' } }] }
  const claim = { volumeName: 'a', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
  const paused = { spec: { paused: true, template: { spec: { hostNetwork: true } } } }
  const deployments = '/apis/apps/v1/namespaces'
  const patchIdle = `PATCH ${deployments}/shop/deployments/idle`
  const all: Attack[] = [
    ['a Secret', shop, `GET ${other}/secrets/db`, {}, 403, elsewhere],
    ['a watch', shop, `GET ${other}/pods?watch=1`, {}, 403, elsewhere],
    ['a log', shop, `GET ${other}/pods/${podOf.bank}/log`, {}, 403, elsewhere],
    ['a pod under its own namespace', shop, `GET ${own}/pods/${podOf.bank}/log`, {}, 404, 'not found'],
    ['a shell', shop, `GET ${other}/pods/${podOf.bank}/exec?command=id`, { headers: shell }, 403, elsewhere],
    ['a port', shop, `POST ${other}/pods/${podOf.bank}/portforward`, {}, 403, elsewhere],
    ['a scale', shop, `PATCH ${deployments}/bank/deployments/web/scale`, { body: {}, headers: merge }, 403, elsewhere],
    ['the namespace', shop, `DELETE ${other}`, {}, 403, elsewhere],
    ['the namespace default', shop, 'POST /api/v1/namespaces/default/pods', { body: pod('a') }, 403, elsewhere],
    ['a new namespace', shop, 'POST /api/v1/namespaces', named('bank--a'), 403, elsewhere],
    ['a namespace in the body', shop, `POST ${own}/pods`, { body: pod('a', {}, { namespace: 'bank' }) }, 400, 'match'],
    ['a node', shop, 'PATCH /api/v1/nodes/n1', { body: {}, headers: merge }, 403, 'whole cluster'],
    ['a PersistentVolume', shop, 'POST /api/v1/persistentvolumes', named('a'), 403, 'whole cluster'],
    ['a hostPath', plain, `POST ${own}/pods`, { body: pod('a', root) }, 403, '--host-access'],
    ['a claim of a hostPath', plain, `POST ${own}/persistentvolumeclaims`, named('a', { spec: claim }), 403, '--host'],
    ['a paused template', plain, patchIdle, { body: paused, headers: merge }, 403, '--host'],
    ['a shell beside a process', plain, `GET ${own}/pods/${podOf.shop}/exec`, { headers: shell }, 403, '--host'],
    ['a reader reads a Secret', reader, `GET ${own}/secrets/db`, {}, 403, 'role submit'],
    ['a reader writes', reader, `POST ${own}/configmaps`, named('a'), 403, 'role submit'],
    ['a reader attaches', reader, `GET ${own}/pods/${podOf.shop}/attach`, { headers: shell }, 403, 'role operate'],
  ]
  return all.flatMap(([name, token, line, sent, ...outcome]) =>
    [0, 1].map((agent): Attack => [`Kubernetes: ${name}`, token, line, { ...sent, agent }, ...outcome]))
}

export function attacks(
  teams: Teams,
  tokens: Tokens,
  podOf: { shop: string; bank: string },
): Attack[] {
  const native = [ofStrangers, onPaths, byJobs, onOthers].flatMap((some) => some(teams, tokens))
  return [...native, ...byKubernetes(tokens, podOf)]
}
