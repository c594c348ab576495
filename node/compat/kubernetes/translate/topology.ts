/** What node affinity and pod affinity have in common. */

export const required = 'requiredDuringSchedulingIgnoredDuringExecution'
export const preferred = 'preferredDuringSchedulingIgnoredDuringExecution'

const attributes = new Map([
  ['kubernetes.io/hostname', 'node.name'],
  ['metadata.name', 'node.name'],
  ['topology.kubernetes.io/zone', 'label.zone'],
  ['failure-domain.beta.kubernetes.io/zone', 'label.zone'],
  ['topology.kubernetes.io/region', 'label.region'],
  ['node.kubernetes.io/instance-type', 'label.machine-type'],
])

export function attributeOf(key: string): string {
  return attributes.get(key) ?? `label.${key}`
}
