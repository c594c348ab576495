/**
 * Placeholders such as `{starling.port.http}`. In an argument of a command, or in a value of `env`, a placeholder
 * stands for something that only the node of the task knows, or for a parameter of a run. None of these values has a
 * character that means anything to a shell. There are no placeholders for what the user has put into `env`. It may be
 * secret, and everybody on a machine can read the commands that run there.
 *
 * Decision: a form of our own. `$NAME`, `${NAME}` and `$(NAME)` belong to shells, make and perl, `%{NAME}` to
 * curl, `{{NAME}}` to Go, Helm and Jinja, `{NAME}` to Python, `#{NAME}` to Ruby, and `@NAME@` to autoconf. No program
 * gives a meaning to braces around `starling.`, so a wrong name can always be refused. In a plain argument, the name of
 * the environment variable works, too (placement/job/arguments.ts).
 *
 * Nothing is filled into the text of a program, such as the script of `sh -c`. A program can read its environment.
 *
 * Variables and secrets are named in the same form, as `{starling.var.shop/limit}` and `{starling.secret.shop/key}`.
 * Their values may be any text, so they are filled in only where that does no harm: in `files`, and variables in `env`.
 *
 * A text that has to contain such a form gets a backslash before it: `\\{starling.host}` becomes `{starling.host}`.
 */
import { type Schema, text } from '../../base/schema.ts'
import type { JobSpec } from './job.ts'
import { parameterVariable } from './parameters.ts'
import type { TaskSpec } from './task.ts'

/** Starling's own values for one task, such as `port.http` → `20001`. */
export type OwnValues = { readonly [name: string]: string }

/** Returns the names that the placeholders of a task may have. */
export function placeholderNames(
  task: TaskSpec,
  { tasks, volumes = [], slotAddresses }: Pick<JobSpec, 'tasks' | 'volumes' | 'slotAddresses'>,
): string[] {
  const ports = tasks.flatMap((each) => each.ports.map(({ name }) => name))
  const inside = task.docker ? task.ports.map(({ name }) => `containerPort.${name}`) : []
  const own = ['job', 'slot', 'allocation', 'instance', 'task', 'node', 'host', 'advertised']
  own.push('ip')
  if (slotAddresses) own.push('address')
  const paths = volumes.map(({ name }) => `volume.${name}`)
  const reached = ports.flatMap((name) => [`port.${name}`, `peers.${name}`])
  const services = (['service', 'endpoints'] as const).flatMap((kind) =>
    namedServices(task, kind).map((name) => `${kind}.${name}`),
  )
  const labels = namedLabels(task).map((name) => `label.${name}`)
  return [...own, ...reached, ...inside, ...paths, ...services, ...labels]
}

/** Returns the node labels that a part of a job names, as in `{starling.label.zone}`. */
export function namedLabels(part: object): string[] {
  const found = JSON.stringify(part).matchAll(/\{starling\.label\.([\w./-]+)\}/g)
  return [...found].map(([, name]) => name!)
}

/**
 * Returns the services that the task names, as in `{starling.service.db}` or `{starling.endpoints.db}`. They are those
 * of its own folder.
 */
export function namedServices(task: TaskSpec, kind: 'service' | 'endpoints'): string[] {
  const unescaped = /(?<!\\)\{starling\.(service|endpoints)\.([a-z0-9-]+)\}/g
  const found = JSON.stringify(task).matchAll(unescaped)
  return [...found].flatMap(([, its, name]) => (its === kind ? [name!] : []))
}

/** Returns the environment variable with the same value: `port.http-admin` is `PORT_HTTP_ADMIN`. */
export function variableOf(name: string): string {
  const [, parameter] = /^parameter\.(.+)$/.exec(name) ?? []
  if (parameter !== undefined) return parameterVariable(parameter)
  // The port is in a variable of its own.
  const [, service] = /^service\.(.+)$/.exec(name) ?? []
  if (service !== undefined) return `${service.toUpperCase().replaceAll('-', '_')}_SERVICE_HOST`
  if (name.startsWith('label.')) return `STARLING_${name.toUpperCase().replace(/\W/g, '_')}`
  const [, kind = '', thing] =
    /^(port|peers|endpoints|containerPort|volume)\.(.+)$/.exec(name) ?? []
  if (thing === undefined) return name === 'host' ? 'HOST' : `STARLING_${name.toUpperCase()}`
  const prefix = kind === 'containerPort' ? 'CONTAINER_PORT' : kind.toUpperCase()
  return `${prefix}_${thing.toUpperCase().replace(/[^A-Z0-9]/g, '_')}`
}

const harmless = /^[A-Za-z0-9:/][A-Za-z0-9._:/@,-]*$/

/**
 * Only such values are filled in. They have no blank, no quote and no sign of a shell, and do not look like an option.
 */
export function isHarmless(value: string | undefined): boolean {
  return value !== undefined && harmless.test(value)
}

/** Starling's own values may also have IPv6 addresses in brackets, as in `[fd00::7]:20001`. */
export function isFillable(value: string | undefined): boolean {
  return isHarmless(value?.replace(/\[([0-9a-f:.]{2,45})\](?=:\d)/gi, '$1'))
}

const form = /\\?\{starling\.([^{}]*)\}/g

/**
 * A placeholder without a harmless value stays as it is. A job with one was refused before. `documents` has the values
 * of variables and secrets, by names such as `var.shop/limit`.
 */
export function fillIn(text: string, values: OwnValues, documents: OwnValues = {}): string {
  return text.replace(form, (found, name: string) => {
    if (found.startsWith('\\')) return found.slice(1)
    if (Object.hasOwn(documents, name)) return documents[name]!
    return Object.hasOwn(values, name) && isFillable(values[name]) ? values[name]! : found
  })
}

/** These placeholders can lose their value while a task runs. */
const volatile = /(?<!\\)\{starling\.((?:service|endpoints|peers|label)\.[\w./-]+)\}/g

/** Whether the text has a placeholder that has lost its value. */
export function lacksValue(text: string, values: OwnValues): boolean {
  return [...text.matchAll(volatile)].some(([, name]) => !isFillable(values[name!]))
}

/** Returns a text of which `fillIn` makes this one. */
export function withoutPlaceholders(text: string): string {
  return text.replace(/\{starling\.[^{}]*\}/g, '\\$&')
}

/**
 * Replaces `$(NAME)` by what `lookUp` returns, and `$$` by `dollar`. An unknown name stays as it is written. These are
 * the rules of Kubernetes (third_party/forked/golang/expansion).
 */
export function expand(
  text: string,
  lookUp: (name: string) => string | undefined,
  dollar = '$',
): string {
  return text.replace(/\$\$|\$\(([^)]*)\)/g, (found, name: string | undefined) =>
    name === undefined ? dollar : (lookUp(name) ?? found),
  )
}

export interface NamedDocument {
  readonly kind: 'var' | 'secret'
  readonly name: string
}

/** Returns the variables and secrets that a text names. */
export function documentsIn(text: string): NamedDocument[] {
  return [...text.matchAll(form)].flatMap(([found, inside = '']) => {
    const [, kind, name = ''] = /^(var|secret)\.(.+)$/.exec(inside) ?? []
    const isNamed = kind !== undefined && !found.startsWith('\\')
    return isNamed ? [{ kind: kind as NamedDocument['kind'], name }] : []
  })
}

/** Fills in some values. All else stays as it is, backslashes too, because the rest is filled in later. */
export function fillInSome(text: string, values: OwnValues): string {
  return text.replace(form, (found, name: string) =>
    Object.hasOwn(values, name) && !found.startsWith('\\') && isHarmless(values[name])
      ? values[name]!
      : found,
  )
}

/** Returns the task with its commands and files as `fillText` makes them. Its `env` is filled in elsewhere. */
export function fillInTask(task: TaskSpec, fillText: (text: string) => string): TaskSpec {
  const fill = (line: readonly string[]) => line.map(fillText)
  const { process: program, docker, checks, files } = task
  return {
    ...task,
    ...(program && { process: { ...program, command: fill(program.command) } }),
    ...(docker && {
      docker: {
        ...docker,
        args: fill(docker.args),
        ...(docker.hostname && { hostname: fillText(docker.hostname) }),
        ...(docker.entrypoint && { entrypoint: fill(docker.entrypoint) }),
        ...(docker.loopback?.upstreams && {
          loopback: {
            ...docker.loopback,
            upstreams: docker.loopback.upstreams.map((it) => ({ ...it, to: fillText(it.to) })),
          },
        }),
      },
    }),
    ports: fillInPorts(task.ports, fillText),
    ...(files && { files: files.map((file) => ({ ...file, text: fillText(file.text) })) }),
    checks: checks.map((check) => ({
      ...check,
      ...(check.command && { command: fill(check.command) }),
    })),
  }
}

export function fillInPorts(
  ports: TaskSpec['ports'],
  fillText: (text: string) => string,
): TaskSpec['ports'] {
  return ports.map((port) => (port.bind ? { ...port, bind: fillText(port.bind) } : port))
}

/**
 * A text that may have placeholders. In YAML, a placeholder without quotes is read as a map, and the refusal says so.
 */
export function fillableText(max: number): Schema<string> {
  const plain = text({ max })
  return {
    ...plain,
    read(value, path, issues) {
      const [key, ...others] = typeof value === 'object' && value !== null ? Object.keys(value) : []
      if (others.length > 0 || !key?.startsWith('starling.')) return plain.read(value, path, issues)
      issues.push({ path, message: `must be in quotes: "{${key}}"` })
      return ''
    },
  }
}

/** An argument of a command, or a value of `env`. */
export const argument = fillableText(16_384)
