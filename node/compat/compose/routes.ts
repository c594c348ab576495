/** The ingress routes that the labels of a service ask for. */
import { check } from '../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { missingPortLabels } from '../../../protocol/routing/traefik-labels.ts'
import { lostRoutesOf } from '../../../protocol/routing/wishes.ts'
import type { Field } from '../shared/field.ts'
import type { Port } from './ports.ts'

/**
 * A Traefik router without a port uses the only one. Returns that port if inferred ones would hide it.
 * The ports of the image count only if the file declares none.
 */
export function hiddenRoutePort(
  declared: readonly Port[],
  exposed: readonly Port[],
  all: readonly Port[],
): number | undefined {
  const stated = [declared, exposed].map(tcpNumbers).find(({ length }) => length > 0)
  return stated?.length === 1 && tcpNumbers(all).length > 1 ? stated[0] : undefined
}

function tcpNumbers(ports: readonly Port[]): number[] {
  return [...new Set(ports.flatMap((it) => (it.protocol === 'tcp' ? it.container : [])))]
}

/** Returns the labels that give the port to all routers that have none. */
export function portLabels(labels: Record<string, string>, port: number): [string, string][] {
  return missingPortLabels(labels).map((name) => [name, String(port)])
}

export function warnOfLostRoutes(job: unknown, field: Field): void {
  const checked = check(submittedJobSchema, job)
  if (checked.ok) for (const text of lostRoutesOf(checked.value)) field.remark(text)
}
