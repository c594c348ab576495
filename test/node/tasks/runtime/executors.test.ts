/** What the executors of Mesos need of the machine. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Cgroup } from '../../../../node/tasks/runtime/cgroup.ts'
import { execute } from '../../../../node/tasks/runtime/execute.ts'
import { isConnectionOf } from '../../../../node/tasks/runtime/isolation/connections.ts'
import { Cgroups } from '../../../../node/tasks/runtime/limits/cgroups.ts'
import { noResources } from '../../../../protocol/records/job/resources.ts'

const test = suite('runtime/executors')

test('a connection is that of the process that has it and of its parent, and of no other', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const inner = `exec 3<>/dev/tcp/127.0.0.1/${port}; cat <&3`
  const [owner, other] = [spawn('sh', ['-c', `bash -c '${inner}'; true`]), spawn('cat')]
  const [socket] = (await once(server, 'connection')) as [Socket]
  const answers = [owner, other].map(({ pid }) => isConnectionOf(pid!, socket))
  socket.end()
  other.stdin.end()
  server.close()
  assert.equal(answers, [true, false])
})

test('the weight of a group follows its size, and its hard limit only rises', () => {
  const root = mkdtempSync(join(tmpdir(), 'starling-resize-'))
  const [limit, withSwap] = ['memory.limit_in_bytes', 'memory.memsw.limit_in_bytes']
  for (const file of [limit, withSwap]) writeFileSync(join(root, file), String(64 * 2 ** 20))
  const cgroups = new Cgroups('cgroup1', [{ controllers: ['memory', 'cpu'], root }], '')
  const after = (cpu: number, memory: number) => {
    cgroups.resize(new Cgroup([root]), { ...noResources, cpu, memory })
    const read = (file: string) => Number(readFileSync(join(root, file), 'latin1'))
    return [read('cpu.shares'), read(limit) / 2 ** 20, read(withSwap) / 2 ** 20]
  }
  const sizes = [after(2000, 256), after(1000, 128)]
  rmSync(root, { recursive: true })
  assert.equal(sizes, [
    [2048, 256, 256],
    [1024, 256, 256],
  ])
})

test('a command beside a task ends with it', async () => {
  const end = new AbortController()
  const invocation = { command: ['sleep', '600'], env: {}, directory: '/', user: undefined }
  const around = { cgroup: new Cgroup([]), timeoutMs: 60_000, taskEnd: end.signal }
  const running = execute({ ...invocation, ...around })
  end.abort()
  assert.equal(await running, { exitCode: null, output: 'the task has ended' })
})

test.run()
