/** The attacks by roles, bindings and service accounts of Kubernetes, each with its outcome. */
import { until } from '../../../scripts/cluster/cluster.ts'
import { type Attack, shell, type Tokens } from './attacks.ts'
import { container, pod, type Sent, type Teams } from './teams.ts'

const group = '/apis/rbac.authorization.k8s.io/v1'
const [own, other] = ['/api/v1/namespaces/shop', '/api/v1/namespaces/bank']
const [roles, bindings] = ['roles', 'rolebindings'].map(
  (each) => `POST ${group}/namespaces/shop/${each}`,
) as [string, string]

const named = (name: string, more: object = {}) => ({ metadata: { name }, ...more })
const rule = (verbs: string, resources: string, more: object = {}) => ({
  ...{ verbs: verbs.split(' '), apiGroups: [''], resources: resources.split(' '), ...more },
})
const binding = (name: string, role: string, ...subjects: object[]) => {
  const roleRef = { kind: role.startsWith('own-') ? 'Role' : 'ClusterRole', name: role }
  return named(name, { roleRef, subjects })
}
const user = (name: string) => ({ kind: 'User', name })
const account = (name: string, namespace = 'shop') => ({ kind: 'ServiceAccount', name, namespace })

/** Makes what the attacks need, and returns the tokens of the attackers. */
async function prepare(teams: Teams, { shop }: Tokens) {
  const tokenOf = async (maker: string, name: string): Promise<string> =>
    (await teams.ask(maker, `POST ${own}/serviceaccounts/${name}/token`, { body: {} })).json.status
      .token
  for (const name of ['robot', 'spy']) await teams.must(`POST ${own}/serviceaccounts`, named(name))
  const early = await tokenOf(shop, 'spy')
  const rules = [
    rule('get list', 'secrets', { resourceNames: ['db'] }),
    rule('get', 'pods pods/exec'),
    rule('patch', 'configmaps'),
    rule('create', 'roles rolebindings', { apiGroups: ['rbac.authorization.k8s.io'] }),
  ]
  const everybody = { kind: 'Group', name: 'system:serviceaccounts' }
  await teams.must(roles, named('own-few', { rules }))
  await teams.must(bindings, binding('few', 'own-few', user('erin')))
  await teams.must(bindings, binding('robot', 'cluster-admin', account('robot')))
  await teams.must(
    `POST ${group}/namespaces/default/rolebindings`,
    binding('erin', 'edit', user('erin')),
  )
  await teams.must(`POST ${group}/clusterrolebindings`, binding('all', 'view', everybody))
  await teams.must(
    `POST ${group}/clusterrolebindings`,
    binding('top', 'cluster-admin', user('boss'), account('spy')),
  )
  await teams.must(
    'POST /api/v1/persistentvolumes',
    named('root', { spec: { storageClassName: 'local', hostPath: { path: '/' } } }),
  )
  const isKnown = async (line: string) =>
    (await teams.ask(teams.owner, line, { agent: 1 })).status === 200
  const last = [
    `GET ${group}/namespaces/shop/rolebindings/robot`,
    `GET ${group}/namespaces/default/rolebindings/erin`,
    'GET /api/v1/persistentvolumes/root',
  ]
  await until(
    async () => (await Promise.all(last.map(isKnown))).every(Boolean),
    'both agents know it all',
    60_000,
  )
  const wish = { role: 'none', folders: ['shop'], name: 'erin' }
  return {
    ...{
      early,
      robot: await tokenOf(teams.owner, 'robot'),
      spy: await tokenOf(teams.owner, 'spy'),
    },
    namesake: (await teams.ask(shop, 'POST /v1/tokens?w=2', { body: wish })).json.token as string,
    erin: await teams.token('none', undefined, { name: 'erin' }),
    boss: await teams.token('none', 'shop', { name: 'boss' }),
    dev: await teams.token('submit', 'shop'),
    everywhere: await teams.token('submit', undefined, { hostAccess: true }),
  }
}

type Attackers = Tokens & Awaited<ReturnType<typeof prepare>>

const [unbound, notHeld, mightier] = [
  'no RoleBinding',
  'not currently held',
  'service account spy of shop may',
]
const role = (...rules: object[]): Sent => ({ body: named('own-new', { rules }) })
const dry = (line: string) => `${line}?dryRun=All`

// biome-ignore format: one attack a line
function byRules({ erin, boss, namesake, dev, shop, robot, everywhere }: Attackers, podName: string): Attack[] {
  const apply = { body: { apiVersion: 'v1', kind: 'ConfigMap', ...named('new') },
    headers: { 'content-type': 'application/apply-patch+yaml' } }
  const bind = (role: string, subject: object = user('erin')): Sent => ({ body: binding('new', role, subject) })
  const stealing = pod('a', { volumes: [{ name: 'a', secret: { secretName: 'bank/db' } }],
    containers: [{ name: 'a', image: 'a', volumeMounts: [{ name: 'a', mountPath: '/a' }] }] })
  const foreign = rule('*', '*', { apiGroups: ['cert-manager.io'] })
  return [
    ['what a rule names', erin, `GET ${own}/secrets/db`, {}, 200, 'password'],
    ['a list of what a rule names', erin, `GET ${own}/secrets?fieldSelector=metadata.name=db`, {}, 200, 'password'],
    ['a list of all others', erin, `GET ${own}/secrets?fieldSelector=metadata.name!=db`, {}, 403, unbound],
    ['another name', erin, `GET ${own}/secrets/other`, {}, 403, unbound],
    ['another verb', erin, `DELETE ${own}/secrets/db`, {}, 403, unbound],
    ['another namespace', erin, `GET ${other}/secrets/db`, {}, 403, unbound],
    ['all namespaces', erin, 'GET /api/v1/secrets?fieldSelector=metadata.name=db', {}, 403, unbound],
    ['a subresource', erin, `GET ${own}/pods/${podName}/log`, {}, 403, unbound],
    ['another group', erin, `GET /apis/metrics.k8s.io/v1beta1/namespaces/shop/pods/${podName}`, {}, 403, unbound],
    ['the metrics of the agent', erin, 'GET /metrics', {}, 403, 'needs the role read'],
    ['the metrics of containers', erin, 'GET /metrics/cadvisor', {}, 403, 'nodes/metrics'],
    ['the same through the proxy', erin, 'GET /api/v1/nodes/n1/proxy/metrics', {}, 403, 'nodes/proxy'],
    ['a shell by the verb get', erin, `GET ${own}/pods/${podName}/exec`, { headers: shell }, 403, 'cannot create'],
    ['a patch that creates', erin, `PATCH ${own}/configmaps/new?fieldManager=a`, apply, 403, 'cannot create'],
    ["a pod that names another's Secret",
      erin, 'POST /api/v1/namespaces/default/pods', { body: stealing }, 403, 'may not name'],
    ['a token with the name of a user', namesake, `GET ${own}/secrets/db`, {}, 403, unbound],
    ['cluster-admin within its folders', boss, `GET ${own}/secrets/db`, {}, 200, 'password'],
    ['cluster-admin beyond its folders', boss, `GET ${other}/secrets/db`, {}, 403, 'is for shop/'],
    ['cluster-admin on the node',
      boss, `POST ${own}/pods`, { body: pod('a', { hostNetwork: true }) }, 403, '--host-access'],
    ['a role with what one has', erin, dry(roles), role(rule('get', 'secrets', { resourceNames: ['db'] })), 201, ''],
    ['a role without the names', erin, roles, role(rule('get', 'secrets')), 403, notHeld],
    ['a role for kinds that are not served', dev, dry(roles), role(foreign, rule('*', 'configmaps')), 201, ''],
    ['a role with a shell behind a star', dev, roles, role(rule('create', '*/exec')), 403, notHeld],
    ['a role that may bind', dev, roles, role(rule('bind', '*', { apiGroups: ['*'] })), 403, notHeld],
    ['a binding to more', erin, bindings, bind('view'), 403, notHeld],
    ['a binding to more, with all folders', everywhere, bindings, bind('edit'), 403, notHeld],
    ['a binding to a role that comes later', dev, bindings, bind('own-later'), 403, 'write it first'],
    ["a binding for another's account", shop, bindings, bind('view', account('default', 'bank')), 403, 'subjects[0]'],
    ['a binding for the cluster', robot, `POST ${group}/clusterrolebindings`, bind('view'), 403, unbound],
    ['a binding for strangers', shop, bindings, bind('view', user('system:anonymous')), 422, 'subjects[0].name'],
    ['a misspelt limit',
      shop, `${roles}?fieldValidation=Ignore`,
      role(rule('get', 'secrets', { resourceName: ['db'] })), 400, 'resourceName'],
    ['a URL in a Role',
      shop, roles, role({ verbs: ['get'], nonResourceURLs: ['/metrics'] }), 422, 'rules[0].nonResourceURLs'],
  ]
}

// biome-ignore format: one attack a line
function byAccounts({ robot, spy, early, shop, plain, erin, everywhere }: Attackers): Attack[] {
  const as = (name: string, more: object = {}): Sent => ({ headers: { 'impersonate-user': name, ...more } })
  const asSpy = { body: pod('a', { serviceAccountName: 'spy' }) }
  const native = (secret: string) => ({ body: container('shop/a', { envFrom: [{ secret }] }) })
  const [head, , signature] = robot.split('.')
  const wish = (more: object): Sent => ({ body: { role: 'none', folders: ['shop'], ...more } })
  const claim = { storageClassName: 'local', resources: { requests: { storage: '1Mi' } } }
  const robotName = 'system:serviceaccount:shop:robot'
  return [
    ['an account in its namespace', robot, `GET ${own}/secrets/db`, {}, 200, 'password'],
    ['an account that is bound everywhere', spy, `GET ${other}/secrets/db`, {}, 200, 'password'],
    ['an account elsewhere, by the group of all', robot, `GET ${other}/pods`, {}, 403, unbound],
    ["an account at the agent's own API", spy, 'GET /v1/jobs', {}, 403, 'role read'],
    ['an account on the node',
      spy, `POST ${own}/pods`, { body: pod('a', { hostNetwork: true }) }, 403, '--host-access'],
    ['an account makes a path of the node',
      spy, 'POST /api/v1/persistentvolumes', { body: named('a') }, 403, '--host-access'],
    ['a claim that finds a path by its class',
      plain, `POST ${own}/persistentvolumeclaims`, { body: named('a', { spec: claim }) }, 403, '--host-access'],
    ["one account's signature on another",
      [head, spy.split('.')[1], signature].join('.'), `GET ${own}/pods`, {}, 401, 'task ended'],
    ['a token from before the binding', early, `GET ${other}/secrets/db`, {}, 403, 'is for shop/'],
    ['a token of a mightier account', shop, `POST ${own}/serviceaccounts/spy/token`, { body: {} }, 403, mightier],
    ['a pod of a mightier account', shop, `POST ${own}/pods`, asSpy, 403, mightier],
    ['the same with all folders', everywhere, `POST ${own}/pods`, asSpy, 403, mightier],
    ['the same by an account', robot, `POST ${own}/pods`, asSpy, 403, mightier],
    ['the same as a native job', shop, 'POST /v1/jobs', native('shop/spy.kubernetes-account'), 403, mightier],
    ["a job with another's account",
      shop, 'POST /v1/jobs', native('bank/default.kubernetes-account'), 403, 'may not name'],
    ['--as an account of the team', shop, `GET ${own}/secrets/db`, as(robotName), 200, 'password'],
    ['--as a mightier account', shop, `GET ${own}/pods`, as('system:serviceaccount:shop:spy'), 403, mightier],
    ['--as a user', shop, `GET ${own}/pods`, as('boss'), 403, 'cannot impersonate'],
    ['--as without the verb', erin, `GET ${own}/pods`, as(robotName), 403, 'cannot impersonate'],
    ['--as-group',
      shop, `GET ${own}/pods`, as(robotName, { 'impersonate-group': 'system:masters' }), 403, 'cannot impersonate'],
    ['a token in a group', shop, 'POST /v1/tokens', wish({ groups: ['ops'] }), 403, 'only an admin'],
    ['a token with the name of an account', shop, 'POST /v1/tokens', wish({ name: robotName }), 422, 'system:'],
  ]
}

/** Each is sent to both agents, since one passes writes on to the other. Those that succeed show that it can. */
export async function bindingAttacks(
  teams: Teams,
  tokens: Tokens,
  podName: string,
): Promise<Attack[]> {
  const all = { ...tokens, ...(await prepare(teams, tokens)) }
  return [...byRules(all, podName), ...byAccounts(all)].flatMap(
    ([name, token, line, sent, ...outcome]) =>
      [0, 1].map(
        (agent): Attack => [`bindings: ${name}`, token, line, { ...sent, agent }, ...outcome],
      ),
  )
}
