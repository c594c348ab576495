/** Roles and bindings as objects. `rbac/` decides by them. */

import { type KubeObject, keyOf, namedBy } from '../objects/object.ts'
import { forbidden, invalid } from '../objects/refusals.ts'
import { rulesOfRole } from '../rbac/bindings.ts'
import { builtInBindings, builtInNamespacedRoles, builtInRoles } from '../rbac/built-in.ts'
import { refusalsOf, warningsOf } from '../rbac/remarks.ts'
import { rbacGroup } from '../rbac/rules.ts'
import type { State } from '../store/state.ts'
import { sortedStems } from '../store/stems.ts'
import { age } from './columns.ts'
import { type Column, type Held, type Resource, storedKind } from './resource.ts'

const role: Column = ['Role', ({ roleRef }) => `${roleRef?.kind}/${roleRef?.name}`]

function rbacKind(kind: string, builtIn: readonly KubeObject[] = []): Resource {
  const stored = storedKind(`${rbacGroup}/v1`, kind, `${kind.toLowerCase()}s`)
  const requireOwn = (object: KubeObject) => {
    const { name } = object.metadata
    if (builtIn.some((each) => keyOf(namedBy(each)) === keyOf(namedBy(object))))
      throw forbidden(
        stored,
        name,
        'it is built in and cannot be changed: create one with another name',
      )
  }
  return {
    ...{ ...stored, isGlobal: kind.startsWith('Cluster'), isStrict: true },
    columns: kind.endsWith('Binding') ? [role, age] : [age],
    stems: (state, scope) => [
      sortedStems(builtIn.map(namedBy), scope),
      ...stored.stems(state, scope),
    ],
    objectsAt: (state, stem) =>
      [
        ...builtIn.flatMap((object) =>
          keyOf(namedBy(object)) === keyOf(stem) ? { object, written: 1 } : [],
        ),
        ...stored.objectsAt(state, stem),
      ].map((held) => withAggregate(state, held)),
    write(state, object) {
      requireOwn(object)
      const refusals = refusalsOf(object)
      if (refusals.length > 0) throw invalid(stored, object.metadata.name, refusals)
      return { ...stored.write(state, object), warnings: warningsOf(state, object) }
    },
    remove(state, held) {
      requireOwn(held.object)
      return stored.remove(state, held)
    },
  }
}

function withAggregate(state: State, held: Held): Held {
  if (held.object.aggregationRule === undefined) return held
  return { ...held, object: { ...held.object, rules: rulesOfRole(state, held.object) } }
}

export const rolesAndBindings: readonly Resource[] = [
  rbacKind('Role', builtInNamespacedRoles),
  rbacKind('RoleBinding'),
  rbacKind('ClusterRole', builtInRoles),
  rbacKind('ClusterRoleBinding', builtInBindings),
]
