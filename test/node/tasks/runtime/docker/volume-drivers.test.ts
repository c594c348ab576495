/** Docker volumes with a driver or options: what the policy asks for, and what a real engine mounts. */
import { readdirSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { hostFieldsOf } from '../../../../../node/api/auth/job-reach.ts'
import type { TaskStart } from '../../../../../node/tasks/runtime/runtime.ts'
import { check } from '../../../../../protocol/base/schema.ts'
import { forbiddenBy } from '../../../../../protocol/placement/fit/policy/rules.ts'
import { wishesOfJob } from '../../../../../protocol/placement/fit/policy/wishes.ts'
import { violationsOf } from '../../../../../protocol/placement/job/security-level.ts'
import { type JobSpec, jobSchema } from '../../../../../protocol/records/job/job.ts'
import type { VolumeDriver } from '../../../../../protocol/records/job/volume-driver.ts'
import type { Policy } from '../../../../../protocol/records/policy.ts'
import { exitOf, main } from '../fixture.ts'
import { containerStart, docker, failureOf, test, testDocker, withAgent } from './containers.ts'

const inMemory = { options: { type: 'tmpfs', device: 'tmpfs', o: 'size=3m' } }
const share = { type: 'nfs', device: ':/media', o: 'addr=nas.example' }

function checked(volume: VolumeDriver, source = 'data') {
  const mounts = [{ source, target: '/m', volume }]
  return check(jobSchema, { id: 'a', tasks: [{ name: 'main', docker: { image: 'a', mounts } }] })
}

function jobWith(volume: VolumeDriver): JobSpec {
  const read = checked(volume)
  if (!read.ok) throw new Error(read.issues[0]!.message)
  return read.value
}

function forbidden(volume: VolumeDriver, policy: Policy): string | undefined {
  const wish = forbiddenBy(policy, wishesOfJob(jobWith(volume)))
  return wish && `${wish.rule} ${wish.value}`
}

/** The container succeeds if the volume is the tmpfs. */
function mounting(allocation: string, source: string, volume?: VolumeDriver): TaskStart {
  const args = ['grep', '-q', '^tmpfs /m tmpfs .*size=3072k', '/proc/mounts']
  const mounts = [{ source, target: '/m', ...(volume && { volume }) }]
  return containerStart({ allocation, args, docker: { mounts } })
}

test('a node allows only the plugins and types that it lists', () => {
  const policy = { 'volume-drivers': ['local:nfs', 'rclone'] }
  assert.is(forbidden({ options: share }, {}), 'volume-driver local:nfs')
  assert.is(forbidden({ driver: 'rclone' }, {}), 'volume-driver rclone')
  assert.is(forbidden({ options: { size: '1g' } }, {}), 'volume-driver local')
  assert.is(forbidden({ driver: 'local' }, {}), undefined)
  assert.is(forbidden({ options: share }, policy), undefined)
  assert.is(forbidden({ driver: 'rclone' }, policy), undefined)
  assert.is(forbidden(inMemory, policy), 'volume-driver local:tmpfs')
})

test('options that reach the machine need its paths, even if all drivers are allowed', () => {
  const policy = { 'volume-drivers': ['all'], 'host-paths': ['/srv'] }
  const cases: [options: { [name: string]: string }, refusal: string | undefined][] = [
    [{ type: 'none', device: '/srv/a', o: 'bind' }, undefined],
    [{ type: 'nfs', device: '/etc', o: 'ro,rbind' }, 'host-path /etc'],
    [{ type: 'overlay', device: '/srv/a', o: 'lowerdir=/etc,x=bind' }, 'host-path /'],
    [{ type: 'ext4', device: '/dev/sda1' }, 'host-path /'],
    [{ type: 'cifs', device: '//a/b', o: 'credentials=/root/key' }, 'host-path /'],
    [{ type: 'tmpfs', device: '/etc', o: 'move' }, 'host-path /'],
    [{ ...share, o: 'addr=bind.example' }, undefined],
  ]
  for (const [options, refusal] of cases) assert.is(forbidden({ options }, policy), refusal)
})

test('it counts as access to the host, and violates the baseline level', () => {
  assert.equal(hostFieldsOf(jobWith(inMemory)), ['tasks[0].docker.mounts'])
  assert.equal(violationsOf(jobWith(inMemory), 'baseline'), [
    'main uses the volume driver local:tmpfs',
  ])
})

test('what the engine would refuse is refused at submission', () => {
  const cases: [read: ReturnType<typeof checked>, path: string][] = [
    [checked(inMemory, '/srv'), ''],
    [checked({ driver: 'local:nfs' }), '.driver'],
    [checked({ options: { type: 'nfs' } }), '.options.device'],
    [checked({ options: { ...share, addr: 'a' } }), '.options.addr'],
    [checked({ options: { type: 'none', device: 'etc', o: 'bind' } }), '.options.device'],
  ]
  for (const [read, path] of cases)
    assert.equal(read.ok || read.issues.map((it) => it.path), [
      `tasks[0].docker.mounts[0].volume${path}`,
    ])
})

testDocker(
  'by default a node refuses it, and creates no volume',
  withAgent(async ({ runtime }) => {
    const { code, message } = await failureOf(runtime.start(mounting('a', 'refused', inMemory)))
    assert.is(code, 'policy-refused')
    assert.match(message, '--volume-drivers local:tmpfs')
    const { Volumes } = await docker().listVolumes({ filters: { name: ['refused'] } })
    assert.equal(Volumes ?? [], [])
  }),
)

testDocker(
  'the engine mounts it, and the volume keeps its options and its need for consent',
  withAgent(
    async ({ runtime, told }, another) => {
      for (const allocation of ['a', 'b']) {
        await runtime.start(mounting(allocation, 'cache', inMemory))
        assert.is((await exitOf(told, main(allocation))).exitCode, 0)
      }
      const larger = { options: { ...inMemory.options, o: 'size=4m' } }
      const changed = await failureOf(runtime.start(mounting('c', 'cache', larger)))
      assert.match(changed.message, 'exists with another driver or other options')
      const byName = await failureOf(another({}).runtime.start(mounting('d', 'cache')))
      assert.is(byName.code, 'policy-refused')
    },
    { 'volume-drivers': ['local:tmpfs'] },
  ),
)

testDocker(
  'the layer and the volume of a container are found, and the volume outlasts it',
  withAgent(async ({ runtime }) => {
    const mounts = [{ source: 'filled', target: '/m' }]
    const docker = { mounts, resultFile: '/result' }
    const start = containerStart({ allocation: 'w', args: ['sleep', '99'], docker })
    const { containerId } = await runtime.start(start)
    await runtime.exec(start, ['touch', '/in-layer', '/m/in-volume'], 10_000)
    const paths = await runtime.engine!.writablePaths(containerId!)
    assert.ok(readdirSync(paths[0]!).includes('in-layer'))
    assert.equal(readdirSync(paths.at(-2)!), [start.task])
    await runtime.engine!.removeContainers('w')
    assert.throws(() => readdirSync(paths.at(-2)!))
    assert.throws(() => readdirSync(paths[0]!))
    assert.equal(readdirSync(paths.at(-1)!), ['in-volume'])
  }),
)

test.run()
