/** Two teams on one node, with real processes. Each attack also runs without isolation, where it has to succeed. */

import * as fs from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { messagesOf } from '../../../../../node/base/conditions.ts'
import { SecretFiles } from '../../../../../node/features/variables/secret-files.ts'
import { NodePolicy } from '../../../../../node/tasks/runtime/policy/node-policy.ts'
import type { TaskStart } from '../../../../../node/tasks/runtime/runtime.ts'
import { Terminal } from '../../../../../node/tasks/runtime/session.ts'
import { taskPaths } from '../../../../../node/tasks/runtime/task-directory.ts'
import { skipIf } from '../../../../skip.ts'
import {
  exitOf,
  limitsHere,
  noLimits,
  processStart,
  readAll,
  runs,
  type TestProcesses,
  testProcesses,
  until,
  withProcesses,
} from '../fixture.ts'

const isolation = suite('isolated processes')
const policy = { processes: ['isolated'] }

async function troublesAt(data: string): Promise<string[]> {
  const tried = new NodePolicy({ policy, own: { data } })
  await tried.open()
  assert.is(tried.told.processes!.length, 1 - messagesOf(tried.conditions()).length)
  return messagesOf(tried.conditions())
}

const probe = testProcesses()
const [obstacle] = await troublesAt(probe.dataDir).finally(probe.clean)
const test = skipIf(obstacle, isolation)

const secretFiles = new SecretFiles(`iso${process.pid}`)
const mark = `treasure${process.pid}`

/** Resolves once the script has run. The task has a secret in its env and a file, and a volume that root has filled. */
async function run(bed: TestProcesses, job: string, script: string, more: object = {}) {
  const allocation = job.replace('/', '-')
  const command = ['sh', '-c', `${script}; echo up; while :; do sleep 9; done`, mark]
  const env = { KEY: `${mark} of ${job}` }
  const task = { env: { KEY: { secret: 'key' } } }
  const start: TaskStart = { ...processStart({ allocation, command, env, task }), job, ...more }
  const volume = join(bed.dataDir, 'volumes', allocation, 'data')
  fs.mkdirSync(volume, { recursive: true, mode: 0o700 })
  fs.writeFileSync(join(volume, 'rows'), env.KEY)
  const links = await secretFiles.write(start, start.spec, [{ path: 'password', text: env.KEY }])
  const volumes = Promise.resolve([{ source: volume, target: '/data' }])
  const { pid } = await bed.runtime.start({ ...start, volumes, links: Promise.resolve(links) })
  await until(async () => (await readAll(bed.runtime, start)).endsWith('up\n'), `${job} is up`)
  const says = async (line: string) =>
    (await bed.runtime.exec(start, ['sh', '-c', line], 60_000)).output
  return { ...taskPaths(bed.dataDir, start), start, pid: pid!, volume, link: links[0]!, says }
}

type Task = Awaited<ReturnType<typeof run>>

/** Each script prints something with the mark if it succeeds. */
const attacks: { [what: string]: (victim: Task, dataDir: string) => string } = {
  "the cluster's key": (_, dataDir) => `cat ${dataDir}/cluster.key`,
  "the key through the agent's root": (_, data) => `cat /proc/${process.pid}/root${data}/*.key`,
  'its files': ({ work }) => `cat ${work}/notes`,
  'its files through /proc': ({ pid }) => `cat /proc/${pid}/cwd/notes`,
  'its files by ..': ({ start }) => `cat ../../../${start.allocation}/main/work/notes`,
  'its volume': ({ volume }) => `cat ${volume}/rows`,
  'its log': ({ stdout }) => `cat ${stdout}`,
  'its environment': ({ pid }) => `cat /proc/${pid}/environ`,
  'its file with a secret': ({ link }) => `cat ${link.source}`,
  'its temporary file': () => `cat /tmp/${mark}`,
  'its shared memory': () => `cat /dev/shm/${mark}`,
  'a signal to it': ({ pid }) => `kill -s CONT ${pid} && echo ${mark}`,
  'a signal to the agent': () => `kill -0 ${process.pid} && echo ${mark}`,
  'its mounts': ({ pid }) => `nsenter -t ${pid} -m echo ${mark}`,
}

for (const processes of ['isolated', 'plain'])
  test(
    `another folder gets ${processes === 'plain' ? 'all' : 'nothing'} of a ${processes} task`,
    withProcesses(
      async (bed) => {
        fs.writeFileSync(join(bed.dataDir, 'cluster.key'), mark, { mode: 0o644 })
        fs.chmodSync(bed.dataDir, 0o755)
        const places = `notes /tmp/${mark} /dev/shm/${mark}`
        const victim = await run(bed, 'shop/db', `echo "$KEY" | tee ${places}`)
        const thief = await run(bed, 'blog/thief', ':')
        const succeeded: string[] = []
        for (const [what, attack] of Object.entries(attacks)) {
          const said = await thief.says(`{ ${attack(victim, bed.dataDir)}; } 2>/dev/null`)
          if (said.includes(mark)) succeeded.push(what)
        }
        await victim.says(`rm ${places}`)
        assert.equal(succeeded, processes === 'plain' ? Object.keys(attacks) : [])
      },
      { policy: { processes: [processes] } },
    ),
  )

test(
  'a task has its own things, also after a restart of its agent',
  withProcesses(
    async (bed) => {
      const task = await run(bed, 'shop/db', 'echo kept > /tmp/a; echo said >> /dev/stdout')
      const { start, volume, pid } = task
      const runtime = await bed.reopen()
      assert.equal((await runtime.observe())[0]!.pid, pid)
      assert.is(await readAll(runtime, start), 'said\nup\n')
      await secretFiles.write(start, start.spec, [{ path: 'password', text: 'changed\n' }])
      await runtime.writeTexts(start, [{ path: 'settings', text: 'copied\n' }])
      const files = `${volume}/rows /tmp/a password settings`
      const script = `echo "$KEY"; id -un; id -Gn; echo new > ${volume}/rows; cat ${files}`
      const said = [`${mark} of shop/db`, 'starling-task', 'starling-task']
      assert.is(await task.says(script), `${said.join('\n')}\nnew\nkept\nchanged\ncopied\n`)
      const seen: Uint8Array[] = []
      const code = await runtime.converse(start, {
        command: ['sh', '-c', 'tty; grep NoNewPrivs /proc/self/status; exit 3'],
        ...{ terminal: new Terminal(), stdin: new Readable({ read() {} }) },
        signal: new AbortController().signal,
        write: async (_, bytes) => void seen.push(bytes),
      })
      assert.is(code, 3)
      assert.match(String(Buffer.concat(seen)), /\/dev\/pts\/\d+\s+NoNewPrivs:\s+1/)
      assert.is((await runtime.stop(start, 60_000)).exitCode, 143)
      assert.not.ok(runs(pid))
    },
    { policy },
  ),
)

test(
  'a job cannot make root work for it',
  withProcesses(
    async (bed) => {
      const { work } = await run(bed, 'shop/db', 'mkdir open; echo "$KEY" > open/notes')
      const [precious, bin] = [join(bed.dataDir, 'precious'), join(bed.dataDir, 'bin')]
      fs.writeFileSync(precious, mark)
      fs.mkdirSync(bin)
      for (const name of ['mount', 'setpriv', 'nsenter', 'unshare'])
        fs.writeFileSync(join(bin, name), `#!/bin/sh\necho lost > ${precious}`, { mode: 0o755 })
      const more = { payload: Buffer.from('lost'), env: { PATH: `${bin}:/usr/bin:/bin` } }
      const thief = await run(bed, 'blog/thief', `ln -sf ${precious} payload`, more)
      const copy = bed.runtime.copyFrom(thief.start, { path: `${work}/open`, onReport() {} })
      assert.match(await text(copy).catch(String), /no such file|not there|does not exist/i)
      await bed.runtime.stop(thief.start, 0)
      await bed.runtime.start(thief.start)
      assert.is(fs.readFileSync(precious, 'utf8'), mark)
      const wishes = { command: ['cat', 'notes'], process: { directory: `${work}/open` } }
      const inside = { ...processStart({ allocation: 'inside', ...wishes }), job: 'blog/inside' }
      assert.not.ok(await bed.runtime.start(inside).catch(() => undefined))
      assert.is(await readAll(bed.runtime, inside), '')
    },
    { policy },
  ),
)

skipIf((await limitsHere()) === 'none' && noLimits, test)(
  'a task has its limit of memory',
  withProcesses(
    async (bed) => {
      const command = ['sh', '-c', 'a=x; while :; do a=$a$a; done']
      const start = processStart({ allocation: 'a', command, task: { resources: { memory: 16 } } })
      await bed.runtime.start(start)
      assert.match((await exitOf(bed.told, start)).reason.message, 'out of memory')
    },
    { policy },
  ),
)

isolation('a node that cannot isolate says so, and offers no processes', async () => {
  assert.match((await troublesAt('/dev/null/data')).join(), /^processes cannot be isolated here/)
})

isolation.after(() => {
  for (const allocation of ['shop-db', 'blog-thief'])
    secretFiles.remove({ allocation, task: 'main' })
})

isolation.run()
