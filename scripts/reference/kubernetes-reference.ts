/** The page that says what becomes of each field of a Kubernetes workload. */

import { type Finding, probeFields } from './kubernetes-fields/probe.ts'
import { code, page, table } from './markdown.ts'

const introduction = [
  'Each field of the schema is set in a sample workload, which is then translated. ' +
    'An *honoured* field changes the job, ' +
    'with the [differences](../compatibility/kubernetes.md#workloads) that the guide lists. ' +
    'An *accepted* field does not. ' +
    'A *warned* field gets a `Warning` header, and a *refused* one gets 422, unless its value is the default. ' +
    'The last three outcomes also cover the fields below a field.',
  'The pod is that of a Deployment. A bare Pod also honours `subdomain` if it always restarts, and ' +
    '`activeDeadlineSeconds` otherwise. An init container honours `restartPolicy: Always`.',
]

/** Throws if a field is ignored silently. */
export function kubernetesFieldsReference(): string {
  const findings = probeFields()
  const silent = findings.filter(({ outcome }) => outcome === 'silent')
  if (silent.length > 0)
    throw new Error(
      `fields without an effect, a warning or a valid sample: ${JSON.stringify(silent)}`,
    )
  const byType = Map.groupBy(findings, ({ field }) => field.split('.')[0]!)
  const rows = [...byType.keys()].sort().flatMap((type) => rowsOf(type, byType.get(type)!))
  const matrix = table(['Type', 'Fields', 'Outcome', 'Message or reason'], rows)
  return page('Kubernetes workload fields', 'the translation of workloads', [
    ...introduction,
    matrix,
  ])
}

function rowsOf(type: string, findings: readonly Finding[]): string[][] {
  const alike = Map.groupBy(findings, ({ outcome, note }) => `${outcome} ${note}`)
  return [...alike.values()].map((group) => {
    const { outcome, note = '' } = group[0]!
    return [type, group.map(labelOf).join(', '), outcome, note]
  })
}

function labelOf({ field, value }: Finding): string {
  const name = field.split('.')[1]!
  return code(value === undefined ? name : `${name}: ${JSON.stringify(value)}`)
}
