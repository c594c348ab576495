/** The subjects of the controller fuzzer. */

import { Alerts } from './subjects/alerts.ts'
import { Backups } from './subjects/backups.ts'
import { Certificates } from './subjects/certificates.ts'
import { Files } from './subjects/files.ts'
import { Keys } from './subjects/keys.ts'
import { Kubernetes } from './subjects/kubernetes/kubernetes.ts'
import { Lookups } from './subjects/lookups.ts'
import { Pools } from './subjects/pools.ts'
import { Restores } from './subjects/restores.ts'
import { Snapshots } from './subjects/snapshots.ts'
import { Upgrades } from './subjects/upgrades.ts'
import type { SubjectClass } from './world/subject.ts'

export const subjects: { readonly [name: string]: SubjectClass } = {
  kubernetes: Kubernetes,
  backups: Backups,
  files: Files,
  snapshots: Snapshots,
  pools: Pools,
  keys: Keys,
  certificates: Certificates,
  upgrades: Upgrades,
  alerts: Alerts,
  restores: Restores,
  lookups: Lookups,
}
