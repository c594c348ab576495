/** `starling exec`, as people use it: on whatever node the task runs, with pipes, and at a terminal. */
import { type ChildProcess, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { request } from 'node:http'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { submit } from '../../../scripts/testbed/client/allocations.ts'
import { type Ended, starling } from '../../../scripts/testbed/client/command-line.ts'
import { agree, isRunning, runningOf } from '../../../scripts/testbed/client/shapes.ts'

const e2e = suite('e2e/exec')
let cluster: LocalCluster
/** Of a machine that is busy with other things; nothing here is about how fast it is. */
const boundMs = 60_000
const agent = (i: number) => cluster.agents[i]!
/** The slot that runs on another node than the agent that is asked. */
let far: number

e2e.before(async () => {
  cluster = await LocalCluster.start({ agents: 2, cpu: 2000, memory: 2048 })
  await until(() => agree(cluster.agents), 'each knows what the other has', boundMs)
  const process = { command: ['sh', '-c', 'echo kept >file; exec sleep 3600'] }
  const resources = { cpu: 1200 }
  const env = { COLOUR: 'blue' }
  const tasks = [{ name: 'main', process, env, resources, stopGrace: '1s' }]
  await submit(agent(0), { id: 'web', count: 2, tasks })
  await until(() => isRunning(agent(0), 'web', 2), 'it runs', boundMs)
  const allocations = await runningOf(agent(0), 'web')
  far = allocations.find(({ node }) => node !== agent(0).name)!.slot
})

e2e.after(async () => {
  await cluster?.stop()
})

/** The words as they are, as scripts have spaces in them. */
function exec(words: readonly string[], before: readonly string[] = []): ChildProcess {
  const [first, ...rest] = [...before, program, 'exec', ...words]
  const env = { PATH: process.env.PATH, STARLING_API: agent(0).api }
  return spawn(first!, rest, { env, stdio: ['pipe', 'pipe', 'pipe'] })
}

async function endOf(child: ChildProcess): Promise<Ended> {
  let [out, err] = ['', '']
  child.stdout!.on('data', (bytes) => {
    out += bytes
  })
  child.stderr!.on('data', (bytes) => {
    err += bytes
  })
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve))
  return { code, out, err }
}

e2e(
  'a command has the environment and the directory of the task, and its own exit code',
  async () => {
    const script = 'echo $COLOUR $(cat file) $STARLING_SLOT; echo wrong >&2; exit 7'
    for (const slot of [far, 1 - far]) {
      const child = exec(['web', String(slot), '--', 'sh', '-c', script])
      child.stdin!.end()
      const expected = { code: 7, out: `blue kept ${slot}\n`, err: 'wrong\n' }
      assert.equal(await endOf(child), expected)
    }
    assert.is((await starling(agent(0), 'exec web', 'cat file; exit 3')).code, 3)
  },
)

e2e('says what is wrong', async () => {
  const wrong: [words: string, code: number, message: RegExp][] = [
    ['exec web 9', 1, /instance 9 of web is not running/],
    ['exec nobody', 1, /no job nobody/],
    ['exec web --task other', 1, /--task must be one of main/],
    ['exec web -- no-such-program', 127, /^error: executable not found: no-such-program/],
    ['exec web -- /etc/passwd', 126, /^error: \/etc\/passwd is not executable/],
    ['exec web ls -la', 2, /unknown option '-la'\n.* starling exec web -- ls -l/],
  ]
  for (const [words, expected, message] of wrong) {
    const { code, err } = await starling(agent(0), words)
    assert.match(err, message)
    assert.is(code, expected)
  }
})

e2e(
  'what fails at once is told, too, though it can come together with the first answer',
  async () => {
    const ask = () => starling(agent(0), 'exec web -- /etc/passwd')
    for (const { code, err } of await Promise.all(Array.from({ length: 20 }, ask)))
      assert.equal([code, err], [126, 'error: /etc/passwd is not executable\n'])
  },
)

e2e('20 MB go to another node and come back', async () => {
  const mib = Buffer.alloc(1024 * 1024, 'some bytes ')
  const sent = createHash('sha256')
  const came = createHash('sha256')
  for (let i = 0; i < 20; i++) sent.update(mib)
  const child = exec(['web', String(far), '--', 'cat'])
  const source = Readable.from(Array(20).fill(mib), { objectMode: false })
  await Promise.all([pipeline(source, child.stdin!), pipeline(child.stdout!, came)])
  assert.is(came.digest('hex'), sent.digest('hex'))
})

e2e('a shell at a terminal knows its size, and Ctrl-C ends what it runs', async () => {
  const inside = `stty columns 101 rows 33; ${program} exec -it web ${far}`
  const env = { ...process.env, SHELL: '/bin/sh', STARLING_API: agent(0).api }
  const child = spawn('script', ['-qefc', inside, '/dev/null'], { env })
  let out = ''
  child.stdout.on('data', (bytes) => {
    out += bytes
  })
  const ended = new Promise((resolve) => child.once('exit', resolve))
  // What is typed is shown as well, so it must differ from what is awaited.
  child.stdin.write(`stty size; sh -c 'echo rea""dy; exec sleep 1000'\n`)
  await until(() => /33 101\s+ready/.test(out), 'the size', boundMs)
  child.stdin.write('\x03')
  child.stdin.write('echo co""de $?; exit 5\n')
  await until(() => out.includes('code 130'), 'it was interrupted', boundMs)
  assert.is(await ended, 5)
})

e2e('nothing goes on without its client', async () => {
  for (const slot of [far, 1 - far]) {
    const child = exec(['web', String(slot), '--', 'sh', '-c', 'sleep 1000 & echo $!; wait'])
    let pid = ''
    child.stdout!.on('data', (bytes) => {
      pid += bytes
    })
    await until(() => pid.endsWith('\n'), 'it runs', boundMs)
    assert.ok(existsSync(`/proc/${pid.trim()}`))
    child.kill('SIGKILL')
    await until(() => !existsSync(`/proc/${pid.trim()}`), 'it has ended', boundMs)
  }
})

e2e('a page of another site is refused', async () => {
  const id = (await runningOf(agent(0), 'web'))[0]!.id
  const headers = {
    ...{ connection: 'Upgrade', upgrade: 'websocket', origin: 'http://evil.example' },
    ...{ 'sec-websocket-version': '13', 'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==' },
    'sec-websocket-protocol': 'v5.channel.k8s.io',
  }
  const status = await new Promise((resolve, reject) => {
    const asked = request(`${agent(0).api}/v1/allocations/${id}/exec?command=id`, { headers })
    asked.once('response', (answer) => resolve(answer.resume().statusCode))
    asked.once('upgrade', () => resolve(101))
    asked.once('error', reject).end()
  })
  assert.is(status, 403)
})

e2e('who talks with a command is told when its task ends, or its agent', async () => {
  const talk = async (slot: number) => {
    const child = exec(['web', String(slot), '--', 'sh', '-c', 'echo up; exec sleep 1000'])
    const ended = endOf(child)
    await new Promise((resolve) => child.stdout!.once('data', resolve))
    return { ended }
  }
  const withTask = await talk(1 - far)
  const running = await runningOf(agent(0), 'web')
  process.kill(running.find(({ slot }) => slot !== far)!.tasks[0]!.pid!, 'SIGKILL')
  const { code, err } = await withTask.ended
  assert.match(err, /has ended, and the command with it/)
  assert.is(code, 1)

  const withAgent = await talk(far)
  agent(1).child!.kill('SIGKILL')
  assert.match((await withAgent.ended).err, /the connection to the agent was lost/)
})

e2e.run()
