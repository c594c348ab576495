import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { translatedJobSchema } from '../../../../node/compat/shared/translated-job.ts'
import { fingerprintOf } from '../../../../node/data/formats/format-1-tasks.ts'
import { runnableTask, taskStart } from '../../../../node/tasks/runtime/environment.ts'
import { fillInAsFormat1 } from '../../../../node/tasks/runtime/format-1-arguments.ts'
import { check } from '../../../../protocol/base/schema.ts'
import { unfilledVariables } from '../../../../protocol/placement/job/arguments.ts'
import { dispatchIssues, runOf } from '../../../../protocol/placement/job/dispatch.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'

const test = suite('formats/arguments')
const braced = (name: string) => `$\{${name}}`

function jobOf(task: object, rest: object = {}) {
  const tasks = [{ name: 'main', ports: [{ name: 'http' }], env: { A: 'b' }, ...task }]
  const checked = check(submittedJobSchema, { id: 'web', tasks, ...rest })
  assert.equal(checked.ok || checked.issues, true)
  return checked.value
}

function placed(task: object, node = 'n1') {
  const place = { allocation: 'web.2.0badcafe', job: 'web', slot: 2, node, host: '10.0.0.1' }
  return { ...place, ports: { http: 20001 }, task: jobOf(task).tasks[0] }
}

const unfilled = (task: object) =>
  unfilledVariables(placed(task).task, ['host', 'port.http']).map(
    ({ path, found, cause }) => `${path} ${found} ${cause}`,
  )

/** A command, and its last argument as the program gets it. */
const commands: [command: string[], filled: string][] = [
  [['python3', '-m', 'http.server', '$PORT_HTTP'], '20001'],
  [['server', `--listen=$HOST:${braced('PORT_HTTP')}`], '--listen=10.0.0.1:20001'],
  [['server', '$STARLING_JOB-$STARLING_SLOT@$STARLING_NODE'], 'web-2@n1'],
  [['server', '%$PORT_HTTP,{starling.slot}'], '%20001,2'],
  [['sh', '-c', 'exec server "$0"', '$PORT_HTTP'], '20001'],
  [['server', '$A-$PORT_HTTP-$HOME-$PORT_HTTPS'], '$A-20001-$HOME-$PORT_HTTPS'],
  [['sh', '-c', 'exec server $PORT_HTTP'], 'exec server $PORT_HTTP'],
  [['sh', '-c', './run-$HOST'], './run-$HOST'],
  [['bash', '-ec', '--', './run-$HOST'], './run-$HOST'],
  [['server', '$$PORT_HTTP'], '$$PORT_HTTP'],
]

for (const [command, filled] of commands)
  test(`${command.join(' ')} gets ${filled}`, () => {
    const checks = [{ type: 'command', command }]
    const { spec } = taskStart(placed({ process: { command }, checks }))
    assert.is(spec.process.command.at(-1), filled)
    assert.is(spec.checks[0].command.at(-1), filled)
    const docker = { image: 'x', entrypoint: command.slice(0, 2), args: command.slice(2) }
    const { entrypoint, args } = runnableTask(placed({ docker })).docker
    assert.is([...entrypoint, ...args].at(-1), filled)
  })

test('a variable that the job sets itself is not filled in, and is named for the warning', () => {
  const task = {
    process: { command: ['server', '$HOST', '$(A)', 'echo $A'] },
    env: { HOST: '0.0.0.0', A: 'b' },
  }
  assert.is(taskStart(placed(task)).spec.process.command[1], '$HOST')
  assert.equal(unfilled(task), ['process.command[1] $HOST env', 'process.command[3] $A env'])
})

test('a variable outside of a plain argument is named for the warning, unless a script has it', () => {
  const docker = { image: 'x', args: ['--listen $PORT_HTTP', '$HOST', 'a $B'], directory: '/$HOST' }
  assert.equal(unfilled({ docker }), [
    'docker.args[0] $PORT_HTTP place',
    'docker.directory $HOST place',
  ])
  for (const command of [
    ['sh', '-c', 'echo $A $HOST'],
    ['awk', '{ print $HOST }'],
    ['env', '-S', 'sh -c "x $A"'],
  ])
    assert.equal(unfilled({ process: { command } }), [])
})

test('a door refuses a variable that its user has meant as text', () => {
  const issuesOf = (argument: string) => {
    const tasks = [{ name: 'main', process: { command: ['echo', argument] } }]
    return check(translatedJobSchema, { id: 'web', tasks }).issues?.map(({ path }) => path)
  }
  assert.equal(issuesOf('$HOST'), ['tasks[0].process.command[1]'])
  assert.is(issuesOf('$OTHER'), undefined)
})

test('format 1 fills the check of a process, and not that of a container', () => {
  const checks = [{ type: 'command', command: ['sh', '-c', 'test "$A" = b'] }]
  const scriptOf = (task: object) =>
    fillInAsFormat1(placed({ ...task, checks }).task, { A: 'b' }).checks[0].command[2]
  assert.is(scriptOf({ process: { command: ['x'] } }), 'test "b" = b')
  assert.is(scriptOf({ docker: { image: 'x' } }), 'test "$A" = b')
})

test('a task of Kubernetes or Compose keeps its arguments', () => {
  const task = { docker: { image: 'x', args: ['$HOST', '$A'] }, withoutEnv: ['own'] }
  assert.equal(taskStart(placed(task)).spec.docker.args, ['$HOST', '$A'])
  assert.equal(unfilled(task), [])
})

test('a value that is not one plain word fails the start', () => {
  const task = { process: { command: ['server', '$STARLING_NODE'] } }
  assert.throws(
    () => taskStart(placed(task, 'a; b')),
    (error) => error.code === 'text-refused',
  )
})

test('a parameter is filled into a run, if it is one plain word', () => {
  const task = { process: { command: ['report', '--day=$STARLING_PARAMETER_DAY'] } }
  const job = jobOf(task, { type: 'batch', parameters: { required: ['day'] } })
  const run = runOf(job, 'web@1', { parameters: { day: 'monday' } })
  assert.equal(run.tasks[0].process.command, ['report', '--day=monday'])
  const issues = dispatchIssues(job, { parameters: { day: 'a b' } })
  assert.equal(
    issues.map(({ path }) => path),
    ['parameters.day'],
  )
})

test('format 1 fills every known variable into every argument, and into the directory of a container', () => {
  const args = ['$A', `x ${braced('A')}`, '$$A', '$B', '$$B', '{starling.slot}']
  const { task } = placed({ docker: { image: 'x', args, directory: '/$A' } })
  const { docker } = fillInAsFormat1(task, { A: 'b' })
  assert.equal(docker.args, ['b', 'x b', '$A', '$B', '$$B', '{starling.slot}'])
  assert.is(docker.directory, '/b')
})

test('a stored task keeps format 1 until its command or its env changes', () => {
  const of = (task: object, job = 'web') =>
    fingerprintOf(job, placed({ docker: { image: 'x', args: ['$A'] }, ...task }).task)
  assert.is(of({ docker: { image: 'y', args: ['$A'] }, resources: { cpu: 5 } }), of({}))
  assert.is.not(of({ docker: { image: 'x', args: ['$A', '-v'] } }), of({}))
  assert.is.not(of({ env: { A: 'c' } }), of({}))
  assert.is.not(of({}, 'other'), of({}))
})

test.run()
