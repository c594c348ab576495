/** What a TaskInfo and a FrameworkInfo mean here. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  folderFor,
  subscriptionError,
  wishesOf,
} from '../../../../node/compat/mesos/translate/framework.ts'
import { programOf, type Runnable } from '../../../../node/compat/mesos/translate/program.ts'
import { roomOf } from '../../../../node/compat/mesos/translate/resources.ts'
import type { FrameworkInfo, Resource } from '../../../../node/compat/mesos/wire/messages.ts'
import { Notes } from '../../../../node/compat/shared/conversion.ts'
import { asJson } from '../../../../node/compat/shared/json.ts'
import { check } from '../../../../protocol/base/schema.ts'
import type { NodeView } from '../../../../protocol/contract/view.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'

const translate = suite('doors/mesos/translate')

const scalar = (name: string, value: number): Resource => ({
  name,
  type: 'SCALAR',
  scalar: { value },
})
const ports = (begin: number, end = begin): Resource => ({
  name: 'ports',
  type: 'RANGES',
  ranges: { range: [{ begin, end }] },
})
const docker = (more: object = {}) => ({ type: 'DOCKER', docker: { image: 'a', ...more } }) as const

/** Returns the checked task, or the path of the first refusal. */
function taskOf(given: Runnable, user = 'root') {
  const notes = new Notes()
  const around = {
    name: 'a',
    user,
    digestOf: (uri: string) => (uri[0] === 'h' ? 'a'.repeat(64) : undefined),
  }
  const { task, volumes } = programOf({ command: { value: 'true' }, ...given }, around, notes)
  const refused = notes.all.find(({ isRefusal }) => isRefusal)?.path
  if (refused !== undefined) return { refused }
  const checked = check(
    submittedJobSchema,
    asJson({ id: 'a', type: 'batch', tasks: [task], volumes }),
  )
  assert.ok(checked.ok, JSON.stringify(checked))
  return checked.value.tasks[0] as (typeof checked.value.tasks)[number] & { refused?: never }
}

function made(given: Runnable, user?: string) {
  const task = taskOf(given, user)
  assert.ok('name' in task, task.refused)
  return task
}

translate('the first argument is the name of the program, except in Docker', () => {
  const command = { shell: false, value: '/bin/x', arguments: ['x', '-v'] }
  assert.equal(made({ command }).process!.command.slice(3), ['sh', '/bin/x', '-v'])
  assert.equal(made({ command, container: docker() }).docker!.entrypoint, ['/bin/x', 'x', '-v'])
  const { entrypoint, args } = made({
    command: { shell: false, arguments: ['-v'] },
    container: docker(),
  }).docker!
  assert.equal([entrypoint, args], [undefined, ['-v']])
})

translate(
  "a task runs as its own user or as its framework's, but root asks for nobody special",
  () => {
    const userOf = (user: string, own?: string) =>
      made({ command: { value: 'id', ...(own && { user: own }) } }, user).process!.user
    assert.equal([userOf('root'), userOf('www'), userOf('www', 'root')], [undefined, 'www', 'root'])
  },
)

translate('a text of a framework names no secret of the cluster', () => {
  const variables = [{ name: 'A', value: '{starling.secret.bank/key}' }]
  assert.is(
    made({ command: { value: 'env', environment: { variables } } }).env.A,
    '\\{starling.secret.bank/key}',
  )
})

translate('a check in the network of the node asks the loopback, as in Mesos', () => {
  const health_check = { type: 'TCP', tcp: { port: 31_000 }, consecutive_failures: 1000 } as const
  const [asked] = made({ resources: [ports(31_000, 31_000)], health_check }).checks
  assert.equal([asked!.loopback, asked!.for], [true, 'readiness'])
})

translate('a check finds its port behind a mapping', () => {
  const port_mappings = [{ host_port: 31_000, container_port: 80 }]
  const task = made({
    ...{
      resources: [ports(31_000, 31_001)],
      container: docker({ network: 'BRIDGE', port_mappings }),
    },
    health_check: { type: 'HTTP', http: { port: 80 }, consecutive_failures: 0 },
  })
  assert.equal(task.ports, [
    { name: 'tcp31000', host: 31_000, container: 80 },
    { name: 'tcp31001', host: 31_001 },
  ])
  const { port, for: purpose, delay } = task.checks[0]!
  assert.equal([port, purpose, delay], ['tcp31000', 'readiness', '15s'])
})

const byValue = { name: 'A', type: 'SECRET', secret: { value: { data: '' } } } as const

// biome-ignore format: a table
const refusals: [path: string, given: Runnable][] = [
  ['container.privileged', { container: docker({ privileged: true }) }],
  ['container.rlimit_info', { container: { type: 'MESOS', rlimit_info: {} } }],
  ['container.linux_info.seccomp', { container: { type: 'MESOS', linux_info: { seccomp: {} } } }],
  ['container.network_infos', { container: { type: 'MESOS', network_infos: [{ name: 'private' }] } }],
  ['container', { container: docker({ network: 'BRIDGE', port_mappings: [{ host_port: 22, container_port: 22 }] }) }],
  ['command.uris[0]', { command: { value: 'true', uris: [{ value: '/etc/shadow' }] } }],
  ['command.environment.A', { command: { value: 'true', environment: { variables: [byValue] } } }],
  ['health_check', { health_check: { type: 'TCP' } }],
]

translate('what cannot be done or enforced is refused with its path', () => {
  assert.equal(
    refusals.map(([, given]) => taskOf(given).refused),
    refusals.map(([path]) => path),
  )
})

translate('resources add up, and nonsense among them is refused', () => {
  const sum = roomOf([scalar('cpus', 0.1), scalar('cpus', 0.2), scalar('mem', 32.5), ports(7, 8)])
  assert.equal([sum.resources, sum.ports], [{ cpu: 300, memory: 33, disk: 0, gpu: 0 }, [7, 8]])
  for (const wrong of [
    [scalar('cpus', -1)],
    [scalar('gpus', 0.5)],
    [scalar('gold', 1)],
    [ports(1, 2 ** 50)],
    [ports(1), ports(1)],
  ])
    assert.throws(
      () => roomOf(wrong),
      (error: Error) => error.name === 'Invalid',
    )
})

const infoOf = (more: Partial<FrameworkInfo>): FrameworkInfo => ({
  user: '',
  name: 'My_App',
  ...more,
})
const multi: Partial<FrameworkInfo> = { capabilities: [{ type: 'MULTI_ROLE' }] }

translate('the folder of a framework follows from its label, its role or its token', () => {
  const labels = { labels: [{ key: 'starling.folder', value: 'lab' }] }
  const folderOf = (more: Partial<FrameworkInfo>, folders: string[] | null = null) =>
    folderFor(infoOf(more), { folders })
  assert.equal(
    [
      folderOf({}),
      folderOf({}, ['shop']),
      folderOf({ ...multi, roles: ['*', 'Data/eu'] }, ['shop']),
      folderOf({ role: 'x', labels }),
    ],
    ['mesos/my-app', 'shop/my-app', 'data/eu/my-app', 'lab'],
  )
})

translate('a subscription is refused in the words of Mesos', () => {
  const errorOf = (more: Partial<FrameworkInfo>, folder = 'a') =>
    subscriptionError({ framework_info: infoOf(more) }, folder) ?? ''
  assert.is(errorOf({ role: 'a/b' }), '')
  assert.match(errorOf({ roles: ['a'] }), 'must not be set when the framework is not MULTI_ROLE')
  assert.match(errorOf({ ...multi, roles: ['a', 'a'] }), 'contains duplicate items')
  assert.match(errorOf({ role: 'a/../b' }), 'is not a valid role')
  assert.match(errorOf({ failover_timeout: 1e12 }), 'is invalid')
  assert.match(errorOf({}, 'A b'), 'The label starling.folder names another')
})

translate('offer constraints and the least amounts choose among offers', () => {
  const inZone = {
    selector: { pseudoattribute_type: 'ZONE' },
    predicate: { text_equals: { value: 'a' } },
  } as const
  const min_allocatable_resources = { quantities: [{ quantities: { cpus: { value: 2 } } }] }
  const wishes = wishesOf({
    framework_info: infoOf({ offer_filters: { x: { min_allocatable_resources } } }),
    offer_constraints: {
      role_constraints: { x: { groups: [{ attribute_constraints: [inZone] }] } },
    },
  })
  const wants = (role: string, zone: string, cpus: number) =>
    wishes(
      role,
      { body: { labels: { zone } } } as unknown as NodeView,
      roomOf([scalar('cpus', cpus)]),
    )
  assert.equal(
    [wants('x', 'a', 2), wants('x', 'b', 2), wants('x', 'a', 1), wants('y', 'b', 1)],
    [true, false, false, true],
  )
})

translate.run()
