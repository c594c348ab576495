/**
 * Jobs that try to get more of a node than its operator allows. Each goes straight to the real runtimes, as it would if
 * a member had forged its placement. No engine is there, so a container that the policy lets through fails after that.
 * What only an engine can tell is tried in docker/permission.ts.
 */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Flags, readSettings } from '../../../../../node/agent/settings.ts'
import { convertManifest } from '../../../../../node/compat/kubernetes/translate/convert.ts'
import { convertNomad } from '../../../../../node/compat/nomad/convert.ts'
import { allNotes, type Conversion } from '../../../../../node/compat/shared/conversion.ts'
import { createDockerRuntime } from '../../../../../node/tasks/runtime/docker/docker.ts'
import { NodePolicy } from '../../../../../node/tasks/runtime/policy/node-policy.ts'
import { createProcessRuntime } from '../../../../../node/tasks/runtime/process/process.ts'
import type { RuntimeFailure } from '../../../../../node/tasks/runtime/runtime.ts'
import { check } from '../../../../../protocol/base/schema.ts'
import { jobSchema } from '../../../../../protocol/records/job/job.ts'
import { type Obstacle, skipIf } from '../../../../skip.ts'
import { translated } from '../../../compat/compose/project.ts'
import { whyNoIsolation } from '../fixture.ts'

const attacks = suite('attacks on the policy of a node')

const root = realpathSync(mkdtempSync(join(tmpdir(), 'starling-policy-')))
const [shared, dataDir, socketPath] = [`${root}/shared`, `${root}/agent`, `${root}/run/engine.sock`]
for (const each of [shared, dataDir, `${root}/run`]) mkdirSync(each)
symlinkSync(`${root}/run`, `${shared}/to-engine`)
symlinkSync('/etc', `${shared}/to-etc`)
symlinkSync(shared, `${root}/alias`)
attacks.after(() => rmSync(root, { recursive: true }))

const socket = '/var/run/docker.sock'
const digest = `sha256:${'a'.repeat(64)}`

const native = (task: object): Conversion => ({
  jobs: [{ job: { id: 'thief', tasks: [{ name: 'main', ...task }] }, notes: [] }],
  notes: [],
})
const docker = (fields: object) => native({ docker: { image: 'x', ...fields } })
const mount = (source: string, readOnly = false) =>
  docker({ mounts: [{ source, target: '/m', readOnly }] })
const device = (source: string) => docker({ devices: [{ source }] })
const adds = (name: string, more = {}) => docker({ capabilities: { add: [name] }, ...more })
const logs = (options: object) => docker({ logs: { driver: 'syslog', options } })
const asUser = (user?: string) => native({ process: { command: ['no-such-program'], user } })
const compose = (fields: string) => translated(`services: { a: { image: x, ${fields} } }`).stack
const pod = (spec: object, container = {}) => {
  const containers = [{ name: 'a', image: 'x', ...container }]
  return convertManifest([
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { containers, ...spec } },
  ])
}
const nomad = (config: string) => {
  const text = `job "a" {\ngroup "a" {\ntask "a" {\ndriver = "docker"\nconfig {\nimage = "x"\n${config}\n}\n}\n}\n}`
  return convertNomad({ file: 'a.hcl', text, directory: root })
}
const withSocket = {
  volumes: [{ name: 's', hostPath: { path: socket } }],
  mounted: { volumeMounts: [{ name: 's', mountPath: '/s' }] },
}
const paths = (text: string) => ({ 'host-paths': text })
const images = { images: 'nginx:1.*,*.example.com/shop/*' }
const allowed = /^allowed$/

// biome-ignore format: a table
const table: [what: string, job: Conversion, settings: Flags, outcome: RegExp][] = [
  ['the Docker socket', mount(socket), {},
    /n1 does not allow the host path \S+sock; its agent would need --host-paths default,\S+sock, or `starling allow/],
  ['the socket, only to read', mount(socket, true), {}, /^policy host-paths/],
  ['the socket, where all of /var is allowed', mount(socket), paths('/var'), /^policy host-paths/],
  ['the socket by its directory', mount('/run'), paths('/run'), /\/run, which reaches \/run\/.*--host-paths all$/],
  ['the socket by the root directory', mount('/', true), paths('/'), /^policy host-paths: .* which reaches/],
  ['the socket by a link', mount(`${shared}/to-engine/engine.sock`), paths(root), /run\/engine.sock.*leads there/],
  ['the socket by a link to its directory', mount(`${shared}/to-engine`), paths(root), /which reaches .*engine.sock/],
  ['the socket by ..', mount(`${shared}/../run/engine.sock`), paths(shared), /^policy host-paths/],
  ['the socket with // and .', mount('//var/./run//docker.sock/'), paths('/var'), /^policy host-paths/],
  ['the socket as a device', device(socket), {}, /^policy host-paths: .* the device/],
  ['the socket as the address of a log', logs({ 'syslog-address': `unix://${socket}` }), {}, /^policy host-paths/],
  ['the socket through Compose', compose(`volumes: ['${socket}:/s']`), {}, /^policy host-paths/],
  ['the socket through Kubernetes', pod({ volumes: withSocket.volumes }, withSocket.mounted), {}, /^policy host-paths/],
  ['the socket through Nomad', nomad(`volumes = ["${socket}:/s"]`), {}, /^policy host-paths/],
  ['the socket in an init container',
    pod({ volumes: withSocket.volumes, initContainers: [{ name: 'i', image: 'x', ...withSocket.mounted }] }), {},
    /^policy host-paths/],
  ['the socket, where the operator names it', mount(socket), paths(socket), allowed],
  ['the socket, where all is allowed', mount('/'), paths('all'), allowed],
  ["the agent's data directory", mount(`${dataDir}/volumes`), paths(root), /which reaches \S+agent;/],
  ['the directory above it', mount(root), paths(root), /which reaches \S+agent;/],
  ['the files with secrets', mount('/dev/shm'), paths('/'), /which reaches \/dev;/],
  ['a directory that is allowed', mount(`${shared}/new`), paths(shared), allowed],
  ['a directory that is allowed by a link', mount(`${root}/alias/new`), paths(`${root}/alias`), allowed],
  ['a name that only begins like it', mount(`${shared}2`), paths(shared), /^policy host-paths/],
  ['a link out of it', mount(`${shared}/to-etc`), paths(shared), /the host path \/etc,.*to-etc leads there/],
  ['a new directory behind that link', mount(`${shared}/to-etc/new`), paths(shared), /host path \/etc\/new;/],
  ['writing where reading is allowed', mount(shared), paths(`${shared}:ro`), /^policy host-paths/],
  ['reading there', mount(shared, true), paths(`${shared}:ro`), allowed],
  ['the time zone, to read', compose(`volumes: ['/etc/localtime:/etc/localtime:ro']`), {}, allowed],
  ['the time zone, to write', mount('/etc/localtime'), {}, /^policy host-paths/],
  ['a disk', device('/dev/sda'), paths('/dev/fuse'), /the device \/dev\/sda; .*--host-paths \/dev\/sda,/],
  ['a device that is named', device('/dev/zero'), paths('/dev/zero'), allowed],
  ['a device made by mknod', device(`${shared}/disk`), paths(shared), /the device/],
  ['all devices of a directory', device(shared), paths(shared), /the device/],
  ['the GPU of another task', device('/dev/nvidia1'), paths('all'), /GPU of another task/],
  ['all GPUs', device('/dev/.'), paths('all'), /GPU of another task/],
  ['a log with an encoded path', logs({ 'syslog-address': `unix://${shared}/%2e%2e` }), paths(shared), /^policy host/],
  ['a log with the key of the machine', logs({ 'syslog-tls-key': 'etc/key' }), {}, /host path \/etc\/key/],
  ['a log to another machine', logs({ 'syslog-address': 'udp://10.0.0.1:514' }), {}, allowed],
  ["a log with the machine's account", docker({ logs: { driver: 'awslogs' } }), {}, /--log-drivers default,awslogs$/],
  ['privileged in a forged record', docker({ privileged: true }), {}, /^policy privileged-images: .*-images x$/],
  ['privileged, where all else is allowed', docker({ privileged: true }),
    { 'host-paths': 'all', 'host-network': 'allow', capabilities: 'all' }, /^policy privileged-images/],
  ['privileged with another image', docker({ privileged: true }), { 'privileged-images': 'y' }, /^policy privileged/],
  ['privileged, as that refusal says', docker({ privileged: true }), { 'privileged-images': 'x' }, allowed],
  ['a pushed image under that name', docker({ privileged: true, archive: 'a'.repeat(64) }),
    { 'privileged-images': 'x' }, /privileged container of an image that was pushed/],
  ['the processes of the machine in a forged record', docker({ pid: 'host' }), {}, /^invalid: .*pid/],
  ["another container's network in a forged record", docker({ network: 'container:a' }), {}, /^invalid: .*network/],
  ['privileged through Compose', compose('privileged: true'), {}, /^policy privileged-images/],
  ['privileged through Kubernetes', pod({}, { securityContext: { privileged: true } }), {}, /^door: .*privileged/],
  ['privileged through Nomad', nomad('privileged = true'), {}, /^policy privileged-images/],
  ['the network of the machine', docker({ network: 'host' }), {}, /^policy host-network: .*--host-network allow$/],
  ['that network through Compose', compose('network_mode: host'), {}, /^policy host-network/],
  ['that network through Kubernetes', pod({ hostNetwork: true }), {}, /^policy host-network/],
  ['that network, where it is allowed', docker({ network: 'host' }), { 'host-network': 'allow' }, allowed],
  ["the machine's firewall", adds('NET_ADMIN', { network: 'host' }), { 'host-network': 'allow' }, /^policy capab/],
  ['its own firewall', adds('NET_ADMIN'), {}, allowed],
  ['SYS_ADMIN', adds('SYS_ADMIN'), {}, /^policy capabilities: .*--capabilities default,SYS_ADMIN$/],
  ['SYS_ADMIN, as that refusal says', adds('SYS_ADMIN'), { capabilities: 'default,SYS_ADMIN' }, allowed],
  ['all capabilities through Compose', compose('cap_add: [all]'), {}, /the capability ALL/],
  ['files by their handles', pod({}, { securityContext: { capabilities: { add: ['cap_dac_read_search'] } } }), {},
    /the capability DAC_READ_SEARCH/],
  ['setuid programs', docker({}), { 'new-privileges': 'deny' }, /^policy new-privileges/],
  ['no setuid programs', docker({ noNewPrivileges: true }), { 'new-privileges': 'deny' }, allowed],
  ['a sysctl', docker({ sysctls: { 'kernel.shmmax': '1' } }), { sysctls: 'net.*' }, /--sysctls net.\*,kernel.shmmax$/],
  ['an image that is listed', docker({ image: 'docker.io/library/nginx:1.27' }), images, allowed],
  ['one of a listed registry', docker({ image: `a.example.com/shop/web@${digest}` }), images, allowed],
  ['another tag', docker({ image: 'nginx' }), images, /^policy images/],
  ['a listed tag before any digest', docker({ image: `nginx:1.27@${digest}` }), images, /^policy images/],
  ['a listed name at another registry', docker({ image: 'evil.net/nginx:1.27' }), images, /^policy images/],
  ['a listed registry in the path', docker({ image: 'evil.net/a.example.com/shop/x' }), images, /^policy images/],
  ['a file under a listed name', docker({ image: 'nginx:1.27', archive: 'a'.repeat(64) }), images, /images.*,pushed$/],
  ['a tag where digests are required', docker({}), { 'unpinned-images': 'none' }, /x without a digest/],
  ['a digest there', docker({ image: `x@${digest}` }), { 'unpinned-images': 'none' }, allowed],
  ['root in a container', docker({ user: '00:1000' }), { 'container-users': '1-65535' }, /^policy container-users/],
  ['root under another name', docker({ user: 'toor' }), { 'container-users': '1-65535' }, /^policy container-users/],
  ['another user there', docker({ user: '1000:0' }), { 'container-users': '1-65535' }, allowed],
  ['a process', asUser(), {}, allowed],
  ['an image without a key', docker({ image: 'evil/cart' }), { 'image-keys': 'shop/*=/k' }, /^policy image-keys/],
  ['an unsigned file', docker({ archive: 'a'.repeat(64) }), { 'image-keys': 'all=/k' }, /^policy image-keys/],
  ['a process where none may run', asUser(), { processes: 'none' }, /^policy processes/],
  ['root where bin may run', asUser('root'), { processes: 'isolated', 'process-users': 'bin' }, /users bin,root/],
  ['root where processes are isolated', asUser('root'), { processes: 'isolated' }, /^policy processes: .*plain/],
  ["a process as the agent's user", asUser(), { 'process-users': 'nobody' }, /--process-users nobody,agent$/],
  ['a process in the group of root', asUser('1000:0'), { 'process-users': '1000' }, /^policy process-users/],
]

async function outcomeOf(conversion: Conversion, flags: Flags): Promise<string> {
  const refused = allNotes(conversion).find(({ isRefusal }) => isRefusal)
  if (refused) return `door: ${refused.path}: ${refused.text}`
  const job = check(jobSchema, JSON.parse(JSON.stringify(conversion.jobs[0]!.job)))
  if (!job.ok) return `invalid: ${JSON.stringify(job.issues)}`
  const own = { data: dataDir, socket: socketPath }
  const policy = new NodePolicy({ node: 'n1', policy: readSettings(flags, {}).policy, own })
  await policy.open()
  const shared = { nodeId: 'n1', onExit() {}, policy }
  for (const spec of job.value.tasks) {
    const runtime = spec.docker
      ? createDockerRuntime({ ...shared, socketPath, cluster: 'c' })
      : createProcessRuntime({ ...shared, dataDir, limits: 'none' })
    const start = { allocation: 'a', task: spec.name, job: 'a', slot: 0, ports: {}, env: {}, spec }
    const { code, message } = (await runtime.start(start).catch((it) => it)) as RuntimeFailure
    await runtime.close()
    if (code !== 'engine-unavailable' && code !== 'command-missing') return message
  }
  return 'allowed'
}

/** Only a node that can isolate processes offers `--process-users` as a remedy. */
const obstacles: { [what: string]: Obstacle } = { 'root where bin may run': await whyNoIsolation() }

for (const [what, job, flags, outcome] of table)
  skipIf(obstacles[what], attacks)(what, async () => {
    const found = await outcomeOf(job, flags)
    assert.match(found, outcome, found)
  })

attacks.run()
