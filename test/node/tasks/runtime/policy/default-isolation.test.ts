/** What a node does about processes if nobody has set `--processes`, also when it ran them as root before. */

import * as fs from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readSettings } from '../../../../../node/agent/settings.ts'
import { shareFiles } from '../../../../../node/base/archive/share.ts'
import { messagesOf } from '../../../../../node/base/conditions.ts'
import { handOver } from '../../../../../node/tasks/runtime/isolation/own-files.ts'
import { describePolicy } from '../../../../../node/tasks/runtime/policy/settings.ts'
import { skipIf } from '../../../../skip.ts'
import { processStart, type TestProcesses, whyNoIsolation, withProcesses } from '../fixture.ts'

const defaults = suite('isolation by default')
const closed = { api: 'closed' } as const

const test = skipIf(await whyNoIsolation(), defaults)

/** Starts a task with a volume. Resolves with a function that runs a script in it, with the volume in `$0`. */
async function run(bed: TestProcesses, allocation: string, process: object = {}) {
  const source = join(bed.dataDir, 'volumes', allocation, 'data')
  fs.mkdirSync(source, { recursive: true, mode: 0o700 })
  const start = processStart({ allocation, command: ['sleep', '600'], process })
  await bed.runtime.start({ ...start, volumes: Promise.resolve([{ source, target: '/data' }]) })
  return async (script: string) =>
    (await bed.runtime.exec(start, ['sh', '-c', script, source], 60_000)).output.trim()
}

/** The trial of isolation needs a directory of this name. */
function breakIsolation({ dataDir }: TestProcesses): void {
  fs.writeFileSync(join(dataDir, 'isolation-trial'), '')
}

// biome-ignore format: a table
const choices = [
  [undefined, 'closed', 'starling-task', /^--processes isolated$/],
  ['auto', 'closed', 'starling-task', /^--processes isolated$/],
  ['plain', 'closed', 'root', /processes are not isolated$/],
  [undefined, 'open', 'root', /not isolated, because .*--auth always/],
] as const

for (const [processes, api, user, description] of choices)
  test(
    `with --processes ${processes ?? 'left out'} and an API that is ${api}, a process is ${user}`,
    withProcesses(async (bed) => {
      const node = await bed.reopenWith({ policy: readSettings({ processes }, {}).policy, api })
      assert.is(await (await run(bed, 'a'))('id -un'), user)
      assert.match(describePolicy(node.told), description)
      assert.equal(messagesOf(node.conditions()), [])
    }),
  )

test(
  'a machine that cannot isolate runs plain processes, and says why',
  withProcesses(async (bed) => {
    breakIsolation(bed)
    const log: string[] = []
    const node = await bed.reopenWith({ ...closed, log: (...line) => log.push(line.join(' ')) })
    assert.is(await (await run(bed, 'a'))('id -un'), 'root')
    assert.match(
      describePolicy(node.told),
      /not isolated, because this machine does not support it.*ENOTDIR/,
    )
    assert.match(log[0]!, /^warn processes cannot be isolated here.*ENOTDIR/)
  }),
)

test(
  'a node that has isolated before does not fall back',
  withProcesses(async (bed) => {
    await bed.reopenWith(closed)
    breakIsolation(bed)
    const node = await bed.reopenWith(closed)
    assert.match(await run(bed, 'a').then(String, String), /policy processes/)
    assert.match(messagesOf(node.conditions()).join(), /cannot be isolated here, so none start/)
  }),
)

test(
  'a task of root goes on through an upgrade, and has its volume after each change of its user',
  withProcesses(async (bed) => {
    const ref = { allocation: 'db', task: 'main' }
    const says = await run(bed, 'db')
    const append = 'umask 077; mkdir -p "$0/in"; id -un | tee -a "$0/in/rows" "$0/$(id -u)" >&2'
    await says(append)
    for (const init of [closed, { policy: { processes: ['plain'] } }, closed]) {
      const node = await bed.reopenWith(init)
      assert.is(
        /except 1 that started earlier/.test(messagesOf(node.conditions()).join()),
        init === closed,
      )
      node.requireEntry(ref)
      await bed.runtime.stop(ref, 0)
      await run(bed, 'db')
      await says(append)
    }
    assert.is(await says('cat "$0/in/rows"'), 'root\nstarling-task\nroot\nstarling-task')
    assert.is(await says('find "$0" ! -user starling-task'), '')
  }),
)

test(
  'a job gets a user that it names only if the operator has listed it',
  withProcesses(async (bed) => {
    await bed.reopenWith(closed)
    assert.match(
      await run(bed, 'a', { user: 'root' }).then(String, String),
      /--process-users root$/,
    )
    await bed.reopenWith({ ...closed, policy: { 'process-users': ['root'] } })
    assert.is(await (await run(bed, 'a', { user: 'root' }))('id -un'), 'root')
    assert.is(await (await run(bed, 'b'))('id -un'), 'starling-task')
  }),
)

const folderUser = { uid: 0x70000001, gid: 0x70000001 }

test(
  'the files of a container stay its own when a process beside it gets their volume',
  withProcesses(async ({ dataDir }) => {
    const [volume, ours, theirs] = ['v', 'v/ours', 'v/theirs'].map((name) => join(dataDir, name))
    for (const each of [volume, ours, theirs]) fs.mkdirSync(each!)
    fs.chmodSync(volume!, 0o777)
    fs.chownSync(theirs!, 999, 999)
    await handOver(volume!, folderUser)
    assert.equal([fs.statSync(ours!).uid, fs.statSync(theirs!).uid], [folderUser.uid, 999])
  }),
)

test(
  'a large file of an archive that only its owner may run is given to the task',
  withProcesses(async ({ dataDir: directory }) => {
    fs.writeFileSync(join(directory, 'tool'), Buffer.alloc(2 ** 20), { mode: 0o500 })
    await shareFiles(join(directory, 'tool'), { directory, place: 'given' }, folderUser)
    const owners = ['tool', 'given'].map((name) => fs.statSync(join(directory, name)).uid)
    assert.equal(owners, [0, folderUser.uid])
  }),
)

defaults.run()
