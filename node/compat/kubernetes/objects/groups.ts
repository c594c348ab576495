/** Tells custom kinds from built-in ones. A custom kind may have the name of a built-in one, such as Service. */
import { groupOf } from './refusals.ts'

const reserved = new Set(
  `admissionregistration apiextensions apiregistration authentication authorization certificates coordination
    discovery events flowcontrol.apiserver metrics networking node rbac.authorization resource scheduling storage`
    .split(/\s+/)
    .map((name) => `${name}.k8s.io`),
)

/** Whether a CustomResourceDefinition or an APIService may define kinds in this group. */
export function isCustomGroup(group: string): boolean {
  return group.includes('.') && !reserved.has(group)
}

export function isCustom({ apiVersion }: { readonly apiVersion: string }): boolean {
  return isCustomGroup(groupOf(apiVersion))
}

/** Returns an empty string for a custom kind. Code that treats a built-in kind specially compares this. */
export function builtInKind(of: { readonly apiVersion: string; readonly kind: string }): string {
  return isCustom(of) ? '' : of.kind
}

/** Sorts versions by the priority that Kubernetes gives them: `v2`, `v1`, `v1beta2`, `v1alpha1`, and then others. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [rankOf(a), rankOf(b)]
  const difference = left.map((part, i) => right[i]! - part).find(Boolean)
  return difference ?? Number(a > b) - Number(a < b)
}

function rankOf(version: string): number[] {
  const [, major, stage, minor = 0] = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(version) ?? []
  if (major === undefined) return [0, 0, 0]
  return [stage === undefined ? 3 : stage === 'beta' ? 2 : 1, Number(major), Number(minor)]
}
