/** Restores one item of a backup. What the cluster has already stays as it is, so a restore can be repeated. */

import type { Command } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { topFolder } from '../../../../protocol/records/network-policy.ts'
import type { Backend } from '../../../api/backend.ts'
import { toWritten } from '../../../api/shapes.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { sealedAs } from '../../../tasks/secrets/sealer.ts'
import type { ServiceRange } from '../../ranges/service-range.ts'
import type { Item, Restorable } from './items.ts'

type Target = Pick<Backend, 'view' | 'request' | 'sealer'>
type Recorded = Exclude<Item, { kind: 'serviceRange' }>

const usual = { ifMatch: null, copies: null }
const restored = { isRestored: true, copies: null }

/** Resolves with false if there is something of that name already. Rejects with a RequestProblem. */
export async function restore(
  given: Restorable,
  target: Target,
  services?: ServiceRange,
): Promise<boolean> {
  const item = encrypted(given, target)
  if (item.kind === 'serviceRange') return services?.restore(item.cidr) ?? false
  if (isThere(item, target.view())) return false
  toWritten(await target.request(commandFor(item, target)))
  if (item.kind === 'job' && item.isPaused)
    toWritten(await target.request({ type: 'pause-job', job: item.name, paused: true, ...usual }))
  return true
}

function encrypted(item: Restorable, { sealer }: Target): Item {
  const { name } = item
  if (item.kind === 'secretValue')
    return { kind: 'secret', name, sealed: sealer.seal(name, item.value) }
  if (item.kind !== 'documentValue') return item
  return { kind: 'document', name, body: sealer.seal(sealedAs(name), item.value) }
}

function isThere({ kind, name }: Recorded, view: ClusterView): boolean {
  const key =
    kind === 'networkPolicy'
      ? kinds.networkPolicy.key(folderOf(name) || topFolder, lastPartOf(name))
      : kinds[kind === 'job' ? 'spec' : kind].key(name)
  return (view.record(key)?.body ?? null) !== null
}

function lastPartOf(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1)
}

function commandFor(item: Recorded, { sealer }: Target): Command {
  const { name } = item
  const together = { type: 'write-together', copies: null } as const
  switch (item.kind) {
    case 'variable':
      return { type: 'set-variables', changes: { [name]: item.value }, copies: null }
    case 'quota':
      return { type: 'set-quota', folder: name, quota: item.quota, copies: null }
    case 'mesh': {
      const { cidr, mtu, tunnel } = item
      return { type: 'set-mesh', isOn: true, cidr, mtu, tunnel, copies: null }
    }
    case 'isolation':
      return { type: 'set-isolation', folder: name, isolation: item.isolation, ...restored }
    case 'networkPolicy': {
      const named = { folder: folderOf(name), name: lastPartOf(name) }
      return { type: 'set-network-policy', ...named, policy: item.policy, ...restored }
    }
    case 'preemption':
      return { type: 'set-preemption', isOn: true, copies: null }
    case 'shards':
      return { type: 'set-shard-holders', holders: item.holders, copies: null }
    case 'rebalancePolicy':
      return { type: 'automate-rebalance', policy: item.policy, copies: null }
    case 'secret': {
      const value = sealer.open(name, item.sealed) ?? lacks(item.sealed.key)
      const [sealed, valueId] = [sealer.seal(name, value), sealer.nameOf(name, value, undefined)]
      return { type: 'set-secret', name, sealed, valueId, mode: 'create', ...usual }
    }
    case 'document': {
      const { key, text } = item.body
      if (key !== undefined && sealer.open(sealedAs(name), { key, text }) === undefined) lacks(key)
      return { ...together, documents: [{ name, body: item.body, ifStamp: 0 }], steps: [] }
    }
    case 'job': {
      const documents = item.document === undefined ? [] : [{ name, body: item.document }]
      const { spec, images = {} } = item.stable ?? item
      const submit = { type: 'submit-job', spec, images, mode: 'create', ...usual } as const
      return { ...together, documents, steps: [submit] }
    }
  }
}

function lacks(key: string): never {
  throw new RequestProblem(
    'invalid',
    `it is encrypted with the key ${key}, and no key of this cluster decrypts it: ` +
      'start the new cluster with the key file of the old one, or set the secret again',
  )
}
