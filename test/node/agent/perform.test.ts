import { existsSync, globSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FeatureSet } from '../../../node/agent/feature-set.ts'
import { Performer } from '../../../node/agent/perform.ts'
import { openJournal } from '../../../node/cluster/storage/journal.ts'
import { StoreFailure } from '../../../node/cluster/storage/store.ts'
import { TaskFiles } from '../../../node/features/variables/task-files.ts'
import { fileHooks } from '../../../node/features/variables/task-hooks.ts'
import { VolumeDirectories } from '../../../node/features/volumes/directories.ts'
import { volumeHooks } from '../../../node/features/volumes/task-hooks.ts'
import { createGuards } from '../../../node/tasks/runtime/guard/guards.ts'
import { CheckMonitor } from '../../../node/tasks/runtime/health.ts'
import { PortTable } from '../../../node/tasks/runtime/ports.ts'
import { createProcessRuntime } from '../../../node/tasks/runtime/process/process.ts'
import type { TaskHooks } from '../../../node/tasks/task-hooks.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { Event } from '../../../protocol/contract/event.ts'
import { sparseMesh } from '../../../protocol/membership/gossip-mesh.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { taskSpec } from '../../../scripts/testbed/task-spec.ts'
import { type PerformerUnderTest, performerContract, taskOf } from '../../contract.ts'

const performers = suite('performer')

interface Subject extends PerformerUnderTest {
  readonly bugs: unknown[]
  readonly features: FeatureSet
  readonly folder: string
  /** What the store throws instead of writing. */
  failWith(error: unknown): void
  /** Writes wait until the returned function is called. */
  holdDisk(): () => void
}

/** The real store, runtime and ports; a network that writes down what it is given. */
async function create(taskHooks: TaskHooks = {}): Promise<Subject> {
  const folder = mkdtempSync(join(tmpdir(), 'starling-perform-'))
  const journal = await openJournal(folder)
  const runtimes = createProcessRuntime({
    dataDir: folder,
    nodeId: 'performer',
    onExit: () => undefined,
    limits: 'none',
  })
  await runtimes.observe()
  const told: Event[] = []
  const acts: string[] = []
  const bugs: unknown[] = []
  const started = new Set<string>()
  let underWay = 0
  let failure: unknown
  let held: Promise<void> | undefined
  const tracked = async <T>(promise: Promise<T>): Promise<T> => {
    underWay++
    try {
      return await promise
    } finally {
      underWay--
    }
  }
  const ports = new PortTable()
  const checks = new CheckMonitor({
    exec: () => Promise.reject(new Error('no checks here')),
    environment: async () => ({}),
    onChange: () => undefined,
  })
  const taskFiles = new TaskFiles({
    node: `perform${process.pid}`,
    dataDir: folder,
    runtimes,
    view: () => ({ secret: () => undefined, variable: () => undefined }),
    secrets: {
      valueOf: () => 'hunter2',
      open: () => 'hunter2',
      accountOf: () => '{}',
      renewed: (_, sealed) => sealed,
    },
    warn: (text) => bugs.push(text),
  })
  const volumes = new VolumeDirectories(folder, { fetch: async () => 'none' })
  const features = new FeatureSet(
    {
      variables: { taskHooks: fileHooks(taskFiles) },
      volumes: { taskHooks: volumeHooks(volumes) },
      own: { taskHooks },
    },
    { error: ({ err }) => bugs.push(err) },
  )
  const performer = new Performer({
    format1Tasks: { has: () => false },
    store: {
      async write(writes) {
        await held
        await tracked(failure === undefined ? journal.write(writes) : Promise.reject(failure))
      },
    },
    network: {
      send: (to) => acts.push(`send ${to}`),
      publish: () => acts.push('publish'),
      keepLinks: () => acts.push('keep-links'),
      knock: async (member) => {
        acts.push(`knock ${member}`)
        return true
      },
    },
    runtimes: {
      exec: async () => ({ exitCode: 0, output: '' }),
      start(task) {
        started.add(task.allocation)
        return tracked(runtimes.start(task))
      },
      stop: (ref, graceMs) => tracked(runtimes.stop(ref, graceMs)),
      remove(allocation) {
        if (existsSync(join(folder, 'leases', allocation))) acts.push('its lease is still there')
        return tracked(runtimes.remove(allocation))
      },
    },
    ports: {
      reserve: (allocation, wanted) => tracked(ports.reserve(allocation, wanted)),
      release: (allocation) => ports.release(allocation),
    },
    checks,
    secrets: {
      loginOf: () => ({}),
      variablesOf: ({ env }) =>
        Object.fromEntries(Object.keys(env).map((name) => [name, 'correct horse'])),
    },
    peersOf: () => ({}),
    endpointsFor: () => ({}),
    guards: createGuards(folder, { now: () => Math.floor(performance.now()) }),
    node: { name: 'n1', machine: { bind: '127.0.0.1', advertised: '127.0.0.1' } },
    features,
    providers: {
      sendVolumes: async () => undefined,
      fetchFiles: async () => undefined,
      removeVolume: (id) => volumes.remove(id),
    },
    tell: (event) => told.push(event),
    taskAccess: { variablesOf: () => ({}), clusterVariablesOf: () => ({}) },
    awaitClients: async () => undefined,
    slotAddress: () => undefined,
    servicesNear: () => ({}),
    servicesNamed: () => ({}),
    requireInstances() {},
    reply: (request) => acts.push(`reply ${request}`),
    notify: ({ type }) => acts.push(`notify ${type}`),
    stopAgent: () => acts.push('stop-agent'),
    onUnexpected: (error) => bugs.push(error),
    onBug: (error) => bugs.push(error),
  })
  return {
    performAll: (effects) => performer.performAll(effects),
    told,
    acts,
    bugs,
    features,
    folder,
    failWith: (error) => {
      failure = error
    },
    holdDisk() {
      const { promise, resolve } = Promise.withResolvers<void>()
      held = promise
      return resolve
    },
    breakDisk: () => {
      failure = new StoreFailure('disk-full', 'no space left on device')
    },
    async settle() {
      do await new Promise((resolve) => setImmediate(resolve))
      while (underWay > 0)
      // What follows from the last outcome.
      await new Promise((resolve) => setImmediate(resolve))
    },
    async close() {
      for (const allocation of started) await runtimes.remove(allocation)
      checks.close()
      await runtimes.close()
      await journal.close()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

performerContract(performers, create)

async function withSubject(
  run: (subject: Subject) => Promise<void>,
  hooks?: TaskHooks,
): Promise<void> {
  const subject = await create(hooks)
  try {
    await run(subject)
  } finally {
    await subject.close()
  }
}

const start = { type: 'start-task', allocation: 'j.0.1', job: 'j', slot: 0, ports: {} } as const

performers('a task that cannot be started surely does not run', () =>
  withSubject(async ({ performAll, settle, told, bugs }) => {
    performAll([{ ...start, id: 1, task: taskOf(['/nowhere/at-all']) }])
    await settle()
    const [event] = told
    assert.is(event?.type, 'effect-failed')
    if (event?.type === 'effect-failed') {
      assert.is(event.code, 'command-missing')
      assert.is(event.definite, true)
      assert.match(event.detail, '/nowhere/at-all')
    }
    assert.equal(bugs, [])
  }),
)

for (const isWritten of [true, false])
  performers(
    `a process comes up while its record is written, and begins ${isWritten ? 'after that' : 'only if that succeeds'}`,
    () =>
      withSubject(async ({ performAll, told, folder, holdDisk, breakDisk }) => {
        const release = holdDisk()
        const task = taskOf(['sh', '-c', 'echo > began; sleep 60'])
        const persist = { type: 'persist', id: 1, writes: [{ key: 'k', value: 1 }] } as const
        performAll([persist, { ...start, id: 2, task }])
        const place = join(folder, 'allocations/j.0.1/main')
        const hasBegun = () => existsSync(join(place, 'work/began'))
        await until(() => existsSync(join(place, 'state.json')), 'it comes up', 20_000, 5)
        assert.equal([told, hasBegun()], [[], false])
        if (!isWritten) breakDisk()
        release()
        await until(() => told.length === 2, 'both are answered', 20_000, 5)
        if (isWritten) await until(hasBegun, 'it begins', 20_000, 5)
        assert.equal(
          told.map(({ type }) => type),
          isWritten ? ['persisted', 'task-started'] : ['effect-failed', 'effect-failed'],
        )
        assert.equal([hasBegun(), existsSync(join(place, 'state.json'))], [isWritten, isWritten])
      }),
  )

performers('the reason why a task cannot be started tells no secret', () =>
  withSubject(async ({ performAll, settle, told }) => {
    const task = { ...taskOf(['/nowhere/correct horse']), env: { PASSWORD: { secret: 'db' } } }
    performAll([{ ...start, id: 1, task }])
    await settle()
    const [event] = told
    assert.is(event?.type === 'effect-failed' && event.detail, 'executable not found: /nowhere/***')
  }),
)

performers('a file with a secret is gone after a start that has failed, and after a stop', () =>
  withSubject(async ({ performAll, told }) => {
    const files = [{ path: 'password', text: '{starling.secret.db}' }]
    const withSecret = (command: string[]) => taskSpec({ process: { command }, files })
    const leftAfter = async (effect: Effect, answer: Event['type']) => {
      const before = told.length
      performAll([effect])
      await until(() => told.length > before, 'it is answered', 20_000, 5)
      assert.is(told.at(-1)!.type, answer)
      return globSync(`/dev/shm/starling-*${process.pid}/*/files/*`).length
    }
    const missing = withSecret(['/nowhere/at-all'])
    assert.is(await leftAfter({ ...start, id: 1, task: missing }, 'effect-failed'), 0)
    assert.is(
      await leftAfter({ ...start, id: 2, task: withSecret(['sleep', '60']) }, 'task-started'),
      1,
    )
    const stop = { type: 'stop-task', allocation: start.allocation, task: 'main' } as const
    assert.is(await leftAfter({ ...stop, id: 3, delayMs: 0, graceMs: 0 }, 'task-stopped'), 0)
  }),
)

performers(
  'the lease of an allocation goes before that by which the next agent would find it',
  () =>
    withSubject(async ({ performAll, settle, told, acts, folder }) => {
      const guardedUntil = Math.floor(performance.now()) + 100_000
      performAll([{ ...start, id: 1, task: taskOf(['sleep', '60']), guardedUntil }])
      await settle()
      assert.is(told[0]?.type, 'task-started')
      assert.ok(existsSync(join(folder, 'leases/j.0.1')))
      performAll([{ type: 'remove-allocation', allocation: 'j.0.1' }])
      while (existsSync(join(folder, 'allocations/j.0.1'))) await settle()
      assert.equal([acts, existsSync(join(folder, 'leases/j.0.1'))], [[], false])
    }),
)

performers('effects are performed in order', () =>
  withSubject(async ({ performAll, acts }) => {
    performAll([
      { type: 'keep-links', members: ['a'], mesh: sparseMesh },
      { type: 'stop-agent', afterMs: 0 },
    ])
    assert.equal(acts, ['keep-links', 'stop-agent'])
  }),
)

performers('a store that fails in a way of its own is a bug, and nothing goes on', () =>
  withSubject(async ({ performAll, settle, failWith, told, bugs, acts }) => {
    failWith(new TypeError('oops'))
    performAll([
      { type: 'persist', id: 1, writes: [{ key: 'k', value: 1 }] },
      { type: 'stop-agent', afterMs: 0 },
    ])
    await settle()
    assert.is(bugs.length, 1)
    assert.equal([told, acts], [[], []])
  }),
)

performers('a runtime that answers late takes no secret file from the tasks of another', () =>
  withSubject(async ({ performAll, told, features }) => {
    const files = [{ path: 'password', text: '{starling.secret.db}' }]
    performAll([
      { ...start, id: 1, task: taskSpec({ process: { command: ['sleep', '60'] }, files }) },
    ])
    await until(() => told.length === 1, 'it starts', 20_000, 5)
    const [secret] = globSync(`/dev/shm/starling-*${process.pid}/*/files/*`)
    const leftover = join(secret, '../../../z.0.1.main')
    mkdirSync(leftover)
    features.runTaskHooks((hooks) => hooks.adopted?.([], true))
    await until(() => !existsSync(leftover), 'the leftover is removed', 20_000, 5)
    assert.ok(existsSync(secret))
    features.runTaskHooks((hooks) => hooks.poststop?.({ ...start, task: 'main' }))
  }),
)

performers(
  'an error in prestart fails that start, and one in prestop does not prevent the stop',
  () =>
    withSubject(
      async ({ performAll, told, features }) => {
        const task = taskOf(['sleep', '60'])
        performAll([
          { ...start, id: 1, allocation: 'j.1.1', slot: 1, task },
          { ...start, id: 2, task },
        ])
        await until(() => told.length === 2, 'both are answered', 20_000, 5)
        performAll([{ ...start, type: 'stop-task', id: 3, task: 'main', delayMs: 0, graceMs: 0 }])
        await until(() => told.length === 3, 'the stop is answered', 20_000, 5)
        assert.equal(
          told.map(({ type }) => type),
          ['effect-failed', 'task-started', 'task-stopped'],
        )
        assert.is(features.conditions()[0].code, 'feature-failed')
      },
      {
        prestart: ({ slot }) => (slot === 1 ? assert.unreachable('broken') : {}),
        prestop: () => assert.unreachable('broken'),
      },
    ),
)

performers.run()
