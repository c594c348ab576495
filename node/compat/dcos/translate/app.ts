/** An app as a job, which is a service with one task. */

import type { Notes } from '../../shared/conversion.ts'
import { durationOfSeconds, type Program, taskOf, unlessEmpty } from '../../shared/mesos/program.ts'
import type { App } from '../schema/app.ts'
import { persistentOf, volumesOf } from './app-volumes.ts'
import { constraintsOf, constraintsOfRoles } from './constraints.ts'
import { type Dialect, fetchingIn, isNative, type Surroundings } from './dialect.ts'
import { appOfNative, mainTaskOf, pictureOfApp } from './picture.ts'
import { checkOf, inShell, jobPortsOf, type Port, servicesOf } from './ports.ts'
import { jobLabelsOf, modeOf, never, policiesOf, warnOfRole } from './service.ts'

export const appDialect: Dialect<App> = {
  kind: 'app',
  translate,
  picture: pictureOfApp,
  ofNative: appOfNative,
  scaled: (app, instances) => ({ ...app, instances }),
  urisOf: ({ fetch }) => fetch.map(({ uri }) => uri),
}

const paths = { command: 'cmd', image: 'container.docker', env: 'env', fetch: 'fetch', own: '' }

function translate(app: App, around: Surroundings, notes: Notes): object {
  const { id, held } = around
  const image = app.container?.docker
  refuseForeign(app, notes)
  warnOfRole(app.role, id, notes)
  const mode = modeOf(app.networks, image !== undefined, notes)
  const { mounts, volumes } = volumesOf(app, held, notes)
  const program: Program = {
    ...{ name: held ? mainTaskOf(held).name : 'main', paths, image, mounts },
    isOfMesos: app.container?.type === 'MESOS',
    ...{ cmd: app.cmd, args: app.args, user: app.user, tty: app.tty, fetch: app.fetch },
    ...{ env: app.env, secrets: app.secrets, resources: app, limits: app.resourceLimits },
    network: image?.network === 'NONE' ? 'none' : mode === 'host' ? 'host' : 'bridge',
    ...{ linuxInfo: app.container?.linuxInfo, graceSeconds: app.taskKillGracePeriodSeconds },
  }
  const task = taskOf(program, fetchingIn(around), notes)
  const ports = portsOf(app)
  const { checks, further } = checksOf(app, ports, notes)
  // A native job does not expect what Marathon tells its tasks.
  const told = isNative(held) ? {} : variablesOf(app, ports)
  const env = { ...told, ...task.env }
  const constraints = [
    ...constraintsOf(app.constraints, 'constraints', around, notes),
    ...constraintsOfRoles(app.acceptedResourceRoles, 'acceptedResourceRoles', notes),
  ]
  const hasVolumes = persistentOf(app).length > 0
  return {
    ...{ id, type: 'service', labels: jobLabelsOf(app.labels, 'app', notes) },
    ...policiesOf(app, { hasVolumes, constraints }, (field) => field, notes),
    tasks: [{ ...task, env, checks, ports: jobPortsOf([...ports, ...further], notes) }],
    services: servicesOf(id, ports, notes),
    ...{ volumes: unlessEmpty(volumes), needs: unlessEmpty(around.needs) },
    singleton: app.labels.MARATHON_SINGLE_INSTANCE_APP === 'true' || undefined,
    slotAddresses: mode === 'container' || undefined,
  }
}

function refuseForeign(app: App, notes: Notes): void {
  if (!['', '//cmd'].includes(app.executor))
    notes.refuse('executor', 'Starling starts the command by itself. Leave the executor out.')
  if (app.ipAddress?.groups?.length)
    notes.refuse('ipAddress.groups', 'Starling cannot isolate network groups from each other.')
  if (app.container?.type === 'DOCKER' && app.container.docker === undefined)
    notes.refuse('container.docker', 'A container of the type DOCKER needs an image.')
  if (isOnHost(app) && app.container?.portMappings?.length)
    notes.warn('container.portMappings', 'These have no effect in the host network.')
  if (!isOnHost(app) && app.portDefinitions?.length)
    notes.warn('portDefinitions', 'These apply only in the host network.')
}

function isOnHost({ networks }: App): boolean {
  return networks.every(({ mode }) => mode === 'host')
}

/** Returns the ports in the order in which a task of Marathon has them. */
export function portsOf(app: App): Port[] {
  const about = (i: number, of: { name?: string; protocol: string; labels: Port['labels'] }) => ({
    name: of.name === undefined ? `port${i}` : of.name.toLowerCase().replaceAll('_', '-'),
    ...{ protocols: of.protocol.split(','), labels: of.labels },
  })
  if (isOnHost(app))
    return (app.portDefinitions ?? []).map((each, i) => ({
      ...{ ...about(i, each), path: `portDefinitions[${i}]`, service: each.port },
      ...{ host: app.requirePorts ? each.port : 0, container: 0 },
    }))
  return (app.container?.portMappings ?? []).map((each, i) => ({
    ...{ ...about(i, each), path: `container.portMappings[${i}]`, service: each.servicePort },
    ...{ host: each.hostPort ?? 0, container: each.containerPort },
    isInternal:
      app.networks[0]?.mode === 'container' &&
      each.hostPort === undefined &&
      each.containerPort > 0,
  }))
}

/** A check may name a port by its number that the app has not declared. The job gets such ports, too. */
function checksOf(app: App, ports: readonly Port[], notes: Notes) {
  const further: Port[] = []
  const numbered = (number: number, path: string): Port => {
    const known = [...ports, ...further].find((each) => (each.container || each.host) === number)
    if (known !== undefined) return known
    const [host, container] = isOnHost(app) ? [number, 0] : [0, number]
    const about = { path, name: `check${number}`, service: 0, protocols: ['tcp'], labels: {} }
    further.push({ ...about, host, container })
    return further.at(-1)!
  }
  const ofHealth = app.healthChecks.map((each, i) => {
    const [path, command] = [`healthChecks[${i}]`, inShell(each.command?.value)]
    if (each.ipProtocol === 'IPv6')
      notes.warn(`${path}.ipProtocol`, 'The check goes to the address that the node has.')
    if (each.protocol === 'COMMAND') {
      if (command === undefined) notes.refuse(`${path}.command`, 'COMMAND needs a command.')
      return checkOf('COMMAND', { command }, each)
    }
    if (command) notes.warn(`${path}.command`, 'Only the protocol COMMAND runs this.')
    const port = each.port ? numbered(each.port, path) : ports[each.portIndex ?? 0]
    if (port === undefined)
      notes.refuse(`${path}.portIndex`, 'The app has no port with this index.')
    return checkOf(each.protocol, { port: port?.name }, each)
  })
  const ofReadiness = app.readinessChecks.map((each, i) =>
    readinessOf(each, `readinessChecks[${i}]`, ports, notes),
  )
  return { checks: [...ofHealth, ...ofReadiness], further }
}

function readinessOf(
  check: App['readinessChecks'][number],
  at: string,
  ports: readonly Port[],
  notes: Notes,
) {
  const statuses = [...new Set(check.httpStatusCodesForReady)]
  const [from, to] = [Math.min(...statuses), Math.max(...statuses)]
  if (to - from >= statuses.length)
    notes.warn(`${at}.httpStatusCodesForReady`, `All statuses from ${from} to ${to} count.`)
  if (check.preserveLastResponse)
    notes.warn(
      `${at}.preserveLastResponse`,
      'Starling does not keep the responses of health checks.',
    )
  if (!ports.some(({ name }) => name === check.portName))
    notes.refuse(`${at}.portName`, `The app has no port ${check.portName}.`)
  return {
    // Marathon asks only until the task is ready, and waits for that without an end.
    ...{ type: 'http', for: 'startup', grace: never, port: check.portName, path: check.path },
    tls: check.protocol === 'HTTPS' || undefined,
    status: from === to ? from : `${from}-${to}`,
    interval: durationOfSeconds(Math.max(1, check.intervalSeconds)),
    timeout: durationOfSeconds(check.timeoutSeconds),
  }
}

/** Marathon leaves out labels whose name or value is longer. */
const toldLength = 512

function variablesOf(app: App, ports: readonly Port[]): { [name: string]: string } {
  const labels = Object.entries(app.labels)
    .filter((label) => label.every((text) => text.length <= toldLength))
    .map(([name, value]) => [name.toUpperCase().replace(/\W+/g, '_'), value])
    .sort()
  const numbers = ports.map(
    ({ name, isInternal }) => `{starling.${isInternal ? 'containerPort' : 'port'}.${name}}`,
  )
  const amount = (value: number) => (Number.isInteger(value) ? value.toFixed(1) : String(value))
  const image = app.container?.docker?.image
  return {
    ...{ MARATHON_APP_ID: app.id, MESOS_TASK_ID: '{starling.allocation}' },
    ...(image && { MARATHON_APP_DOCKER_IMAGE: image }),
    MARATHON_APP_RESOURCE_CPUS: amount(app.cpus),
    MARATHON_APP_RESOURCE_MEM: amount(app.mem),
    MARATHON_APP_RESOURCE_DISK: amount(app.disk),
    MARATHON_APP_RESOURCE_GPUS: String(app.gpus),
    MARATHON_APP_LABELS: labels.map(([name]) => name).join(' '),
    ...Object.fromEntries(labels.map(([name, value]) => [`MARATHON_APP_LABEL_${name}`, value])),
    ...(numbers.length > 0 && { PORT: numbers[0], PORTS: numbers.join(',') }),
    ...Object.fromEntries(
      ports.flatMap(({ container, service }, i) => [
        [`PORT${i}`, numbers[i]],
        ...(container || service ? [[`PORT_${container || service}`, numbers[i]]] : []),
      ]),
    ),
  }
}
