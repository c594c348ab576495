/** Takes a safeguard out of the code as it is loaded, to show that a checker notices. */
import { registerHooks } from 'node:module'
import { Volumes } from '../../protocol/placement/state/volumes.ts'

export interface Mutation {
  readonly subjects: readonly string[]
  readonly hasShards?: boolean
  /** The checker that must fail. */
  readonly checker: string
  /** The test begins its search here, to save time. */
  readonly seed?: number
  readonly edits?: readonly (readonly [file: string, from: string, to: string])[]
  /** Replaces a method of `protocol/`, whose files are already loaded. */
  patch?(): void
}

const noProof = [
  'deletions/gate.ts',
  'const shared = this.#next.get(quorum)',
  'const shared = Promise.resolve(undefined)',
] as const

export const mutations: { readonly [name: string]: Mutation } = {
  'file-proof': { subjects: ['files'], checker: 'S14 files', edits: [noProof] },
  'unknown-services': {
    subjects: ['lookups'],
    checker: 'lookups',
    edits: [['resolver/resolver.ts', "isUsable || isDecisive ? stale : 'unknown'", 'stale']],
  },
  'holder-announcements': {
    subjects: ['lookups'],
    checker: 'progress',
    edits: [['resolver/announcer.ts', 'dht.provide(allServices)', '']],
  },
  'alert-records': {
    subjects: ['alerts'],
    checker: 'progress',
    edits: [['alerts/open-alerts.ts', 'await this.#backend.request(command)', '{ ok: false }']],
  },
  'snapshot-references': {
    subjects: ['snapshots'],
    checker: 'S14 snapshots',
    edits: [
      [
        'artifacts/care.ts',
        '({ archives }) => archives),',
        '({ archives }) => archives.slice(-1)),',
      ],
    ],
  },
  'machine-volumes': {
    subjects: ['pools'],
    checker: 'S14 machines',
    edits: [
      ['pools/node-scaler.ts', 'planPools(view,', 'planPools({ ...view, volumes: () => [] },'],
    ],
  },
  evacuation: {
    subjects: ['pools'],
    checker: 'S14 last copies',
    seed: 305,
    edits: [['pools/node-scaler.ts', 'await evacuate(id)', '']],
  },
  'key-retention': {
    subjects: ['keys'],
    checker: 'S14 keys',
    edits: [['identity/keyring.ts', 'formerLimit = 48', 'formerLimit = formerMax']],
  },
  'certificate-check': {
    subjects: ['certificates'],
    checker: 'S14 certificates',
    seed: 115,
    edits: [['certificates/orders.ts', "typeof parsed === 'string'", 'false']],
  },
  'acme-lock': {
    subjects: ['certificates'],
    checker: 'ACME lock',
    edits: [
      [
        'certificates/orders.ts',
        'if (!backend.ready()) return',
        'return await this.#order(due.host)',
      ],
    ],
  },
  'upgrade-turns': {
    subjects: ['upgrades'],
    checker: 'canary',
    edits: [['upgrade/upgrader.ts', '.next.includes(this.#init.view().self)', '']],
  },
  're-encryption': {
    subjects: ['keys'],
    checker: 'progress',
    edits: [['secrets/secrets.ts', 'await this.#renew(secret)', '{}']],
  },
  'reinstalled-definition': {
    subjects: ['kubernetes'],
    checker: 'S14 definitions',
    seed: 49,
    edits: [
      ['controllers/garbage.ts', 'if (isOfPresent) return undefined', ''],
      ['controllers/restorer.ts', "typeof definedAt === 'number'", 'false'],
    ],
  },
  'returned-owner': {
    subjects: ['kubernetes'],
    checker: 'S14 owners',
    seed: 66,
    edits: [['controllers/controllers.ts', 'restoring,', '']],
  },
  'claim-proof': {
    subjects: ['kubernetes'],
    checker: 'S14 claims',
    seed: 62,
    edits: [['controllers/garbage.ts', 'isRestorable(subject) ?', 'true ?']],
  },
  'staged-deletion': {
    subjects: ['restores'],
    checker: 'S14 restores',
    patch() {
      const { hasDeletion } = Volumes.prototype
      Volumes.prototype.hasDeletion = function (member, id) {
        return hasDeletion.call(this, member, id, undefined)
      }
    },
  },
  'complete-restore': {
    subjects: ['restores'],
    checker: 'restored data',
    seed: 184,
    patch() {
      const { restoreOf } = Volumes.prototype
      Volumes.prototype.restoreOf = function (job) {
        const restore = restoreOf.call(this, job)
        const left = [...this.all()].filter(({ id }) => restore?.volumes.includes(id))
        return restore && { ...restore, volumes: left.map(({ id }) => id) }
      }
    },
  },
  'backup-proof': {
    subjects: ['backups'],
    checker: 'S14 backups',
    edits: [
      noProof,
      ['scheduled/upload.ts', 'await this.#confirmState()', '{}'],
      ['scheduled/upload.ts', 'this.#isConfirmedByAll &&', ''],
    ],
  },
  'unknown-allocations': {
    subjects: [],
    hasShards: true,
    checker: 'pod lists',
    edits: [['cluster/checked-view.ts', '!interests.knows(...scopes)', 'false']],
  },
}

/** Must be called before the files are imported. */
export function mutate({ edits = [], patch }: Mutation): void {
  patch?.()
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      for (const [file, from, to] of edits) {
        if (!url.endsWith(`/${file}`)) continue
        const source = String(loaded.source)
        if (!source.includes(from)) throw new Error(`${file} no longer contains: ${from}`)
        loaded.source = source.replace(from, () => to)
      }
      return loaded
    },
  })
}
