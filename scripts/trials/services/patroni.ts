/**
 * Three Patronis in a StatefulSet keep their lock in Endpoints. One Service has no selector and follows those
 * Endpoints, and another one follows the label that Patroni puts on the primary's pod.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { fromConda } from '../clients/bed.ts'
import { installPatroni } from '../clients/patroni.ts'
import {
  expect,
  programImage,
  programsMount,
  programsVolume,
  type ServicesBed,
  type Shown,
  say,
} from './bed.ts'

const labels = { application: 'patroni', 'cluster-name': 'db' }
const services = ['db', 'db-primary']

function settingsFor(postgres: string): object {
  const dcs = {
    ttl: 20,
    loop_wait: 2,
    retry_timeout: 5,
    maximum_lag_on_failover: 2 ** 30,
    synchronous_mode: true,
    postgresql: {
      use_pg_rewind: true,
      parameters: { fsync: 'off', shared_buffers: '16MB', wal_retrieve_retry_interval: '1s' },
    },
  }
  return {
    scope: 'db',
    kubernetes: {
      namespace: 'shop',
      labels: { application: labels.application },
      use_endpoints: true,
      ports: [{ name: 'postgresql', port: 5432 }],
    },
    restapi: { listen: '0.0.0.0:8008' },
    bootstrap: { dcs, initdb: ['data-checksums', 'no-sync'] },
    postgresql: {
      listen: '0.0.0.0:5432',
      bin_dir: postgres,
      data_dir: '/data/pg',
      pgpass: '/tmp/pgpass',
      authentication: {
        superuser: { username: 'postgres' },
        replication: { username: 'replicator' },
      },
      basebackup: { checkpoint: 'fast' },
      parameters: { unix_socket_directories: '/tmp' },
      pg_hba: ['local all all trust', 'host all,replication all all trust'],
    },
  }
}

function statefulSet(postgres: string): object {
  const { python, modules } = installPatroni()
  const field = (name: string, fieldPath: string) => ({
    name,
    valueFrom: { fieldRef: { fieldPath } },
  })
  const env = [
    field('PATRONI_NAME', 'metadata.name'),
    field('PATRONI_KUBERNETES_POD_IP', 'status.podIP'),
    { name: 'PATRONI_RESTAPI_CONNECT_ADDRESS', value: '$(PATRONI_KUBERNETES_POD_IP):8008' },
    { name: 'PATRONI_POSTGRESQL_CONNECT_ADDRESS', value: '$(PATRONI_KUBERNETES_POD_IP):5432' },
    { name: 'PYTHONPATH', value: modules },
    { name: 'SETTINGS', value: JSON.stringify(settingsFor(postgres)) },
  ]
  const script = `echo "$SETTINGS" >/tmp/patroni.yaml; exec ${python} -m patroni /tmp/patroni.yaml`
  const container = {
    name: 'patroni',
    image: programImage,
    command: ['sh', '-c', script],
    env,
    ports: [{ containerPort: 5432 }, { containerPort: 8008 }],
    volumeMounts: [programsMount, { name: 'data', mountPath: '/data' }],
  }
  const apart = { labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' }
  const pod = {
    serviceAccountName: 'patroni',
    securityContext: { runAsUser: 65534, runAsGroup: 65534 },
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } },
    containers: [container],
    volumes: [programsVolume],
  }
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '8Gi' } } }
  const spec = {
    replicas: 3,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: pod },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  }
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec }
}

function service(name: string, selector?: object): object {
  const spec = { selector, ports: [{ name: 'postgresql', port: 5432 }] }
  return { apiVersion: 'v1', kind: 'Service', metadata: { name, labels }, spec }
}

function isReady({ status }: Shown): boolean {
  return status.conditions.some((each: Shown) => each.type === 'Ready' && each.status === 'True')
}

class Patronis {
  readonly #bed: ServicesBed
  readonly #postgres = fromConda('postgresql', '17.6')

  constructor(bed: ServicesBed) {
    this.#bed = bed
  }

  async create(): Promise<void> {
    const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete']
    const rules = [{ apiGroups: [''], resources: ['pods', 'endpoints', 'services'], verbs }]
    await this.#bed.createAccount('patroni', 'Role', rules)
    const selecting = service('db-primary', { ...labels, role: 'primary' })
    await this.#bed.create(service('db'), selecting, statefulSet(this.#postgres))
  }

  /** Runs the statement on a machine, through the address of a Service. */
  async query(machine: number, name: string, sql: string): Promise<string> {
    const { spec } = await this.#bed.ask('GET', `/api/v1/namespaces/shop/services/${name}`)
    const target = `host=${spec.clusterIP} user=postgres connect_timeout=3`
    return this.#bed.on(machine, join(this.#postgres, 'psql'), '-XAtq', target, '--command', sql)
  }

  /** Resolves with true if these Services lead to the pod from each machine, and otherwise with the answers. */
  async areAt(
    primary: Shown,
    machines: readonly number[],
    names: readonly string[],
  ): Promise<true | string[]> {
    const sql = "select current_setting('cluster_name'), pg_is_in_recovery(), inet_server_addr()"
    const asked = machines.flatMap((i) => names.map((name) => this.query(i, name, sql)))
    const answers = await Promise.all(asked)
    return answers.every((each) => each === `db|f|${primary.status.podIP}`) || answers
  }

  /** The primary renews its lock at other agents, for longer than the lock lasts. */
  async expectLockKept(primary: Shown): Promise<void> {
    const since = Date.now()
    const holder = async (): Promise<string> => {
      const { metadata } = await this.#bed.ask('GET', '/api/v1/namespaces/shop/endpoints/db')
      const { leader, renewTime, ttl } = metadata.annotations
      return Date.parse(renewTime) > since + 1000 * Number(ttl) ? leader : 'too early'
    }
    await expect('the primary keeps its lock', holder, primary.metadata.name)
  }

  /** Resolves with the primary, once both Services lead to it from each of the machines. */
  async expectPrimary(
    machines: readonly number[],
    isWanted: (pod: Shown) => boolean,
  ): Promise<Shown> {
    let primary: Shown
    const isFollowed = async (): Promise<unknown> => {
      // The old primary keeps its label while its node is unreachable.
      const [pod, ...others] = (await this.#bed.pods('role=primary')).filter(isReady)
      if (pod === undefined || others.length > 0 || !isWanted(pod)) return 'no new primary'
      primary = pod
      return this.areAt(pod, machines, services)
    }
    await expect(
      `both Services lead to the primary from ${machines.length} nodes`,
      isFollowed,
      true,
    )
    say(`  the primary is ${primary.metadata.name} on ${primary.spec.nodeName}`)
    return primary
  }

  /** Patroni promotes only the standby that it has recorded as synchronous. */
  async expectReplicas(): Promise<void> {
    const sql =
      "select count(*), count(*) filter (where sync_state = 'sync') from pg_stat_replication"
    await expect('two replicas follow', () => this.query(0, 'db', sql), '2|1')
    const isRecorded = async (): Promise<boolean> => {
      const { metadata } = await this.#bed.ask('GET', '/api/v1/namespaces/shop/endpoints/db-sync')
      const standby = "select application_name from pg_stat_replication where sync_state = 'sync'"
      return metadata.annotations.sync_standby === (await this.query(0, 'db', standby))
    }
    await expect('the synchronous one is recorded', isRecorded, true)
  }
}

export async function tryPatroni(bed: ServicesBed): Promise<void> {
  const patronis = new Patronis(bed)
  await patronis.create()
  const first = await patronis.expectPrimary([0, 1, 2], () => true)
  await patronis.expectReplicas()
  await patronis.query(0, 'db-primary', 'create table rows (n int); insert into rows values (1)')
  const uids = async () =>
    (await bed.pods('application=patroni')).map(({ metadata }) => metadata.uid)
  const before = await uids()

  say('Patroni: a switchover')
  const leader = JSON.stringify({ leader: first.metadata.name })
  const switchover = () => bed.curl(0, `http://${first.status.podIP}:8008/switchover`, '-d', leader)
  await expect('Patroni switches over', () => switchover().then(() => true), true)
  const second = await patronis.expectPrimary(
    [0, 1, 2],
    (pod) => pod.metadata.uid !== first.metadata.uid,
  )
  await patronis.expectReplicas()
  assert.deepEqual(await uids(), before, 'no pod was replaced')
  await patronis.query(1, 'db', 'insert into rows values (2)')

  say("Patroni: the primary's agent is killed, and its PostgreSQL goes on")
  const lost = bed.cluster.agents.indexOf(bed.agentOf(second))
  await bed.cluster.agents[lost]!.kill()
  const left = [0, 1, 2].filter((each) => each !== lost)
  await patronis.expectLockKept(second)
  // Its pod is not ready now, so the Service with a selector has no endpoint, as in Kubernetes.
  await expect('db leads to the same primary', () => patronis.areAt(second, left, ['db']), true)
  await patronis.query(left[0]!, 'db', 'insert into rows values (3)')
  await bed.restartAgents()
  await patronis.expectPrimary([0, 1, 2], (pod) => pod.metadata.uid === second.metadata.uid)
  await patronis.expectReplicas()

  say("Patroni: the primary's machine dies")
  const dead = bed.cluster.agents.indexOf(bed.agentOf(second))
  await bed.powerOff(dead)
  const alive = [0, 1, 2].filter((each) => each !== dead)
  await patronis.expectPrimary(alive, (pod) => pod.spec.nodeName !== second.spec.nodeName)
  assert.equal(await patronis.query(alive[0]!, 'db', 'select sum(n) from rows'), '6')
  await bed.restartAgents()
  await bed.ask('DELETE', '/apis/apps/v1/namespaces/shop/statefulsets/db')
}
