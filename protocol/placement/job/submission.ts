/**
 * What is checked only when a job is submitted: its id may be used for a new job, its placeholders can be filled in,
 * and its runtime can do what it asks for. Records are checked by the schema alone, so a job that already runs goes on.
 */
import { limits } from '../../base/limits.ts'
import { nearest } from '../../base/nearest.ts'
import { check, type Issue, join, refine } from '../../base/schema.ts'
import { type ArtifactSpec, isArchiveName } from '../../records/job/artifact.ts'
import { checkAutoscale } from '../../records/job/autoscale.ts'
import { plainPathOf } from '../../records/job/file.ts'
import { hasOnlyRuns, type JobSpec, jobSchema } from '../../records/job/job.ts'
import { jobIdSchema, newIdProblem } from '../../records/job/job-id.ts'
import { documentsIn, placeholderNames, variableOf } from '../../records/job/placeholder.ts'
import { isBeside } from '../../records/job/role.ts'
import { isUdp, listenPortOf } from '../../records/job/service.ts'
import { tagPlaceholderNames } from '../../records/job/tags.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import { parseTemplate } from '../../records/template/parse.ts'
import {
  canBeFilledIn,
  isProgram,
  linesOf,
  placeholderFor,
  type Text,
  textsOf,
  variablesInArguments,
} from './arguments.ts'
import { runSuffixLength } from './dispatch.ts'

export const submittedJobSchema = refine(jobSchema, (job, path, complain) => {
  const idProblem = newIdProblem(job.id)
  if (idProblem !== undefined) complain(join(path, 'id'), idProblem)
  if (job.run !== undefined) complain(join(path, 'run'), 'is written by `starling dispatch` only')
  if (hasOnlyRuns(job)) checkId(job.id, path, complain)
  if (job.parameters !== undefined) checkPayload(job, path, complain)
  checkServices(job, path, complain)
  checkTags(job, path, complain)
  checkGroupPorts(job, path, complain)
  checkAutoscale(job, join(path, 'autoscale'), complain)
  const parameters = (job.parameters?.required ?? []).map((name) => `parameter.${name}`)
  job.tasks.forEach((task, i) => {
    for (const issue of placeholderIssues(task, [...placeholderNames(task, job), ...parameters]))
      complain(join(path, `tasks[${i}].${issue.path}`), issue.message)
    if (task.docker !== undefined && task.stopSignalTo === 'all')
      complain(join(path, `tasks[${i}].stopSignalTo`), onlyToMain)
    checkPlaces(task, join(path, `tasks[${i}]`), complain)
    checkNamedParts(task, job, join(path, `tasks[${i}]`), complain)
    checkTemplates(task, join(path, `tasks[${i}]`), complain)
    checkTmpfs(task, join(path, `tasks[${i}]`), complain)
    checkLoopback(task, join(path, `tasks[${i}].docker.loopback`), complain)
    const hindrance = task.artifacts && hindranceOfArtifacts(task)
    if (hindrance !== undefined) complain(join(path, `tasks[${i}].artifacts`), hindrance)
  })
})

function hindranceOfArtifacts(task: TaskSpec): string | undefined {
  const { docker, process: program, artifacts = [] } = task
  if (docker?.readOnly && artifacts.some(({ mount }) => !mount))
    return 'cannot be put into a container with readOnly: write mount: {}'
  if (program?.user === undefined || !program.directory?.startsWith('/')) return undefined
  return 'cannot be accessed by another user from another directory: leave out process.directory'
}

/** Of two files with one name the task would get only one. What is in archives may lie side by side. */
function checkPlaces(
  { files = [], artifacts = [] }: TaskSpec,
  path: string,
  complain: Complain,
): void {
  const places = new Map<string, string>()
  const claim = (place: string, field: string, key: string) => {
    const other = places.get(place)
    if (other === undefined) places.set(place, field)
    else complain(join(path, `${field}.${key}`), `is already the path of ${other}: ${place}`)
  }
  artifacts.forEach((artifact, i) => {
    const { source = '', unpack = /^(pypi|npm):/.test(source) || isArchiveName(source) } = artifact
    const place = unpack ? undefined : placeOfFile(artifact)
    if (place !== undefined) claim(plainPathOf(place), `artifacts[${i}]`, 'destination')
  })
  files.forEach((file, i) => {
    claim(plainPathOf(file.path), `files[${i}]`, 'path')
  })
}

/** Undefined for a file from a registry without a name in the job, since that has its version in its name. */
function placeOfFile({ source = '', destination = '' }: ArtifactSpec): string | undefined {
  if (!/(^|\/)\.?$/.test(destination)) return destination
  const [, name] = /^https?:[^?#]*\/([^/?#]+)/.exec(source) ?? []
  return name && `${destination}/${name}`
}

const onlyToMain =
  'must be main in a container, since Docker signals only its main process; let that one pass the signal on'

type Complain = (path: string, message: string) => void

/** Clients of one port would now and then reach the other. */
function checkServices(job: JobSpec, path: string, complain: Complain): void {
  const { services, tasks, slotAddresses } = job
  const places = services.map((each) => {
    const listen = listenPortOf(tasks, each)
    return `${each.name} ${listen ?? each.port} ${listen && isUdp(tasks, each)}`
  })
  services.forEach(({ name, port, slotNames, nodePort, routes }, i) => {
    if (
      nodePort !== undefined &&
      (isUdp(tasks, services[i]!) || !listenPortOf(tasks, services[i]!))
    )
      complain(join(path, `services[${i}].nodePort`), 'is only for a TCP port that has `listen`')
    if (isUdp(tasks, services[i]!) && routes?.some((route) => route.port === undefined))
      complain(
        join(path, `services[${i}].routes`),
        'must each have a port, since the service is for UDP',
      )
    if (slotNames !== undefined && !slotAddresses)
      complain(join(path, `services[${i}].slotNames`), 'needs slotAddresses: true in the job')
    const other = services[places.indexOf(places[i]!)]!
    if (other.port !== port)
      complain(
        join(path, `services[${i}].listen`),
        `must differ from that of the port ${other.port}, which ${name} has as well`,
      )
  })
}

function checkTags(job: JobSpec, path: string, complain: Complain): void {
  job.services.forEach(({ tags }, i) => {
    tags.forEach((tag, k) => {
      if (!tag.includes('{starling.')) return
      const problem =
        documentsIn(tag).length > 0
          ? 'cannot have a variable or a secret'
          : wrongName(tag, tagPlaceholderNames(job, tags))
      if (problem !== undefined) complain(join(path, `services[${i}].tags[${k}]`), problem)
    })
  })
}

/** In one network only one program can listen on a port. */
function checkGroupPorts({ tasks }: JobSpec, path: string, complain: Complain): void {
  const listeners = new Map<string, string>()
  tasks.forEach((task, i) => {
    if (task.docker?.network !== 'group' || !isBeside(task)) return
    task.ports.forEach(({ container, protocol = 'tcp' }, k) => {
      if (container === undefined) return
      const other = listeners.get(`${container}/${protocol}`) ?? task.name
      listeners.set(`${container}/${protocol}`, other)
      if (other !== task.name)
        complain(
          join(path, `tasks[${i}].ports[${k}].container`),
          `must be different: the task ${other} listens on ${container} in the same network`,
        )
    })
  })
}

function checkNamedParts(task: TaskSpec, job: JobSpec, path: string, complain: Complain): void {
  const isShared = ({ docker }: TaskSpec) => docker?.network === 'group' && docker.sharesProcesses
  if (task.docker?.sharesProcesses && !job.tasks.every(isShared))
    complain(join(path, 'docker.sharesProcesses'), 'needs itself and network: group in all tasks')
  if (task.docker?.hasAddress && !(job.slotAddresses && task.docker.network === 'group'))
    complain(join(path, 'docker.hasAddress'), 'needs network: group, and slotAddresses in the job')
  task.docker?.volumes?.forEach(({ name }, i) => {
    if (!job.volumes?.some((volume) => volume.name === name))
      complain(join(path, `docker.volumes[${i}].name`), 'names no volume of the job')
  })
  const near = job.tasks.filter((each) => each === task || each.docker?.network === 'group')
  const ports = near.flatMap(({ ports }) => ports.filter(({ protocol }) => protocol !== 'udp'))
  task.checks.forEach(({ port }, i) => {
    if (port !== undefined && !ports.some(({ name }) => name === port))
      complain(join(path, `checks[${i}].port`), 'names no TCP port of this task or its group')
  })
}

function checkLoopback({ docker }: TaskSpec, path: string, complain: Complain): void {
  if (docker?.loopback === undefined) return
  if (docker.network !== 'group') complain(path, 'needs network: group')
  const { upstreams = [], ports = [] } = docker.loopback
  upstreams.forEach(({ port, to }, i) => {
    if (!/^\{starling\.service\.[a-z0-9-]+\}$/.test(to))
      complain(join(path, `upstreams[${i}].to`), 'must be a service, such as {starling.service.db}')
    if (ports.includes(port) || upstreams.findIndex((each) => each.port === port) < i)
      complain(join(path, `upstreams[${i}].port`), `must be different: ${port} is already used`)
  })
}

function checkTemplates({ files = [] }: TaskSpec, path: string, complain: Complain): void {
  files.forEach(({ text, template, onChange }, i) => {
    const parsed = template ? parseTemplate(text) : undefined
    if (parsed === undefined) return
    if ('problem' in parsed) complain(join(path, `files[${i}].text`), parsed.problem)
    // New instances have new ports, for which the others would be started anew, without an end.
    else if (onChange === 'restart' && parsed.functions.has('service'))
      complain(
        join(path, `files[${i}].onChange`),
        'must be signal or nothing, since the file lists instances; virtualService has an address that stays',
      )
  })
}

/** Files are written before the container starts, and a tmpfs is mounted over them when it does. */
function checkTmpfs({ docker, files = [] }: TaskSpec, path: string, complain: Complain): void {
  for (const { target } of docker?.tmpfs ?? []) {
    const hidden = files.findIndex((file) =>
      file.path.startsWith(target.replace(/(?<!\/)\/*$/, '/')),
    )
    if (hidden >= 0)
      complain(
        join(path, `files[${hidden}].path`),
        `must be outside of the tmpfs ${target}, which would hide it`,
      )
  }
}

function checkId(id: string, path: string, complain: Complain): void {
  const idMax = limits.jobIdLength - runSuffixLength
  if (id.length > idMax)
    complain(
      join(path, 'id'),
      `must have at most ${idMax} characters, since runs are named after it`,
    )
}

function checkPayload({ parameters, tasks }: JobSpec, path: string, complain: Complain): void {
  if (parameters?.payload === 'forbidden') return
  const hindrance = tasks.some(({ docker }) => docker?.readOnly)
    ? 'a container with readOnly'
    : tasks.some((task) => task.process?.user && task.process.directory)
      ? 'a process with both a user and a directory'
      : undefined
  if (hindrance !== undefined)
    complain(join(path, 'parameters.payload'), `must be forbidden: ${hindrance} cannot get one`)
}

/** `names` are the placeholders that have a value. */
export function placeholderIssues(task: TaskSpec, names: readonly string[]): Issue[] {
  const ofCommands = new Map(
    linesOf(task).flatMap((line) =>
      line.map(({ path }, i) => [path, argumentProblem(line, i, names)]),
    ),
  )
  for (const { path, message } of variableIssues(task, names))
    ofCommands.set(path, ofCommands.get(path) ?? message)
  const problemOf = ({ path, text }: Text): string | undefined => {
    if (text.includes('\0')) return 'must not contain a null byte'
    if (ofCommands.has(path)) return ofCommands.get(path)
    if (/^(docker\.(hostname|loopback\..*)|ports\[\d+\]\.bind)$/.test(path))
      return wrongName(text, names)
    const [part] = /^env\.|files\[\d+\]\.text$/.exec(path) ?? []
    if (part === undefined) return placeholderElsewhere(text)
    return wrongDocument(text, part === 'env.') ?? wrongName(text, names)
  }
  return textsOf(task, '').flatMap((text) => {
    const message = problemOf(text)
    return message === undefined ? [] : [{ path: text.path, message }]
  })
}

function argumentProblem(
  line: readonly Text[],
  i: number,
  names: readonly string[],
): string | undefined {
  const { text } = line[i]!
  const [document] = documentsIn(text)
  if (document !== undefined) {
    const found = `{starling.${document.kind}.${document.name}}`
    return `${found} is substituted only in env and files, since everybody can read commands`
  }
  if (isProgram(line, i)) return placeholderInProgram(text, names)
  return wrongName(text, names)
}

/** Also finds what is nearly a placeholder. Otherwise that would reach the program as it is, or leave a part behind. */
const placeholder = /(?<!\\)[{$%#]?\{\s*starling[.:_-]([^{}\s]*)\s*\}/gi

function placeholderInProgram(text: string, names: readonly string[]): string | undefined {
  const name = names.find((each) => text.includes(`{starling.${each}}`))
  if (name === undefined) return undefined
  return (
    `{starling.${name}} is not substituted in the text of a program; ` +
    `it has $${variableOf(name)} in its environment`
  )
}

function placeholderElsewhere(text: string): string | undefined {
  const found = text.match(placeholder)?.[0]
  return found && `${found} is substituted only in command arguments, env values and file contents`
}

/** Why the text cannot have a variable or a secret that it names, or undefined if it can. */
function wrongDocument(text: string, isInEnv: boolean): string | undefined {
  for (const { kind, name } of documentsIn(text)) {
    if (isInEnv && kind === 'secret')
      return `gets a secret with { secret: ${name} }, and not inside a string; a file can have it inside its text`
    const checked = check(jobIdSchema, name)
    if (!checked.ok)
      return `{starling.${kind}.${name}} has an invalid name: it ${checked.issues[0]!.message}`
  }
  return undefined
}

const documentName = /^(var|secret)\./

function wrongName(text: string, names: readonly string[]): string | undefined {
  for (const [found, name = ''] of text.matchAll(placeholder)) {
    if (found === `{starling.${name}}` && (names.includes(name) || documentName.test(name)))
      continue
    // A job that names it is accepted, and then it may be missing when the task starts.
    if (name.startsWith('service.'))
      return `${found} is not available: the service does not exist, or no instance is healthy`
    if (name.startsWith('endpoints.')) return `${found} is not available: there is no instance yet`
    if (/^label\.[\w./-]+$/.test(name))
      return `${found} is not available: the node needs this label, with one word as its value`
    const meant = nearest(name.replaceAll('_', '.'), names)
    return `there is no ${found}; did you mean {starling.${meant}}? There are ${names.join(', ')}`
  }
  return undefined
}

/** Finds Starling's own variables in plain arguments, except those that `isAllowed` accepts. */
export function variableIssues(
  task: TaskSpec,
  names: readonly string[],
  isAllowed: typeof canBeFilledIn = canBeFilledIn,
): Issue[] {
  return variablesInArguments(task).flatMap((use) => {
    const name = placeholderFor(use, task, names)
    if (name === undefined || isAllowed(use, name)) return []
    const message = `${use.found} needs a shell, and there is none here; write {starling.${name}}`
    return [{ path: use.path, message }]
  })
}
