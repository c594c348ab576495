/** Finds which optional features a cluster uses. It only looks at keys, so it loads none of them. */
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { frameworkName } from '../../../protocol/frameworks/records.ts'
import { kinds } from '../../../protocol/records/kinds.ts'

const prefixes = {
  volumes: kinds.volume.prefix,
  mesh: kinds.mesh.prefix,
  frameworks: `${kinds.document.prefix}${frameworkName('')}`,
  'custom-resources': `${kinds.document.prefix}k8s:customresourcedefinitions`,
}

export function featuresInUse(view: ClusterView): string[] {
  return Object.entries(prefixes).flatMap(([name, prefix]) =>
    view.keys(prefix).length > 0 ? name : [],
  )
}
