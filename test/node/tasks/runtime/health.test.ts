import { createServer as createHttpServer, type RequestListener } from 'node:http'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Exec, runCheck } from '../../../../node/tasks/runtime/check.ts'
import {
  type CheckChange,
  CheckMonitor,
  type CheckMonitorOptions,
  initialState,
  longerPatienceMs,
  nextState,
} from '../../../../node/tasks/runtime/health.ts'
import { RuntimeFailure } from '../../../../node/tasks/runtime/runtime.ts'
import { durationMs } from '../../../../protocol/records/job/duration.ts'
import { taskSpec } from '../../../../scripts/testbed/task-spec.ts'
import { checkSpec, noExec, withServer } from './check-fixture.ts'
import { main, until } from './fixture.ts'

const test = suite('health')

test('command: an engine that is away says nothing of what it runs', async () => {
  const exec: Exec = async () => {
    throw new RuntimeFailure('engine-unavailable', 'away', true)
  }
  const spec = checkSpec({ type: 'command', command: ['true'] })
  const target = { ref: main('a'), host: '', port: 0 }
  assert.is(await runCheck(spec, target, exec), undefined)
  let asked = 0
  const counting: Exec = (...args) => {
    asked++
    return exec(...args)
  }
  const { monitor, turns } = watching({ exec: counting })
  const check = { type: 'command', command: ['x'], interval: '100ms', grace: '0s', failures: 1 }
  monitor.watch('a', taskWithChecks('web', check), {})
  await until(() => asked === 4, 'some checks')
  assert.equal(turns, [])
  monitor.close()
})

interface Result {
  passing: boolean
  isInGrace: boolean
}

/** What is told of a row of results, as `+` and `-`. */
function told(results: readonly Result[], failures: number): string {
  let state = initialState
  let turns = ''
  for (const { passing, isInGrace } of results) {
    const next = nextState(state, passing, { failuresMax: failures, isInGrace })
    if (next.passing !== state.passing) turns += next.passing ? '+' : '-'
    state = next
  }
  return turns
}

/** `o` good, `x` bad, upper case while the grace lasts. */
const rows: [results: string, failures: number, turns: string][] = [
  ['o', 3, '+'],
  ['O', 3, '+'],
  ['xx', 3, ''],
  ['xxx', 3, '-'],
  ['xxxxxx', 3, '-'],
  ['XXXXXX', 3, ''],
  ['XXXXxx', 3, ''],
  ['XXXXxxx', 3, '-'],
  ['XXOXXX', 3, '+-'],
  ['oxxoxxo', 3, '+'],
  ['oxxxo', 3, '+-+'],
  ['oxo', 1, '+-+'],
  ['x', 1, '-'],
]
for (const [results, failures, turns] of rows)
  test(`of ${results} with ${failures} failures is told ${turns || 'nothing'}`, () => {
    const row = [...results].map((each) => ({
      passing: each.toLowerCase() === 'o',
      isInGrace: each === each.toUpperCase(),
    }))
    assert.is(told(row, failures), turns)
  })

test('turns alternate, whatever the results', async () => {
  const result = fc.record({ passing: fc.boolean(), isInGrace: fc.boolean() })
  await fc.assert(
    fc.property(fc.array(result), fc.integer({ min: 1, max: 5 }), (results, failures) => {
      assert.not.match(told(results, failures), /\+\+|--/)
    }),
  )
})

interface Watching {
  readonly monitor: CheckMonitor
  readonly turns: CheckChange[]
}

function watching(options: Partial<CheckMonitorOptions> = {}): Watching {
  const turns: CheckChange[] = []
  const onChange = (turn: CheckChange): void => void turns.push(turn)
  const environment = async () => ({})
  return { turns, monitor: new CheckMonitor({ exec: noExec, environment, onChange, ...options }) }
}

function taskWithChecks(name: string, ...checks: object[]) {
  return taskSpec({
    name,
    process: { command: ['x'] },
    ports: [{ name: 'http' }],
    checks: checks.map((check) => ({ port: 'http', ...check })),
  })
}

test('tells the turns of a task that comes up, breaks, and recovers', async () => {
  let status = 200
  const listener: RequestListener = (_, response) => void response.writeHead(status).end()
  await withServer(createHttpServer(listener), async (port) => {
    const { monitor, turns } = watching()
    const check = { type: 'http', interval: '100ms', failures: 2 }
    monitor.watch('a', taskWithChecks('web', { ...check, type: 'tcp' }, check), { http: port })
    await until(() => turns.length === 2, 'both first results')
    assert.equal(turns.map((turn) => [turn.check, turn.passing]).sort(), [
      [0, true],
      [1, true],
    ])
    status = 503
    await until(() => turns.length === 3, 'the failure')
    assert.equal(turns[2], { ...main('a'), task: 'web', check: 1, passing: false, output: '503' })
    status = 200
    await until(() => turns.length === 4, 'the recovery')
    assert.is(turns[3]?.passing, true)
    monitor.close()
  })
})

test('says nothing of failures while the grace lasts, and then does', async () => {
  const { monitor, turns } = watching()
  const spec = taskWithChecks('web', {
    type: 'tcp',
    interval: '100ms',
    grace: '700ms',
    failures: 1,
  })
  const startedAt = performance.now()
  monitor.watch('a', spec, { http: 1 })
  await until(() => turns.length === 1, 'the failure')
  assert.ok(performance.now() - startedAt >= durationMs('700ms'))
  assert.is(turns[0]?.passing, false)
  monitor.close()
})

test('a check that has passed under an earlier agent gets no second delay or grace', async () => {
  const { monitor, turns } = watching()
  const check = { type: 'tcp', interval: '100ms', delay: '1h', grace: '2h', failures: 1 }
  monitor.watch('a', taskWithChecks('web', check), { http: 1 }, false, undefined, [0])
  await until(() => turns.length === 1, 'the failure')
  assert.is(turns[0]?.passing, false)
  monitor.close()
})

test('the other checks begin when the one for the start-up has passed, which then ends', async () => {
  const runs: string[] = []
  let isUp = false
  const exec: Exec = async (_, [name]) => {
    runs.push(name!)
    return { exitCode: name === 'startup' && !isUp ? 1 : 0, output: '' }
  }
  const { monitor, turns } = watching({ exec })
  const check = (name: string) => ({
    ...{ type: 'command', command: [name], for: name },
    ...{ interval: '100ms', grace: '600h' },
  })
  const spec = taskWithChecks('web', check('readiness'), check('startup'))
  monitor.watch('a', spec, {})
  await until(() => runs.length === 5, 'some checks')
  assert.equal(new Set(runs), new Set(['startup']))
  isUp = true
  await until(() => turns.length === 2, 'both results')
  assert.equal(
    turns.map((turn) => [turn.check, turn.passing]),
    [
      [1, true],
      [0, true],
    ],
  )
  runs.length = 0
  await until(() => runs.length === 3, 'more checks')
  assert.not(runs.includes('startup'))
  // A later agent knows that the task is up.
  isUp = false
  monitor.watch('a', spec, {}, true)
  await until(() => turns.length === 3, 'the next result')
  assert.equal([turns[2]!.check, turns[2]!.passing], [0, true])
  monitor.close()
})

test('tells what a check answers within its grace, in one line and without secrets', async () => {
  const output = `no\u001b[1m  for battery staple ${'x'.repeat(1000)}`
  const exec: Exec = async () => ({ exitCode: 1, output })
  const environment = async () => ({ PASSWORD: 'correct horse\nbattery staple\n' })
  const { monitor, turns } = watching({ exec, environment })
  const check = { type: 'command', command: ['x'], interval: '100ms', grace: '600h' }
  const spec = taskWithChecks('web', check)
  monitor.watch('a', { ...spec, env: { PASSWORD: { secret: 'db' } } }, {})
  monitor.watch('b', { ...spec, env: { OTHER: { secret: 'db' } } }, {})
  await until(() => turns.length === 1, 'the answer')
  const { allocation, passing, output: told } = turns[0]!
  assert.equal([allocation, passing, told.length], ['a', null, 200])
  assert.match(told, /^exited with 1: no \[1m for \*\*\* x+$/)
  monitor.close()
})

test('hides tokens in the output of a task with or without secrets', async () => {
  const { monitor } = watching({ environment: async () => ({ PASSWORD: 'correct horse' }) })
  const result = { passing: false, output: `refused task:web.0.55f4525f:main:${'x'.repeat(86)}` }
  for (const secretVariables of [[], ['PASSWORD']])
    assert.is(await monitor.shown({ ref: main('a'), secretVariables }, result), 'refused ***')
})

test('tells nothing more after unwatch, not even what was under way', async () => {
  let asked = 0
  let finish = (): void => undefined
  const exec: Exec = () => {
    asked++
    return new Promise((resolve) => {
      finish = () => resolve({ exitCode: 0, output: '' })
    })
  }
  const { monitor, turns } = watching({ exec })
  monitor.watch('a', taskWithChecks('web', { type: 'command', command: ['x'] }), {})
  await until(() => asked === 1, 'the check')
  monitor.unwatch('a', 'web')
  finish()
  await new Promise((resolve) => setImmediate(resolve))
  assert.equal(turns, [])
  monitor.unwatch('a', 'web')
  monitor.unwatch('never', 'watched')
})

test('watching again begins anew', async () => {
  const exec: Exec = async () => ({ exitCode: 0, output: '' })
  const { monitor, turns } = watching({ exec })
  const spec = taskWithChecks('web', { type: 'command', command: ['x'], interval: '100ms' })
  monitor.watch('a', spec, {})
  await until(() => turns.length === 1, 'the first')
  monitor.watch('a', spec, {})
  await until(() => turns.length === 2, 'the first of the next life')
  monitor.close()
})

test('an interval that is longer than any timer of Node.js does not mean all the time', async () => {
  const runs = { seldom: 0, often: 0 }
  const exec: Exec = async (_, [name]) => {
    runs[name as keyof typeof runs]++
    return { exitCode: 0, output: '' }
  }
  const { monitor } = watching({ exec, random: () => 0 })
  const check = (name: string, interval: string) => ({ type: 'command', command: [name], interval })
  monitor.watch('a', taskWithChecks('web', check('seldom', '600h'), check('often', '100ms')), {})
  await until(() => runs.often === 5, 'the other check')
  assert.is(runs.seldom, 1)
  monitor.close()
})

test('runs no more checks at once than it may', async () => {
  let running = 0
  let most = 0
  let runs = 0
  const exec: Exec = async () => {
    most = Math.max(most, ++running)
    runs++
    await new Promise((resolve) => setTimeout(resolve, 5))
    running--
    return { exitCode: 0, output: '' }
  }
  const { monitor, turns } = watching({ exec, concurrency: 4 })
  const spec = taskWithChecks('web', { type: 'command', command: ['x'], interval: '100ms' })
  for (let i = 0; i < 50; i++) monitor.watch(`a${i}`, spec, {})
  await until(() => turns.length === 50 && runs >= 100, 'all of them')
  assert.is(most, 4)
  monitor.close()
})

test('checks that hang do not hold up those of other tasks', async () => {
  const hanging = Promise.withResolvers<void>()
  let hung = 0
  const exec: Exec = async ({ allocation }) => {
    if (allocation === 'other') return { exitCode: 0, output: '' }
    hung++
    await hanging.promise
    return { exitCode: null, output: '' }
  }
  const { monitor, turns } = watching({ exec, concurrency: 2 })
  const spec = taskWithChecks('web', { type: 'command', command: ['x'], interval: '100ms' })
  for (const allocation of ['a', 'b']) monitor.watch(allocation, spec, {})
  await until(() => hung === 2, 'both hang')
  monitor.watch('other', spec, {})
  await until(() => turns.length === 1, 'the other check passes')
  assert.is(hung, 2)
  monitor.close()
  hanging.resolve()
})

test('the text of an alert stays current through a long outage, unlike that of other checks', () => {
  const afterTenReports = (spec) =>
    Array.from({ length: 10 }).reduce((ms) => longerPatienceMs(spec, ms), 3000)
  assert.is(afterTenReports({ for: 'alert' }), 60_000)
  assert.is(afterTenReports({ for: 'readiness' }), 3_072_000)
})

test.run()
