/**
 * Turns a task and the place where it runs into what a runtime starts. Each task learns about itself from environment
 * variables, and the same values replace the placeholders in its commands.
 */

import type { GivenValues } from '../../../protocol/contract/effect.ts'
import {
  fillInVariables,
  placeholderFor,
  variablesInArguments,
} from '../../../protocol/placement/job/arguments.ts'
import { placeholderIssues } from '../../../protocol/placement/job/submission.ts'
import { serviceUnavailable } from '../../../protocol/placement/tasks/task-answers.ts'
import type { Bundle } from '../../../protocol/records/bundle.ts'
import { type FileSpec, isSecret } from '../../../protocol/records/job/file.ts'
import { instanceOf } from '../../../protocol/records/job/job-id.ts'
import {
  expand,
  fillIn,
  fillInTask,
  isFillable,
  lacksValue,
  namedServices,
  type OwnValues,
  variableOf,
} from '../../../protocol/records/job/placeholder.ts'
import { portInside } from '../../../protocol/records/job/service.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { MeshAddresses } from '../../../protocol/records/mesh.ts'
import type { FindService } from '../templates/functions.ts'
import { render, type Sources } from '../templates/render.ts'
import { readEnvLines } from './env-lines.ts'
import { fillInAsFormat1 } from './format-1-arguments.ts'
import { RuntimeFailure, type TaskRef, type TaskStart, type TextFile } from './runtime.ts'

export interface PlacedTask extends Omit<TaskRef, 'task'> {
  readonly job: string
  readonly slot: number
  readonly task: TaskSpec
  /** It was stored in format 1, and keeps the rules of that for `$NAME`. */
  readonly isOfFormat1?: boolean
  /** In base64. */
  readonly payload?: string
  /** Values that belong to its version of the job. Those that it was given before count more. */
  readonly given?: GivenValues
  /** Host ports of the whole allocation by name. */
  readonly ports: { readonly [name: string]: number }
  /** The addresses of the allocation on the mesh. Undefined if it is not on the mesh. */
  readonly mesh?: MeshAddresses | undefined
  /** Name of the node. */
  readonly node: string
  /** The address of the node, as the task has to use it: see `hasHostNetwork`. */
  readonly host: string
  /** Where other nodes reach the ports. */
  readonly advertised?: string
  /** The slot's own, if it has one. */
  readonly address?: string | undefined
  /** Where the task finds each volume. */
  readonly volumePaths?: { readonly [name: string]: string }
  /** By port name: where the job's instances are reached. */
  readonly peers?: { readonly [name: string]: string }
  /** Where all instances of services are reached, for those of which the task asks that. */
  readonly endpoints?: { readonly [name: string]: string }
  /** Where the services are reached that the task names, if they have a healthy instance. */
  readonly services?: { readonly [name: string]: string }
  /** The labels of the node that the task names. */
  readonly labels?: OwnValues
  /** Finds a service of the task's folder, for its templates. */
  readonly findService?: FindService
  /** Throws if `peers`, `endpoints` or `services` may be incomplete. */
  readonly requireInstances?: () => void
  /** The values of the variables and secrets that the task names, such as `var.shop/limit`. */
  readonly documents?: OwnValues
  /** The same for its bundles. */
  readonly bundles?: { readonly [name: string]: Bundle }
  /** The current `values` of its job. */
  readonly values?: { readonly [name: string]: string } | undefined
  /** The environment variables that come from its bundles. */
  readonly bundleVariables?: OwnValues
  /** Values that must not appear in the error of a start. */
  readonly hidden?: OwnValues
}

export function taskStart(placed: PlacedTask): TaskStart {
  const { allocation, job, slot, ports, task, payload } = placed
  if (!placed.isOfFormat1) {
    requireServices(placed)
    requireValues(task, ownValues(placed))
  }
  const spec = runnableTask(placed, limited)
  const env = taskEnvironment(placed)
  const file = payload !== undefined && { payload: Buffer.from(payload, 'base64') }
  const texts = textsOf(placed).filter((text) => !text.isSecret)
  const mesh = placed.mesh && { mesh: placed.mesh }
  return { allocation, task: task.name, job, slot, spec, ports, env, texts, ...file, ...mesh }
}

/** Delays the start while named services exist but have no address, since their outage is no failure of this task. */
function requireServices({ task, endpoints = {}, services = {}, findService }: PlacedTask): void {
  const unhealthy = namedServices(task, 'service').filter((name) => !Object.hasOwn(services, name))
  const empty = namedServices(task, 'endpoints').filter((name) => !Object.hasOwn(endpoints, name))
  const [name] = [...unhealthy, ...empty]
  if (name === undefined || findService === undefined) return
  const isDown = (each: string): boolean => {
    const service = findService(each)
    return service !== undefined && service.place === undefined
  }
  if (!unhealthy.every(isDown) || !empty.every(findService)) return
  const instance = unhealthy.length > 0 ? 'a healthy instance' : 'an instance'
  throw new RuntimeFailure(
    serviceUnavailable,
    `waiting for ${instance} of the service ${name}`,
    true,
  )
}

/** Throws if a placeholder or one of Starling's variables has no value: the command would fail in an obscure way. */
function requireValues(task: TaskSpec, values: OwnValues): void {
  const names = Object.keys(values).filter((name) => isFillable(values[name]))
  const [issue] = placeholderIssues(task, names)
  if (issue) throw new RuntimeFailure('text-refused', `${issue.path}: ${issue.message}`, true)
  const others = Object.keys(values).filter((name) => !names.includes(name))
  const use = variablesInArguments(task).find((each) => placeholderFor(each, task, others))
  if (use === undefined) return
  const message = `${use.path}: ${use.found} is not filled in, because its value is not one plain word`
  throw new RuntimeFailure('text-refused', message, true)
}

/**
 * Such a task gets the address to bind as its `host`. A container with a network of its own can bind no address of the
 * machine, so it gets the advertised one.
 */
export function hasHostNetwork({ docker }: TaskSpec): boolean {
  return docker === undefined || docker.network === 'host'
}

type Fill = (text: string) => string

/** Returns the task with all values filled into its commands. */
export function runnableTask(placed: PlacedTask, limit = (fill: Fill): Fill => fill): TaskSpec {
  if (placed.isOfFormat1) return fillInAsFormat1(placed.task, taskEnvironment(placed))
  const values = ownValues(placed)
  return fillInTask(
    fillInVariables(placed.task, values),
    limit((text) => fillIn(text, values)),
  )
}

export type FilledFile = TextFile &
  FileSpec & {
    readonly isSecret: boolean
    /** False if a placeholder had no value, and is still in the text. */
    readonly isComplete: boolean
  }

/** The files of the task that come from texts in its job, as they have to be now. */
export function textsOf(placed: PlacedTask): FilledFile[] {
  const fillText = textFiller(placed)
  const values = ownValues(placed)
  const findService = placed.findService ?? (() => undefined)
  return (placed.task.files ?? []).map((file) => {
    let isComplete = true
    // A template fills in only the branches that it takes.
    const fill = (text: string): string => {
      if (!placed.isOfFormat1 && lacksValue(text, values)) isComplete = false
      return fillText(text)
    }
    const text = file.template ? rendered(file, { fill, findService }) : fill(file.text)
    return { ...file, text, isSecret: isSecret(file), isComplete }
  })
}

function rendered({ path, text }: FileSpec, sources: Sources): string {
  const result = render(text, sources)
  if (typeof result === 'string') return result
  const message = `the template of ${path} fails in ${result.problem}`
  throw new RuntimeFailure('text-refused', message, true)
}

/** The environment variables that the task gets from its files. */
export function variablesInFiles(placed: PlacedTask): Variables {
  if (!placed.task.files?.some(({ env }) => env)) return {}
  return Object.fromEntries(textsOf(placed).flatMap((file) => (file.env ? readEnvLines(file) : [])))
}

/** Returns a function that fills in the text of a file. */
export function textFiller(placed: PlacedTask): (text: string) => string {
  if (placed.isOfFormat1) return (text) => text
  const values = ownValues(placed)
  return limited((text) => fillIn(text, values, placed.documents))
}

/**
 * What placeholders may add to the files of a task, and as much to its variables or commands. A small job can name a
 * long value a thousand times. 100 tasks that start at once take 100 MiB at most.
 */
const addedMax = 2 ** 20

/** Returns a function like `fill` that throws once its results together have grown by too much. */
function limited<T extends string | undefined>(fill: (text: string) => T): (text: string) => T {
  let added = 0
  return (text) => {
    const filled = fill(text)
    added += (filled ?? text).length - text.length
    if (added <= addedMax) return filled
    throw new RuntimeFailure(
      'text-refused',
      "placeholders add more than 1 MiB to the task's strings",
      true,
    )
  }
}

function ownValues(placed: PlacedTask): OwnValues {
  const { job, slot, allocation, task, node, host, address, ports } = placed
  const { volumePaths = {}, peers = {}, endpoints = {}, services = {} } = placed
  const ip = placed.mesh?.address ?? placed.advertised
  const values: { [name: string]: string } = {
    ...{ job, slot: String(slot), allocation, task: task.name, node, host },
    instance: instanceOf(allocation),
    ...(placed.advertised !== undefined && { advertised: placed.advertised }),
    ...(address !== undefined && { address }),
    ...(ip !== undefined && { ip }),
  }
  for (const [name, port] of Object.entries(ports)) values[`port.${name}`] = String(port)
  for (const port of task.docker ? task.ports : [])
    values[`containerPort.${port.name}`] = String(portInside(task, port) ?? ports[port.name] ?? '')
  for (const [name, path] of Object.entries(volumePaths)) values[`volume.${name}`] = path
  for (const [name, addresses] of Object.entries(peers)) values[`peers.${name}`] = addresses
  for (const [name, addresses] of Object.entries(endpoints)) values[`endpoints.${name}`] = addresses
  for (const [name, place] of Object.entries(services)) values[`service.${name}`] = place
  for (const [name, value] of Object.entries(placed.labels ?? {})) values[`label.${name}`] = value
  return values
}

/**
 * A container listens on CONTAINER_PORT_<NAME>, and others reach it at PORT_<NAME>. Variables of the user win over
 * those of the agent.
 */
export function taskEnvironment(placed: PlacedTask): { [name: string]: string } {
  const fill = textFiller(placed)
  // Each task has variables for all services near it (services/service-variables.ts).
  const own = Object.entries(ownValues({ ...placed, services: {} })).map(([name, value]) => [
    variableOf(name),
    value,
  ])
  const given = Object.entries(placed.task.env).flatMap(([name, value]) =>
    typeof value === 'string' ? [[name, fill(value)]] : [],
  )
  const isWanted = ([name]: string[]) =>
    name!.startsWith('STARLING_') || !placed.task.withoutEnv?.includes('own')
  return Object.fromEntries([...own.filter(isWanted), ...given])
}

type Variables = TaskStart['env']

/** The variables that a task gets besides those of `taskEnvironment`. */
export interface MoreVariables {
  readonly services: Variables
  readonly access: Variables
  /** Where the API of Kubernetes is. */
  readonly cluster?: Variables
  readonly bundles: Variables
  readonly secrets: Variables
  readonly files?: Variables
}

/** Returns the start with all of its variables, and with `$(NAME)` replaced if the task asks for that. */
export function withVariables(start: TaskStart, more: MoreVariables): TaskStart {
  const { env: written, docker, withoutEnv = [] } = start.spec
  const isWritten = ([name]: [string, string]) => Object.hasOwn(written, name)
  const texts = Object.entries(start.env).filter(isWritten)
  const others = {
    ...(!withoutEnv.includes('services') && more.services),
    ...(!withoutEnv.includes('token') && more.access),
    ...more.cluster,
    ...Object.fromEntries(Object.entries(start.env).filter((each) => !isWritten(each))),
    ...{ ...more.bundles, ...more.secrets },
  }
  const by = (known: Variables) => {
    const lookUp = limited((name) => (Object.hasOwn(known, name) ? known[name] : undefined))
    return (text: string) => (docker?.expand ? expand(text, lookUp) : text)
  }
  const byOthers = by(others)
  const env = {
    ...others,
    ...Object.fromEntries(texts.map(([name, text]) => [name, byOthers(text)])),
    ...more.files,
  }
  const fromFiles = Object.keys(more.files ?? {})
  if (docker === undefined)
    return { ...start, env, ...(fromFiles.length > 0 && { fromBundles: fromFiles }) }
  const entrypoint = docker.entrypoint && { entrypoint: docker.entrypoint.map(by(env)) }
  const spec = {
    ...start.spec,
    docker: { ...docker, args: docker.args.map(by(env)), ...entrypoint },
  }
  return { ...start, env, spec, fromBundles: [...Object.keys(more.bundles), ...fromFiles] }
}
