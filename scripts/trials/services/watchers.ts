/**
 * Traefik and Prometheus find pods through the Kubernetes API. Both run on the first node, whose agent is then killed.
 * A pod's own token is refused while its node is down, so they get one from a TokenRequest, and the same two
 * processes have to go on at another agent.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { fromConda } from '../clients/bed.ts'
import {
  expect,
  programImage,
  programsMount,
  programsVolume,
  type ServicesBed,
  type Shown,
  say,
} from './bed.ts'

const account = '/var/run/secrets/kubernetes.io/serviceaccount'
const reading = ['get', 'list', 'watch']

function deployment(name: string, replicas: number, spec: object, annotations = {}): object {
  const labels = { app: name }
  const template = { metadata: { labels, annotations }, spec }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template },
  }
}

function web(): object[] {
  const script =
    'hostname >/www/index.html; echo "served 1" >/www/metrics.txt; exec httpd -f -p 8080 -h /www'
  const container = {
    name: 'web',
    image: programImage,
    command: ['sh', '-c', script],
    ports: [{ name: 'http', containerPort: 8080 }],
    readinessProbe: { httpGet: { port: 'http' }, periodSeconds: 1, timeoutSeconds: 5 },
  }
  const onSecond = { 'kubernetes.io/hostname': 'n2' }
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const rules = [{ http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }]
  const metadata = { name: 'web' }
  const ports = [{ port: 80, targetPort: 'http' }]
  return [
    deployment('web', 2, { containers: [container], nodeSelector: onSecond }),
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: { app: 'web' }, ports } },
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec: { rules } },
  ]
}

/** The jobs for pods, for the API and for nodes are like those of Prometheus' chart. */
function prometheusSettings(): string {
  const asAccount = {
    scheme: 'https',
    tls_config: { ca_file: `${account}/ca.crt` },
    bearer_token_file: `${account}/token`,
  }
  const keep = (label: string, regex: string) => ({ source_labels: [label], action: 'keep', regex })
  const throughApi = (path: string) => [
    { target_label: '__address__', replacement: 'kubernetes.default.svc:443' },
    {
      source_labels: ['__meta_kubernetes_node_name'],
      target_label: '__metrics_path__',
      replacement: `/api/v1/nodes/\${1}/proxy/${path}`,
    },
  ]
  const job = (job_name: string, role: string, relabel_configs: object[], more: object) => ({
    job_name,
    kubernetes_sd_configs: [{ role }],
    relabel_configs,
    ...more,
  })
  const scrape_configs = [
    job('pods', 'pod', [keep('__meta_kubernetes_pod_label_app', 'web')], {
      metrics_path: '/metrics.txt',
    }),
    job('api', 'endpoints', [keep('__meta_kubernetes_service_name', 'kubernetes')], asAccount),
    job('nodes', 'node', throughApi('metrics'), asAccount),
    job('cadvisor', 'node', throughApi('metrics/cadvisor'), asAccount),
    job('kubelets', 'node', [], { ...asAccount, metrics_path: '/metrics/cadvisor' }),
  ]
  return JSON.stringify({ global: { scrape_interval: '5s', scrape_timeout: '5s' }, scrape_configs })
}

function watcher(name: string, script: string, env: object[] = []): object {
  const sources = [{ secret: { name: 'watcher' } }, { configMap: { name: 'kube-root-ca.crt' } }]
  const volumeMounts = [programsMount, { name: 'account', mountPath: account }]
  return deployment(name, 1, {
    nodeSelector: { 'kubernetes.io/hostname': 'n1' },
    containers: [{ name, image: programImage, command: ['sh', '-c', script], env, volumeMounts }],
    volumes: [programsVolume, { name: 'account', projected: { sources } }],
  })
}

async function create(bed: ServicesBed): Promise<void> {
  const resources =
    'pods services endpoints secrets namespaces nodes nodes/proxy nodes/metrics'.split(' ')
  await bed.createAccount('watcher', 'ClusterRole', [
    { apiGroups: [''], resources, verbs: reading },
    { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: reading },
    {
      apiGroups: ['networking.k8s.io'],
      resources: ['ingresses', 'ingressclasses'],
      verbs: reading,
    },
    { apiGroups: ['networking.k8s.io'], resources: ['ingresses/status'], verbs: ['update'] },
    { nonResourceURLs: ['/metrics'], verbs: ['get'] },
  ])
  const path = '/api/v1/namespaces/shop/serviceaccounts/watcher/token'
  const { status } = await bed.ask('POST', path, { spec: { expirationSeconds: 3600 } })
  const stringData = { token: status.token }
  const traefik = [
    join(fromConda('traefik', '3.7.1'), 'traefik'),
    '--entrypoints.web.address=:8000 --log.level=INFO',
    '--providers.kubernetesingress.ingressendpoint.ip=192.0.2.1',
    '--global.checknewversion=false',
  ]
  const prometheus = join(fromConda('prometheus', '2.34.0'), 'prometheus')
  const settings = [{ name: 'SETTINGS', value: prometheusSettings() }]
  await bed.create(
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'watcher' }, stringData },
    ...web(),
    watcher('traefik', `exec ${traefik.join(' ')}`),
    watcher(
      'prometheus',
      `cd /tmp; echo "$SETTINGS" >prometheus.yml; exec ${prometheus}`,
      settings,
    ),
  )
}

async function addressOf(bed: ServicesBed, app: string): Promise<string> {
  const podOf = async (): Promise<Shown> => (await bed.pods(`app=${app}`))[0]
  await expect(`${app} runs`, async () => (await podOf()).status.phase, 'Running')
  return (await podOf()).status.podIP
}

export async function tryWatchers(bed: ServicesBed): Promise<void> {
  await create(bed)
  const [traefik, prometheus] = [
    await addressOf(bed, 'traefik'),
    await addressOf(bed, 'prometheus'),
  ]
  /** Returns how many replicas got their share of 12 requests, give or take one. */
  const spread = async (): Promise<number> => {
    const answers: string[] = []
    for (let i = 0; i < 12; i++) answers.push(await bed.curl(0, `http://${traefik}:8000/`))
    const shares = [...Map.groupBy(answers, (each) => each).values()]
    return shares.filter(({ length }) => Math.abs(length - 12 / shares.length) <= 1).length
  }
  const api = async (path: string): Promise<Shown> =>
    JSON.parse(await bed.curl(0, `http://${prometheus}:9090/api/v1/${path}`)).data
  const targets = async (job?: string): Promise<string[]> =>
    ((await api('targets')).activeTargets as Shown[])
      .filter(({ labels }) => (job ?? labels.job) === labels.job)
      .map(({ health, scrapeUrl, lastError }) =>
        health === 'up' ? 'up' : `${scrapeUrl} ${lastError}`,
      )
  await expect('Traefik spreads requests over 2 replicas', spread, 2)
  const ingress = () => bed.ask('GET', '/apis/networking.k8s.io/v1/namespaces/shop/ingresses/web')
  const balancer = { ingress: [{ ip: '192.0.2.1' }] }
  await expect(
    'Traefik has written the status',
    async () => (await ingress()).status.loadBalancer,
    balancer,
  )
  await expect(
    'Prometheus has 2 pods, 3 APIs and 3 times 3 nodes up',
    targets,
    Array(14).fill('up'),
  )
  const query = 'query?query=container_memory_working_set_bytes%7Bcontainer="web",job="cadvisor"%7D'
  await expect(
    'it has the memory of both replicas',
    async () => (await api(query)).result.length,
    2,
  )
  const { startTime } = await api('status/runtimeinfo')
  const containers = await bed.docker(0, 'ps', '--quiet')

  say('Traefik and Prometheus: their agent is killed, and a third replica is added')
  await bed.cluster.agents[0]!.kill()
  await bed.ask('PATCH', '/apis/apps/v1/namespaces/shop/deployments/web', { spec: { replicas: 3 } })
  await expect('Traefik spreads requests over 3 replicas', spread, 3)
  await expect('Prometheus has 3 pods up', () => targets('pods'), ['up', 'up', 'up'])
  assert.equal((await api('status/runtimeinfo')).startTime, startTime)
  assert.equal(await bed.docker(0, 'ps', '--quiet'), containers)
  await bed.restartAgents()
  await expect('all targets are up again', targets, Array(15).fill('up'))
  for (const name of ['traefik', 'prometheus', 'web'])
    await bed.ask('DELETE', `/apis/apps/v1/namespaces/shop/deployments/${name}`)
}
