/** What a user writes into a job is data: no value of it is ever read as a program, or seen by others in a command. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  runnableTask,
  taskStart,
  withVariables,
} from '../../../../node/tasks/runtime/environment.ts'
import type { TaskStart } from '../../../../node/tasks/runtime/runtime.ts'
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'
import { taskSpec } from '../../../../scripts/testbed/task-spec.ts'
import { exitOf, main, readAll, until, withProcesses } from './fixture.ts'

const test = suite('text is not a program')

const password = 'p$(echo INJECTED)w`id -u`\'"; echo $HOST {starling.nothing'

function placed(task: TaskSpec, allocation = 'a') {
  const ports = { http: 20_123 }
  return { allocation, job: 'shop', slot: 2, task, ports, node: 'n1', host: '127.62.0.1' }
}

function startOf(task: object, allocation?: string): TaskStart {
  return taskStart(placed(taskSpec(task), allocation))
}

test(
  "a script's variables are its own, and a value is never run",
  withProcesses(async ({ runtime, told }) => {
    const script =
      'for HOST in alpha beta; do echo "host is $HOST"; done; printf "%s\\n" "$DB_PASSWORD"; ' +
      'GREETING=changed; echo "$GREETING $PORT_HTTP"'
    const env = { DB_PASSWORD: password, GREETING: 'say "hi"' }
    const process = { command: ['sh', '-c', script] }
    await runtime.start(startOf({ process, env, ports: [{ name: 'http' }] }))
    await exitOf(told, main('a'))
    const expected = `host is alpha\nhost is beta\n${password}\nchanged 20123\n`
    assert.is(await readAll(runtime, main('a')), expected)
  }),
)

test(
  'no argument that anybody on the machine can read has a secret in it',
  withProcesses(async ({ runtime }) => {
    const command = ['sh', '-c', 'sleep 1000; : $SECRET', '$SECRET', '{starling.port.http}']
    const { pid } = await runtime.start(
      startOf({ process: { command }, env: { SECRET: 's3cr3t' } }),
    )
    const seen = () => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').slice(0, -1)
    await until(() => seen().length === command.length, 'it is the command')
    assert.equal(seen(), [...command.slice(0, -1), '20123'])
  }),
)

test(
  'a check is filled in as its task is, and runs with its environment',
  withProcesses(async ({ runtime }) => {
    const command = ['sh', '-c', 'echo "$1 $SECRET $HOST"', 'sh', '{starling.port.http}']
    const checks = [{ type: 'command', command }]
    const env = { SECRET: password, HOST: 'mine' }
    const task = taskSpec({ process: { command: ['sleep', '1000'] }, env, checks })
    await runtime.start(taskStart(placed(task)))
    const check = runnableTask(placed(task)).checks[0]!
    const { output } = await runtime.exec(main('a'), check.command!, 10_000)
    assert.is(output, `20123 ${password} mine\n`)
  }),
)

test('a value of env may have placeholders, and the values of two allocations do not mix', () => {
  const env = { URL: 'http://{starling.host}:{starling.port.http}/{starling.slot}', RAW: '$HOST' }
  const process = { command: ['server', '{starling.allocation}'] }
  const [first, second] = ['shop.2.a', 'shop.2.b'].map((id) => startOf({ process, env }, id))
  assert.is(first!.env.URL, 'http://127.62.0.1:20123/2')
  assert.is(first!.env.RAW, '$HOST')
  assert.equal(first!.spec.process?.command, ['server', 'shop.2.a'])
  assert.equal(second!.spec.process?.command, ['server', 'shop.2.b'])
})

test('a service is named by its place, and the task cannot start while it has none', () => {
  const task = taskSpec({ process: { command: ['server'] }, env: { DB: '{starling.service.db}' } })
  const services = { db: '10.0.0.1:5432' }
  const { env } = taskStart({ ...placed(task), services })
  assert.equal([env.DB, env.DB_SERVICE_HOST], ['10.0.0.1:5432', undefined])
  assert.throws(() => taskStart(placed(task)), /env.DB: .* no instance is healthy/)
})

test('what could mean something to a shell is not filled in, whoever has named it', () => {
  const task = taskSpec({ process: { command: ['server', '--name={starling.node}'] } })
  for (const node of ['a;reboot', '$(id)', 'a b', '--help', "it's", '', 'a\nb'])
    assert.throws(() => taskStart({ ...placed(task), node }), /there is no \{starling.node\}/)
  assert.is(taskStart(placed(task)).spec.process?.command[1], '--name=n1')
})

test('a variable in the form of Kubernetes is refused with what to write', () => {
  const task = taskSpec({ process: { command: ['server', '$(PORT_HTTP)'] } })
  assert.throws(
    () => taskStart(placed(task)),
    /process.command\[1\]: .*write \{starling.port.http\}/,
  )
})

test('a small job cannot make long texts of a value that it names very often', () => {
  const documents = { 'var.b': 'x'.repeat(16_000) }
  const start = (times: number) => {
    const files = ['a', 'b'].map((path) => ({ path, text: '{starling.var.b}'.repeat(times) }))
    return taskStart({ ...placed(taskSpec({ process: { command: ['x'] }, files })), documents })
  }
  assert.is(start(30).texts?.[1]?.text.length, 480_000)
  assert.throws(() => start(40), /add more than 1 MiB/)
  const env = { A: documents['var.b'], B: '$(A)'.repeat(20) }
  const docker = { image: 'x', expand: true, args: ['$(A)'.repeat(100)] }
  const more = { services: {}, access: {}, bundles: {}, secrets: {} }
  assert.throws(() => withVariables(startOf({ docker, env }), more), /add more than 1 MiB/)
})

test.run()
