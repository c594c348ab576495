/** CloudNativePG runs three instances with synchronous replication. The primary's machine dies during writes. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { until, untilSucceeds } from '../../cluster/wait.ts'
import { outputOf } from '../../testbed/exec.ts'
import { type Shown, say } from '../services/bed.ts'
import { type OperatorBed, patienceMs, withOperatorBed } from './bed.ts'
import { addImage, buildProgram } from './programs.ts'

const version = '1.30.2'
const operatorImage = 'local/cloudnative-pg:1'
const clusters = '/apis/postgresql.cnpg.io/v1/namespaces/shop/clusters'
const shop = '/api/v1/namespaces/shop'

type Query = (statement: string) => Promise<string>

export async function tryCloudNativePg(): Promise<boolean> {
  const [postgres] = globSync('/usr/lib/postgresql/*')
  assert.ok(postgres, "this trial needs Debian's postgresql")
  const module = `github.com/cloudnative-pg/cloudnative-pg@v${version}`
  const source: string = JSON.parse(await outputOf(['go', 'mod', 'download', '-json', module])).Dir
  const manager = buildProgram('cloudnative-pg', join(source, 'cmd/manager'))
  return await withOperatorBed([], async (bed) => {
    await installOperator(bed, source, manager)
    await createCluster(bed, await addPostgresImage(bed, postgres))
    await losePrimary(bed, await untilHealthy(bed))
  })
}

/** The manifest changes only in its image, and in the limits that a program without optimization would exceed. */
async function installOperator(bed: OperatorBed, source: string, manager: string): Promise<void> {
  const files = `mkdir operator; name=operator/manager_$(go env GOARCH); cp '${manager}' $name; ln -s $name manager`
  await addImage(bed, operatorImage, files, ['ENTRYPOINT ["/manager"]'])
  const manifest = readFileSync(join(source, `releases/cnpg-${version}.yaml`), 'utf8')
    .replaceAll(/\S+\/cloudnative-pg:[\d.]+/g, operatorImage)
    .replace('imagePullPolicy: Always', 'imagePullPolicy: Never')
    .replace(/limits:\s+cpu: 100m\s+memory: 200Mi/, 'limits: {}')
  await bed.client('kubectl', ['apply', '--server-side', '-f', '-'], manifest)
  await bed.client(
    'kubectl',
    '-n cnpg-system rollout status deploy/cnpg-controller-manager'.split(' '),
  )
  say('the operator runs')
}

async function addPostgresImage(bed: OperatorBed, directory: string): Promise<string> {
  const name = `local/postgresql:${basename(directory)}`
  // The image has no loader cache, so all libraries go into a default directory.
  const files = `cp -r --parents ${directory} /usr/share/postgresql /usr/share/zoneinfo .
    rm -rf .${directory}/lib/bitcode .${directory}/lib/llvmjit*
    ldd ${directory}/bin/* > needed
    cp -L $(awk '$2 == "=>" { print $3 }' needed | sort -u) usr/lib
    cp -L --parents $(awk '$1 ~ /\\/ld-/ { print $1 }' needed | sort -u) .
    rm needed
    mkdir etc; echo postgres:x:26:26::/var/lib/postgresql:/bin/sh > etc/passwd`
  await addImage(bed, name, files, [`ENV PATH=${directory}/bin:/bin`, 'USER 26'])
  return name
}

async function createCluster(bed: OperatorBed, imageName: string): Promise<void> {
  const spec = {
    instances: 3,
    imageName,
    storage: { size: '1Gi' },
    postgresql: { synchronous: { method: 'any', number: 1 } },
    affinity: { podAntiAffinityType: 'required', topologyKey: 'kubernetes.io/hostname' },
  }
  const cluster = {
    apiVersion: 'postgresql.cnpg.io/v1',
    kind: 'Cluster',
    metadata: { name: 'db' },
    spec,
  }
  await untilSucceeds(
    () => bed.ask('POST', clusters, cluster),
    'the webhook accepts a cluster',
    patienceMs,
  )
}

/** Resolves with the pod of the primary. */
async function untilHealthy(bed: OperatorBed): Promise<Shown> {
  const check = async (): Promise<Shown> => {
    const { status } = await bed.ask('GET', `${clusters}/db`)
    assert.equal(status.readyInstances, 3, status.phase)
    const pods = await bed.pods('cnpg.io/podRole=instance')
    assert.equal(new Set(pods.map(({ spec }) => spec.nodeName)).size, 3)
    return pods.find(({ metadata }) => metadata.name === status.currentPrimary)
  }
  const primary = await untilSucceeds(check, 'three instances are ready', patienceMs)
  say(`three instances are ready on three nodes, and the primary is ${primary.metadata.name}`)
  return primary
}

async function queryFrom(bed: OperatorBed, machine: number, service: string): Promise<Query> {
  const { data } = await bed.ask('GET', `${shop}/secrets/db-app`)
  const { spec } = await bed.ask('GET', `${shop}/services/${service}`)
  const target = `host=${spec.clusterIP} user=app password=${atob(data.password)}
    connect_timeout=3 tcp_user_timeout=3000`
  return (statement) => bed.on(machine, 'psql', '-XAtq', target, '-c', statement)
}

class Writer {
  readonly committed: number[] = []
  longestPauseMs = 0
  #isStopped = false
  readonly #ended: Promise<void>

  constructor(query: Query) {
    this.#ended = this.#write(query)
  }

  async #write(query: Query): Promise<void> {
    for (let number = 0, lastAt = performance.now(); !this.#isStopped; number++) {
      await delay(200)
      const answer = await query(`insert into numbers values (${number})`).catch(() => undefined)
      if (answer === undefined) continue
      this.committed.push(number)
      this.longestPauseMs = Math.max(this.longestPauseMs, performance.now() - lastAt)
      lastAt = performance.now()
    }
  }

  async untilMoreRows(): Promise<void> {
    const wanted = this.committed.length + 50
    await until(() => this.committed.length >= wanted, 'the client writes', patienceMs)
  }

  stop(): Promise<void> {
    this.#isStopped = true
    return this.#ended
  }
}

async function losePrimary(bed: OperatorBed, primary: Shown): Promise<void> {
  const victim = bed.cluster.agents.indexOf(bed.agentOf(primary))
  const query = await queryFrom(bed, (victim + 1) % 3, 'db-rw')
  await query('create table numbers (number integer)')
  const writer = new Writer(query)
  try {
    await writer.untilMoreRows()
    bed.network.part(victim + 1)
    await bed.powerOff(victim)
    say(`${primary.spec.nodeName} is off`)
    await writer.untilMoreRows()
    say(`writes paused for ${(writer.longestPauseMs / 1000).toFixed(1)} s`)
    bed.network.heal()
    await bed.restartAgents()
    assert.notEqual((await untilHealthy(bed)).metadata.name, primary.metadata.name)
  } finally {
    await writer.stop()
  }
  const kept = new Set((await query('select number from numbers')).split('\n').map(Number))
  const lost = writer.committed.filter((number) => !kept.has(number))
  say(`${lost.length} of ${writer.committed.length} committed rows are lost`)
  assert.deepEqual(lost, [])
}
