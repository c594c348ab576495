/** A role is a folder. Its quota is the folder's limit, and its guarantee is the folder's share. */
import type { Quota } from '../../../../protocol/records/quota.ts'
import type { Site } from '../../dcos/store/site.ts'
import { type Amounts, amountsOf, isRemoved, type Picture, takenBy } from './picture.ts'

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

export function rolesAt(site: Site, { frameworks, tasks }: Picture): Role[] {
  const quotas = site.view.quotas().quotas.filter(({ folder }) => site.sees(`${folder}/`))
  const memberships = frameworks
    .filter((each) => !isRemoved(each))
    .flatMap(({ framework_info: { id, role = '*', roles = [role] } }) =>
      roles.map((name) => ({ name, id: id.value })),
    )
  const members = Map.groupBy(memberships, ({ name }) => name)
  const tasksOf = Map.groupBy(tasks, ({ role }) => role)
  const names = new Set([...members.keys(), ...quotas.map(({ folder }) => folder)])
  return [...names].sort().map((name) => {
    const found = quotas.find(({ folder }) => folder === name)
    return {
      ...{
        name,
        weight: found?.weight ?? 1,
        frameworks: (members.get(name) ?? []).map(({ id }) => id),
      },
      allocated: amountsOf(takenBy(tasksOf.get(name) ?? [])),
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
