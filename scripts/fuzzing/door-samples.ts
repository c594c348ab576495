/** Sound input in foreign formats, of which this checkout has no files. */

const container = {
  name: 'main',
  image: 'nginx',
  ports: [{ containerPort: 80 }],
  env: [{ name: 'A', value: '1' }],
}

export const deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', labels: { app: 'web' }, finalizers: ['a', 'b'] },
  spec: {
    replicas: 2,
    strategy: { type: 'Recreate' },
    template: { spec: { containers: [container] } },
  },
}

/** It is small, and has a set and a list with keys. */
export const service = {
  ...{ apiVersion: 'v1', kind: 'Service', metadata: { finalizers: ['a'] } },
  spec: { ports: [{ port: 80, name: 'a' }] },
}

const backend = { service: { name: 'web', port: { number: 80 } } }
const nginx = (annotations: object) =>
  Object.fromEntries(
    Object.entries(annotations).map(([name, value]) => [
      `nginx.ingress.kubernetes.io/${name}`,
      value,
    ]),
  )

export const ingress = {
  ...{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress' },
  metadata: {
    ...{ name: 'web', namespace: 'shop' },
    annotations: nginx({
      'rewrite-target': '/$2',
      'ssl-redirect': 'false',
      'proxy-body-size': '8m',
    }),
  },
  spec: {
    defaultBackend: backend,
    tls: [{ hosts: ['a.example'], secretName: 'a' }],
    rules: [
      {
        host: 'a.example',
        http: { paths: [{ path: '/a(/|$)(.*)', pathType: 'ImplementationSpecific', backend }] },
      },
    ],
  },
}

const containers = [
  { name: 'main', env: [{ name: 'A', $patch: 'delete' }] },
  { ...container, name: 'other' },
]

export const patches = {
  json: [
    [
      { op: 'test', path: '/spec/replicas', value: 2 },
      { op: 'add', path: '/spec/template/spec/containers/-', value: container },
      { op: 'copy', from: '/metadata/labels', path: '/metadata/a~1b' },
      { op: 'move', from: '/metadata/finalizers/0', path: '/spec/x' },
      { op: 'replace', path: '/spec/replicas', value: 3 },
      { op: 'remove', path: '/spec/x' },
    ],
  ],
  strategic: [
    {
      metadata: { labels: { app: null }, '$deleteFromPrimitiveList/finalizers': ['a'] },
      spec: {
        strategy: { $retainKeys: ['type'], type: 'RollingUpdate' },
        template: {
          spec: {
            '$setElementOrder/containers': [{ name: 'main' }, { name: 'other' }],
            containers,
          },
        },
      },
    },
  ],
}

export const compose = `name: shop
x-usual: &usual { restart: always, stop_grace_period: 1m30s }
services:
  web:
    <<: *usual
    image: nginx:\${TAG:-latest}
    command: nginx -g "daemon off;"
    ports: ["127.0.0.1:8080-8081:80-81/tcp", { target: 443, published: "8443" }]
    environment: [DB=postgres://db:5432/shop, TAG]
    depends_on: { db: { condition: service_healthy } }
    configs: [{ source: site, target: /etc/site.conf }]
    networks: { front: { aliases: [www] } }
    labels: { tier: front }
    deploy:
      replicas: 1
      resources: { limits: { cpus: "0.5", memory: 64M } }
      placement: { constraints: [node.labels.zone == a] }
      update_config: { parallelism: 1, order: start-first }
  db:
    image: postgres
    volumes: ["data:/var/lib/postgresql/data", { type: tmpfs, target: /run }]
    healthcheck: { test: [CMD-SHELL, pg_isready], interval: 5s, retries: 3 }
    ulimits: { nofile: { soft: 1024, hard: 2048 } }
    extra_hosts: ["other:10.0.0.1"]
    networks: [front]
  replica:
    extends: { service: db }
    profiles: [more]
volumes: { data: {} }
networks: { front: {} }
configs: { site: { content: "listen 80;" } }
`

export const app = {
  ...{ id: '/shop/web', cmd: 'serve $PORT0', cpus: 0.5, mem: 64, instances: 2 },
  ...{
    env: { A: '1', B: { secret: 'b' } },
    secrets: { b: { source: 'shop/b' } },
    labels: { tier: 'front' },
  },
  constraints: [
    ['hostname', 'UNIQUE'],
    ['rack', 'LIKE', 'r[1-3]'],
  ],
  networks: [{ mode: 'container/bridge' }],
  container: {
    type: 'DOCKER',
    docker: { image: 'nginx', parameters: [{ key: 'ulimit', value: 'nofile=1024:2048' }] },
    portMappings: [{ containerPort: 80, hostPort: 0, name: 'http', labels: { VIP_0: '/web:80' } }],
    volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 100 } }],
  },
  healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', portIndex: 0 }],
  upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 },
  fetch: [{ uri: 'https://example.com/a.tgz' }],
}

export const pod = {
  ...{
    id: '/shop/web',
    environment: { A: '1', B: { secret: 'b' } },
    secrets: { b: { source: 'shop/b' } },
  },
  containers: [
    {
      ...{ name: 'web', resources: { cpus: 0.5, mem: 64 }, image: { kind: 'DOCKER', id: 'nginx' } },
      endpoints: [{ name: 'http', containerPort: 80, hostPort: 0, labels: { VIP_0: '/web:80' } }],
      healthCheck: { http: { endpoint: 'http', path: '/' } },
      volumeMounts: [{ name: 'data', mountPath: 'data' }],
    },
    { name: 'side', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'true' } } },
  ],
  volumes: [{ name: 'data', persistent: { size: 100 } }],
  networks: [{ mode: 'container/bridge' }],
  scheduling: {
    placement: { constraints: [{ fieldName: 'rack', operator: 'MAX_PER', value: '2' }] },
  },
}

const jobVolumes = [{ containerPath: '/a', hostPath: '/b', mode: 'RO' }]

export const metronomeJob = {
  id: 'shop.report',
  run: {
    ...{
      cpus: 0.5,
      mem: 64,
      cmd: 'true',
      env: { A: '1' },
      docker: { image: 'alpine' },
      volumes: jobVolumes,
    },
    artifacts: [{ uri: 'https://example.com/a.tgz' }],
    placement: { constraints: [{ attribute: 'rack', operator: 'LIKE', value: 'r[1-3]' }] },
    restart: { policy: 'ON_FAILURE', activeDeadlineSeconds: 60 },
  },
  schedules: [{ id: 'night', cron: '0 3 * * *', timezone: 'UTC', concurrencyPolicy: 'FORBID' }],
}

export const chronosJobs = [
  {
    ...{
      name: 'report',
      command: 'true',
      schedule: 'R5/2026-12-18T03:00:00Z/PT1H',
      epsilon: 'PT30M',
      cpus: '0.5',
    },
    environmentVariables: [{ name: 'A', value: '1' }],
    constraints: [['rack', 'EQUALS', 'r1']],
  },
  {
    name: 'after',
    parents: ['report'],
    container: { image: 'alpine', network: 'BRIDGE', volumes: jobVolumes },
  },
]

const id = { value: 'a' }
const resources = [
  { name: 'cpus', type: 'SCALAR', scalar: { value: 0.5 } },
  { name: 'ports', type: 'RANGES', ranges: { range: [{ begin: 1, end: 2 }] } },
]
const task = {
  name: 't',
  task_id: id,
  agent_id: id,
  resources,
  command: { value: 'true' },
  data: 'YQ==',
}

export const mesosCalls = [
  { type: 'SUBSCRIBE', subscribe: { framework_info: { user: 'u', name: 'f', roles: ['a'] } } },
  {
    type: 'ACCEPT',
    framework_id: id,
    accept: { offer_ids: [id], operations: [{ type: 'LAUNCH', launch: { task_infos: [task] } }] },
  },
]

export const executorCall = {
  ...{ type: 'UPDATE', executor_id: id, framework_id: id },
  update: { status: { task_id: id, state: 'TASK_RUNNING', timestamp: 1.5, uuid: 'YQ==' } },
}

export const operatorCall = { type: 'READ_FILE', read_file: { path: '/a', offset: 1, length: 2 } }
