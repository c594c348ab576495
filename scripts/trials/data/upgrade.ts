/** A data service gets a new version, and then loses the only machine of a zone. A client writes throughout. */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Job } from '../../../node/api/jobs.ts'
import type { Service } from '../../../node/api/services.ts'
import { root } from '../../cluster/checkout.ts'
import { keepDownloads } from '../../cluster/downloads.ts'
import { outputOf } from '../../testbed/exec.ts'
import { Client } from '../client.ts'
import { step } from '../compose/bed.ts'
import { type Bed, eventually } from './bed.ts'
import { partitionPrimary, type StartClient } from './partitioned-primary.ts'
import { kill, writesAgain } from './steps.ts'
import { type UpgradedService, upgradedServices } from './upgraded-services.ts'
import { addMachineIn, installWith, withZonedBed } from './zoned-bed.ts'

/** Configuration files must quote all of this. */
const password = 'a "b" \\c %s $d'
/** A request to a dead machine waits this long, however fast the service recovers. */
const timeoutSeconds = 5

export async function tryDataUpgrade(name: keyof typeof upgradedServices): Promise<boolean> {
  const service = upgradedServices[name]
  const { options, versions, library, endsSessions } = service
  for (const version of versions) await keepDownloads(name, { ...options, version })
  return await withZonedBed(async (bed) => {
    await bed.say(`secret set ${name}-password`, password)
    if (options.tls) await bed.say(`secret set ${options.tls}`, await certificate(bed))
    await step(`install ${versions[0]}`, () =>
      installWith(bed, name, { ...options, version: versions[0] }),
    )
    const env = ['PAUSE=0.1', `TIMEOUT=${timeoutSeconds}`, `STARLING_TOKEN=${bed.first.token}`]
    const command = await service.client?.(bed)
    const startClient: StartClient = (machine, ...more) =>
      new Client(bed.cluster.directory, {
        name,
        library,
        password,
        apis: [bed.cluster.agents[machine]!.api],
        wrap: bed.commandOn(machine, ['env', ...env, ...more]),
        command,
      })
    const pooled = endsSessions ? await startPooled(bed, startClient) : new Map<string, Client>()
    const client = startClient(0)
    try {
      for (const each of [client, ...pooled.values()]) await writesAgain(each)
      if (options.auth)
        await step('only the right password is accepted', () => checkAccess(bed, name))
      client.takePause()
      await step(`upgrade to ${versions[1]}`, () =>
        installWith(bed, `${name} --upgrade --yes`, { version: versions[1] }),
      )
      const { failed } = client
      report(client)
      for (const [pool, each] of pooled) await requireNoFailure(pool, each)
      await step('the service reports the new version', () => service.checkUpgraded(bed))
      await loseMachine(bed, name, service, client)
      if (name === 'postgres')
        await step('a network partition isolates the primary', () =>
          partitionPrimary(bed, startClient),
        )
      if (endsSessions)
        await step('PgBouncer has followed the primary', () => {
          const later = startClient(0, 'SERVICE=pgbouncer', 'TABLE=later')
          return writesAgain(later).finally(() => later.kill())
        })
      const account = await client.finish()
      process.stdout.write(`${JSON.stringify(account)}\n`)
      return account.lost === 0 && !account.unread && failed <= (endsSessions ? 1 : 0)
    } finally {
      client.kill()
      for (const each of pooled.values()) each.kill()
    }
  })
}

async function startPooled(bed: Bed, startClient: StartClient): Promise<Map<string, Client>> {
  await bed.say(`run '${root}/scripts/examples/pgbouncer.yaml' --wait`)
  return new Map([
    ['tested connections', startClient(0, 'CHECKS_CONNECTION=1', 'TABLE=checked')],
    ['PgBouncer', startClient(0, 'SERVICE=pgbouncer', 'TABLE=pooled')],
  ])
}

async function requireNoFailure(pool: string, pooled: Client): Promise<void> {
  const { confirmed, lost } = await pooled.finish()
  process.stdout.write(
    `     with ${pool}, ${pooled.failed} writes failed and ${confirmed} succeeded\n`,
  )
  assert.deepEqual([pooled.failed, lost], [0, 0])
}

async function loseMachine(
  bed: Bed,
  name: string,
  { alert }: UpgradedService,
  client: Client,
): Promise<void> {
  const victim = bed.cluster.agents[2]!
  const job = (): Promise<Job> => bed.first.get<Job>(`/v1/jobs/${name}`)
  client.takePause()
  await step('a machine dies', async () => {
    await kill(bed, victim)
    if (alert)
      await eventually(async () => alert.test((await job()).alert ?? ''), 'the service reports it')
    await writesAgain(client)
  })
  report(client)
  if (name === 'hdfs')
    await step('the drain of a second DataNode waits', () => requireDrainToWait(bed))
  await step('it is replaced', async () => {
    await addMachineIn(bed, 'c')
    for (const { id, node } of await bed.volumes())
      if (node === victim.name) await bed.say(`volume delete ${id} --force --yes`)
    const isWhole = ({ proven, alert }: Job): boolean => proven === 3 && alert === undefined
    await eventually(async () => isWhole(await job()), 'the service is healthy')
  })
  report(client)
}

async function requireDrainToWait(bed: Bed): Promise<void> {
  const running = async (): Promise<Allocation[]> => {
    const { items } = await bed.first.get<{ items: Allocation[] }>('/v1/allocations?node=n2')
    return items.filter(({ job, state }) => job === 'hdfs-data' && state === 'running')
  }
  await bed.say('drain n2')
  const waits = ({ handoff }: Allocation): boolean => handoff?.state === 'working'
  await eventually(async () => (await running()).every(waits), 'the handoff has answered')
  const after = await running()
  for (const { id, stage } of after) process.stdout.write(`     ${id}: ${stage}\n`)
  assert.equal(after.length, 1)
  await bed.say('uncordon n2')
}

function report(client: Client): void {
  process.stdout.write(
    `     longest pause ${client.takePause().toFixed(1)} s, ${client.failed} writes failed so far\n`,
  )
}

/** Returns a key with its certificate. */
async function certificate(bed: Bed): Promise<string> {
  const request = 'openssl req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=data.test'
  const pem = await outputOf([...request.split(' '), '-addext', 'subjectAltName=DNS:*.data.test'])
  bed.write('tls.pem', pem)
  return pem
}

/** The fourth machine has no agent yet, so it is outside the mesh. */
async function checkAccess(bed: Bed, name: string): Promise<void> {
  const { directory } = bed.cluster
  const [inner] = (await bed.first.get<Service>(`/v1/services/${name}`)).endpoints
  const env = ['env', `PYTHONPATH=${directory}/modules`, `PASSWORD=${password}`]
  const program = [...env, 'python3', join(import.meta.dirname, 'access.py'), name]
  const addresses = [0, 1, 2].map((machine) => bed.network.options.hostOf(machine))
  for (const [machine, words] of [
    [0, [`${inner!.host}:${inner!.port}`]],
    [3, [`${directory}/tls.pem`, ...addresses]],
  ] as const) {
    const { code, out, err } = await bed.execOn(machine, [...program, ...words], {
      timeout: 300_000,
    })
    process.stdout.write(out)
    assert.equal(code, 0, err)
  }
}
