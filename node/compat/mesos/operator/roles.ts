/** A role is a folder. Its quota is the folder's limit, and its guarantee is the folder's share. */

import type { Quota } from '../../../../protocol/records/quota.ts'
import type { CallerView } from '../../shared/caller-view.ts'
import { folderOfRole, rolesOf } from '../translate/framework.ts'
import { type Amounts, isRemoved, type Picture, sumOf, takersOf } from './picture.ts'

export interface Role {
  readonly name: string
  readonly weight: number
  readonly frameworks: readonly string[]
  /** What the tasks of this role take. */
  readonly allocated: Amounts
  /** `consumed` has all jobs of the folder, whichever door they have come by. */
  readonly quota?:
    | { readonly [part in 'guarantee' | 'limit' | 'consumed']: Partial<Amounts> }
    | undefined
}

export function rolesAt(site: CallerView, picture: Picture): Role[] {
  const quotas = site.view.quotas().quotas.filter(({ folder }) => site.sees(`${folder}/`))
  const memberships = picture.frameworks
    .filter((each) => !isRemoved(each))
    .flatMap(({ framework_info: info }) =>
      rolesOf(info).map((name) => ({ name, id: info.id.value })),
    )
  const members = Map.groupBy(memberships, ({ name }) => name)
  const taken = Map.groupBy(takersOf(picture), ({ role }) => role)
  const ofRoles = new Set([...members.keys()].map(folderOfRole))
  const otherFolders = quotas.flatMap(({ folder }) => (ofRoles.has(folder) ? [] : folder))
  return [...members.keys(), ...otherFolders].sort().map((name) => {
    const own = members.has(name) ? folderOfRole(name) : name
    const found = quotas.find(({ folder }) => folder === own)
    return {
      ...{ name, weight: found?.weight ?? 1, allocated: sumOf(taken.get(name)) },
      frameworks: (members.get(name) ?? []).map(({ id }) => id),
      quota: found && {
        guarantee: named(found.share),
        limit: named(found.limit),
        consumed: named(found.used),
      },
    }
  })
}

function named({ cpu, memory, disk, gpu }: Quota['share'] = {}): Partial<Amounts> {
  const all = { cpus: cpu && cpu / 1000, mem: memory, disk, gpus: gpu }
  return Object.fromEntries(Object.entries(all).filter(([, amount]) => amount !== undefined))
}

export function weightsOf(roles: readonly Role[]) {
  return roles
    .filter(({ weight }) => weight !== 1)
    .map(({ name, weight }) => ({ role: name, weight }))
}

export function quotaStatusOf(roles: readonly Role[]) {
  const scalars = (amounts: Partial<Amounts>) =>
    Object.fromEntries(Object.entries(amounts).map(([name, value]) => [name, { value }]))
  const configs = roles.flatMap(({ name: role, quota }) =>
    quota ? { role, guarantees: scalars(quota.guarantee), limits: scalars(quota.limit) } : [],
  )
  return { configs }
}
