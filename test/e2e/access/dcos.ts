/** The attacks through the door for DC/OS, each with its outcome, and the lists that must not tell of another team. */
import type { Attack, Tokens } from './attacks.ts'
import { pod, type Teams } from './teams.ts'

const bridge = { networks: [{ mode: 'container/bridge' }], container: { docker: { image: 'a' } } }
const app = (id: string, more: object = {}) => ({ id, instances: 0, ...bridge, ...more })
const resources = { cpus: 0.1, mem: 32 }
const podOf = (id: string) => ({
  ...{ id, networks: bridge.networks },
  containers: [{ name: 'a', resources, image: { kind: 'DOCKER', id: 'a' } }],
})
const runOf = (id: string) => ({ id, run: { cmd: 'true', ...resources } })
const metronome = '/service/metronome/v1/jobs'

/** These agents have no engine, so the deployments of the bank never end. Resolves with the id of one. */
async function prepare(teams: Teams): Promise<string> {
  const labels = { DCOS_PACKAGE_NAME: 'vault' }
  const { json } = await teams.must('POST /v2/apps', app('bank/stuck', { instances: 1, labels }))
  await teams.must('POST /v2/pods', podOf('bank/pod'))
  await teams.must('POST /v2/groups', { id: 'bank/empty' })
  await teams.must(`POST ${metronome}`, runOf('bank.nightly'))
  await teams.must('POST /v1/jobs', {
    ...{ id: 'bank/waits', type: 'batch', parameters: {} },
    tasks: [{ name: 'a', docker: { image: 'a' } }],
  })
  await teams.must(`POST ${metronome}/bank.waits/runs`)
  const selector = { app: 'mighty' }
  const { spec } = pod('', { serviceAccountName: 'spy' })
  await teams.must('POST /apis/apps/v1/namespaces/shop/deployments', {
    metadata: { name: 'mighty' },
    spec: {
      replicas: 0,
      selector: { matchLabels: selector },
      template: { metadata: { labels: selector }, spec },
    },
  })
  return json.deployments[0].id
}

const ofExecutor = {
  type: 'MESSAGE',
  framework_id: { value: 'f' },
  executor_id: { value: 'e' },
  message: { data: '' },
}
const elsewhere = 'is for shop/'

/** They come after those of bindings.ts, which makes the account `spy`. */
// biome-ignore format: one attack a line
export async function dcosAttacks(teams: Teams, { shop, plain, reader }: Tokens): Promise<Attack[]> {
  const deployment = await prepare(teams)
  const [task] = teams.bank.allocations
  const log = (id?: string) => `GET /slave/n1/files/read.json?path=/${id}/server/stdout&offset=0`
  const basic = { headers: { authorization: `Basic ${btoa(`a:${reader}`)}` } }
  const secret = { secrets: { a: { source: '/bank/key' } }, env: { A: { secret: 'a' } } }
  const named = [
    'GET /v2/apps/bank/web', 'GET /v2/apps/bank/none', 'DELETE /v2/apps/bank/web', 'POST /v2/apps/bank/web/restart',
    'GET /v2/apps/bank/web/versions', 'GET /v2/apps/bank/web/tasks', 'DELETE /v2/apps/bank/web/tasks',
    `DELETE /v2/apps/bank/web/tasks/${task}`, 'GET /v2/apps/shop/../bank/web', 'GET /v2/apps/shop%2F..%2Fbank%2Fweb',
    'GET /v2/groups/bank', 'GET /v2/groups/bank/versions', 'DELETE /v2/groups/bank', 'DELETE /v2/groups',
    'GET /v2/pods/bank/pod', 'GET /v2/pods/bank/pod::status', 'DELETE /v2/pods/bank/pod',
    'DELETE /v2/queue/bank/stuck/delay', `GET ${metronome}/bank.nightly`, `POST ${metronome}/bank.nightly/runs`,
    `DELETE ${metronome}/bank.nightly`, 'PUT /v1/scheduler/job/bank.nightly', 'GET /scheduler/job/stat/bank.nightly',
    'DELETE /v1/scheduler/task/kill/bank.waits',
  ]
  return [
    ...named.map((line): Attack => [line, shop, line, {}, 403, elsewhere]),
    ['no token at the door of Marathon', undefined, 'GET /v2/apps', {}, 401, 'message'],
    ['no token for the events of Marathon', undefined, 'GET /v2/events', {}, 401, 'message'],
    ['a token as a password has its folder', undefined, 'GET /v2/apps/bank/web', basic, 403, elsewhere],
    ['the token of a task at Marathon', teams.shop.taskToken, 'GET /v2/apps', {}, 403, 'a task may only'],
    ['no token for an executor', undefined, 'POST /api/v1/executor', { body: ofExecutor }, 401, 'own processes'],
    ['a message past the framework', shop, 'POST /api/v1/executor/messages', { body: {} }, 403, 'whole cluster'],
    ['a reader at Marathon', reader, 'DELETE /v2/apps/shop/web', {}, 403, 'role submit'],
    ['a reader installs', reader, 'POST /package/install', { body: { packageName: 'redis' } }, 403, 'role submit'],
    ['an app of the team', plain, 'POST /v2/apps', { body: app('shop/app') }, 201, '/shop/app'],
    ['an app elsewhere', shop, 'POST /v2/apps', { body: app('bank/new') }, 403, elsewhere],
    ['an app elsewhere, among others', shop, 'PUT /v2/apps', { body: [app('shop/a'), app('bank/web')] }, 403,
      elsewhere],
    ['an app elsewhere, in a group', shop, 'PUT /v2/groups/shop', { body: { apps: [app('../bank/web')] } }, 422,
      'within /shop'],
    ['a dry run elsewhere', shop, 'PUT /v2/apps/bank/web?dryRun=true', { body: {} }, 403, elsewhere],
    ['a scale of the root group', shop, 'PUT /v2/groups', { body: { scaleBy: 0 } }, 403, elsewhere],
    ['a pod elsewhere', shop, 'POST /v2/pods', { body: podOf('bank/new') }, 403, elsewhere],
    ["an app with another's secret", shop, 'POST /v2/apps', { body: app('shop/a', secret) }, 403, 'may not name'],
    ["an app that waits for another's", shop, 'POST /v2/apps', { body: app('shop/a', { dependencies: ['/bank'] }) },
      403, elsewhere],
    ['an app that is a process', plain, 'POST /v2/apps', { body: { id: 'shop/a', cmd: 'id' } }, 403, 'host-access'],
    ['an app that makes the agent fetch', plain, 'POST /v2/apps',
      { body: app('shop/a', { uris: ['http://127.0.0.1:1/'] }) }, 403, 'host-access'],
    ['an app with a mightier account', shop, 'PUT /v2/apps/shop/mighty', { body: { cmd: 'id' } }, 403, 'account spy'],
    ["another's deployment", shop, `DELETE /v2/deployments/${deployment}`, {}, 404, 'does not exist'],
    ["another's task, by its id", shop, 'POST /v2/tasks/delete', { body: { ids: [task] } }, 200, '{"tasks":[]}'],
    ["another's task, at one's own app", shop, `DELETE /v2/apps/shop/web/tasks/${task}`, {}, 404, 'does not exist'],
    ["the team's log, from another node", reader, log(teams.shop.allocations[1]), {}, 200, 'key of shop'],
    ["another's log", shop, log(task), {}, 404, 'no such task'],
    ["another's log, by a call of Mesos", shop, 'POST /api/v1',
      { body: { type: 'LIST_FILES', list_files: { path: `/${task}/server` } } }, 404, 'no such task'],
    ['no token for the calls of Mesos', undefined, 'POST /api/v1', { body: { type: 'GET_STATE' } }, 401, 'Bearer'],
    ["another's name in Mesos-DNS", shop, 'GET /mesos_dns/v1/hosts/web-bank.marathon.mesos', {}, 200, '"ip":""'],
    ['a job of Metronome elsewhere', shop, `POST ${metronome}`, { body: runOf('bank.new') }, 403, elsewhere],
    ["a job after another's", shop, 'POST /scheduler/dependency',
      { body: { name: 'shop.a', command: 'id', parents: ['bank.nightly'] } }, 403, elsewhere],
    ['a package elsewhere', shop, 'POST /package/install', { body: { packageName: 'redis', appId: 'bank/r' } }, 403,
      elsewhere],
    ["another's package", shop, 'POST /package/uninstall', { body: { packageName: 'vault' } }, 400, 'not installed'],
    ['a repository for all', shop, 'POST /package/repository/add', { body: { name: 'a', uri: 'http://a/' } }, 403,
      'whole cluster'],
  ]
}

/** Each of them tells the owner of the bank, once the attacks are prepared. test/e2e/dcos/ has the events. */
export function dcosLists(node: string): string[] {
  const paths = [
    ...['/v2/apps?embed=apps.tasks', '/v2/apps/*', '/v2/groups', '/v2/tasks', '/v2/deployments'],
    ...['/v2/queue?embed=lastUnusedOffers', '/v2/pods', '/v2/pods/::status', metronome],
    ...['/service/metronome/v1/queue', '/v1/scheduler/jobs', '/v1/scheduler/graph/csv'],
    ...['/mesos/master/state.json', `/slave/${node}/state.json`, '/mesos_dns/v1/enumerate'],
    ...['/tasks?limit=-1', '/master/frameworks'],
  ]
  return [...paths.map((path) => `GET ${path}`), 'POST /package/list']
}
