/** What only a node of Nomad knows, such as `${NOMAD_PORT_http}`, as placeholders of Starling. */
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import type { Field } from '../shared/field.ts'
import { toName } from '../shared/values.ts'

export interface TaskPlace {
  readonly isContainer: boolean
  /** The labels of the ports that the task itself has. */
  readonly ports: readonly string[]
  /** The values of `meta`, by name. */
  readonly meta: ReadonlyMap<string, string>
  /** The parameters that every run has. */
  readonly parameters: readonly string[]
}

const plain = new Map(
  Object.entries({
    ...{ NOMAD_ALLOC_INDEX: 'slot', NOMAD_ALLOC_ID: 'allocation', NOMAD_TASK_NAME: 'task' },
    ...{ NOMAD_JOB_NAME: 'job', NOMAD_JOB_ID: 'job', 'node.unique.name': 'node' },
    ...{ 'attr.unique.hostname': 'node', 'attr.unique.network.ip-address': 'host' },
  }),
)
const directories = new Map(
  Object.entries({ NOMAD_TASK_DIR: 'local', NOMAD_SECRETS_DIR: 'secrets' }),
)

/** Returns undefined if Starling has nothing for the name. */
export function runtimeValue(name: string, place: TaskPlace): string | undefined {
  if (plain.has(name)) return `{starling.${plain.get(name)}}`
  if (directories.has(name)) return `${place.isContainer ? '/' : ''}${directories.get(name)}`
  const [, kind, label = ''] = /^NOMAD_(META|(?:HOST_)?(?:PORT|IP|ADDR))_(.+)$/.exec(name) ?? []
  if (kind === undefined) return undefined
  if (kind === 'META')
    return place.parameters.includes(label)
      ? `{starling.parameter.${label}}`
      : place.meta.get(label)
  const isInside =
    kind === 'PORT' && place.isContainer && place.ports.some((it) => toName(it) === toName(label))
  const port = `{starling.${isInside ? 'containerPort' : 'port'}.${toName(label)}}`
  if (kind.endsWith('PORT')) return port
  return kind.endsWith('IP') ? '{starling.host}' : `{starling.host}:${port}`
}

export function filledIn(field: Field, place: TaskPlace): string {
  return withoutPlaceholders(field.text() ?? '').replace(
    /\$\{((?:NOMAD_|node\.|attr\.|meta\.)[\w.-]+)\}/g,
    (all, name) => {
      const value = runtimeValue(name, place)
      if (value === undefined)
        field.remark(`Starling has no equivalent of ${all}. Write its value.`, true)
      return value ?? all
    },
  )
}

/** A template carries over as far as it only asks for the environment. */
export function renderedTemplate(
  data: Field,
  place: TaskPlace,
  env: ReadonlyMap<string, string>,
): string {
  const text = withoutPlaceholders(data.text() ?? '').replace(
    /\{\{\s*env\s+"([^"]+)"\s*\}\}/g,
    (all, name) => runtimeValue(name, place) ?? env.get(name) ?? all,
  )
  if (text.includes('{{'))
    data.remark(
      'Starling does not evaluate templates. Instead of each {{ … }} write the name of a service, ' +
        '{starling.endpoints.SERVICE}, {starling.var.NAME} or {starling.secret.NAME}.',
      true,
    )
  return text
}
