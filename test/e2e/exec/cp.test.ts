/** `starling cp`, as people use it: from and to a task of whatever node, in both directions. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { labelsOf } from '../../../node/features/packages/labels.ts'
import { program } from '../../../scripts/cluster/checkout.ts'
import { type LocalAgent, LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { untilPrecisely } from '../../../scripts/cluster/wait.ts'
import { allocationsOf, submit } from '../../../scripts/testbed/client/allocations.ts'
import { type Ended, starling } from '../../../scripts/testbed/client/command-line.ts'
import { agree, isRunning, runningOf } from '../../../scripts/testbed/client/shapes.ts'

const e2e = suite('e2e/cp')
let cluster: LocalCluster
/** Of a machine that is busy with other things; nothing here is about how fast it is. */
const boundMs = 60_000
const agent = (i: number) => cluster.agents[i]!
/** A directory of the caller's own. */
let here: string
/** The directory of each slot. */
let work: string[]
/** The slot that runs on another node than the agent that is asked, and the one that runs there. */
let [far, near] = [0, 1]
/** Only an agent of root can run a task as somebody else. */
const user = process.getuid?.() === 0 ? 'nobody' : undefined

e2e.before(async () => {
  cluster = await LocalCluster.start({ agents: 2, cpu: 2000, memory: 2048 })
  await until(() => agree(cluster.agents), 'each knows what the other has', boundMs)
  const process = { command: ['sleep', '3600'], user }
  const files = [{ path: 'commands/count', text: 'wc -c "$@"' }]
  const tasks = [{ name: 'main', process, files, resources: { cpu: 1200 }, stopGrace: '1s' }]
  const labels = labelsOf('web', { package: 'counter', name: 'web', version: '1' }, {}, [])
  await submit(agent(0), { id: 'web', count: 2, tasks, labels })
  await until(() => isRunning(agent(0), 'web', 2), 'it runs', boundMs)
  const allocations = await runningOf(agent(0), 'web')
  far = allocations.find(({ node }) => node !== agent(0).name)!.slot
  near = 1 - far
  const dataOf = (node: string) => cluster.agents.find(({ name }) => name === node)!.data
  work = allocations
    .sort((a, b) => a.slot - b.slot)
    .map(({ id, node }) => join(dataOf(node), 'allocations', id, 'main/work'))
  here = join(cluster.directory, 'here')
  mkdirSync(here)
})

e2e.after(async () => {
  await cluster?.stop()
})

/** `~` stands for the caller's own directory. */
const cp = (from: string, to: string, input?: string) =>
  starling(agent(0), `cp ${from} ${to}`.replaceAll('~', here), input)

const done: Ended = { code: 0, out: '', err: '' }
const sh = (directory: string, script: string) =>
  execFileSync('sh', ['-c', script], { cwd: directory, encoding: 'utf8' })

/** Names, kinds, rights, sizes, times and targets of all that is in a directory, and a digest of each file. */
function contentOf(directory: string): string {
  const format = "-type f -printf '%P %m %s %Ts\\n' -o -printf '%P %y %m %l\\n'"
  const listed = sh(directory, `find . ${format}`)
  const digests = sh(directory, 'find . -type f -exec sha256sum {} +')
  return [...listed.split('\n').sort(), ...digests.split('\n').sort()].join('\n')
}

const long = `${'ä'.repeat(120)}.txt`

e2e('directories go where cp -r would put them, and come back as they were', async () => {
  const tree = join(here, 'tree')
  const deep = Array(12).fill('a-directory-with-a-name').join('/')
  mkdirSync(join(tree, deep), { recursive: true })
  writeFileSync(join(tree, long), 'long')
  sh(
    tree,
    `echo one >'with two  spaces'; touch empty -d 2001-02-03; echo '#' >run; chmod 751 run; chmod 600 empty
    ln -s ../nowhere link; ln -s /etc linked; echo deep >${deep}/file
    mkdir closed; echo x >closed/x; chmod 555 closed`,
  )
  for (const slot of [far, near]) {
    const place = join(work[slot]!, 'copy')
    assert.equal(await cp('~/tree', `web#${slot}:copy`), done)
    assert.is(contentOf(place), contentOf(tree))
    if (user) assert.is(statSync(join(place, 'run')).uid, Number(sh('/', `id -u ${user}`)))
    assert.equal(await cp('~/tree/', `web#${slot}:copy`), done)
    assert.is(contentOf(join(place, 'tree')), contentOf(tree), 'what was there is gone into')
    sh(place, 'chmod -R u+w tree; rm -r tree')

    mkdirSync(join(here, `${slot}`))
    assert.equal(await cp(`web#${slot}:copy`, `~/${slot}`), done)
    assert.equal(await cp(`web#${slot}:copy/.`, `~/${slot}/new`), done)
    for (const name of ['copy', 'new'])
      assert.is(contentOf(join(here, `${slot}`, name)), contentOf(tree))
  }
})

e2e('a tar archive comes from - or goes there', async () => {
  sh(here, 'mkdir some; echo 1 >some/1; tar -cf some.tar some')
  const cli = `${program} cp --api ${agent(0).api}`
  sh(
    here,
    `tar -c some | ${cli} - web#${far}:; ${cli} web#${far}:some - | tar -x --one-top-level=out`,
  )
  assert.is(readFileSync(join(here, 'out/some/1'), 'utf8'), '1\n')
})

e2e('says what is wrong, and changes nothing', async () => {
  writeFileSync(join(here, 'one'), '1')
  const refused = user ? cluster.keyFile : '/etc/shadow'
  const wrong: [from: string, to: string, message: RegExp, code?: number][] = [
    [`web#${far}:nosuch`, '~/x', /^error: nosuch: does not exist$/m],
    ['~/nosuch', `web#${far}:`, /nosuch: does not exist$/m],
    ['~/one', `web#${far}:no/such`, /^error: no\/such: does not exist$/m],
    [`web#${far}:${refused}`, '~/x', /permission denied$/m],
    ['~/one', `web#${far}:/etc/one`, /^error: \/etc\/one: permission denied$/m],
    [`web#${far}:.`, '~/one', /one is a file, and a directory cannot replace it/],
    ['~/one', 'web#9:', /instance 9 of web is not running/],
    ['~/one', 'nobody:', /no job nobody/],
    ['--task other ~/one', 'web:', /--task must be one of main/],
    ['~/one', '~/two', /the source or the destination must be in a task/, 2],
    ['web:a', 'web:b', /the source and the destination cannot both be in a task/, 2],
  ]
  const before = [contentOf(here), contentOf(work[far]!)]
  const answers = await Promise.all(wrong.map(([from, to]) => cp(from, to)))
  for (const [i, [from, to, message, expected = 1]] of wrong.entries()) {
    const { code, err } = answers[i]!
    assert.match(err, message, `${from} ${to}`)
    assert.is(code, expected, err)
  }
  assert.equal([contentOf(here), contentOf(work[far]!)], before)
})

e2e('what may not be read is left out, and told of', async () => {
  const deep = Array(4).fill('ä'.repeat(120)).join('/')
  sh(work[far]!, `mkdir -p mixed/${deep}; echo 1 >mixed/mine; mkfifo mixed/"$(printf '\\033')"pipe`)
  sh(work[far]!, `cd mixed/${deep}; for i in $(seq 40); do mkfifo $i; done`)
  const { code, err } = await cp(`web#${far}:mixed`, '~/mixed')
  assert.is(readFileSync(join(here, 'mixed/mine'), 'utf8'), '1\n')
  assert.match(err, /^error: 41 of the files could not be copied\n/)
  assert.match(
    err,
    /: it is a device, a pipe or a socket, not a regular file\n.* {2}and \d+ more\n$/s,
  )
  assert.not(err.includes('\x1b'), 'names do not control the terminal')
  assert.is(code, 1)
})

/** The most memory that an agent has had since the last time, and what it has now, in MiB. */
function memoryOf({ pid }: LocalAgent): { most: number; now: number } {
  const read = (name: string) =>
    Number(new RegExp(`${name}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) /
    1024
  const found = { most: read('VmHWM'), now: read('VmRSS') }
  writeFileSync(`/proc/${pid}/clear_refs`, '5')
  return found
}

e2e('100 MB go to another node and come back, and pass through the agents', async () => {
  sh(here, 'head -c 100000000 /dev/urandom >large')
  const before = cluster.agents.map(memoryOf)
  assert.equal(await cp('~/large', `web#${far}:`), done)
  assert.equal(await cp(`web#${far}:large`, '~/back'), done)
  assert.is(sh(here, 'cmp large back'), '')
  for (const [i, { most }] of cluster.agents.map(memoryOf).entries()) {
    const grown = most - before[i]!.now
    assert.ok(grown < 80, `${agent(i).name} took ${grown} MiB more`)
  }
})

function begin(from: string, to: string): { child: ChildProcess; ended: Promise<Ended> } {
  const env = { PATH: process.env.PATH, STARLING_API: agent(0).api }
  const child = spawn(program, ['cp', from, to], { env, stdio: ['pipe', 'ignore', 'pipe'] })
  const closed = new Promise<number | null>((resolve) => child.once('close', resolve))
  const ended = text(child.stderr!).then(async (err) => ({ code: await closed, out: '', err }))
  return { child, ended }
}

const unfinished = (directory: string) =>
  readdirSync(directory).filter((name) => name.startsWith('.starling-'))

/** Stops a copy in the middle, and lets it go on when `meanwhile` has happened. */
async function interrupt(name: string, meanwhile: () => Promise<void>): Promise<Ended> {
  writeFileSync(join(work[far]!, 'huge'), '')
  truncateSync(join(work[far]!, 'huge'), 1e9)
  const { child, ended } = begin(`web#${far}:huge`, join(here, name))
  await until(() => unfinished(here).length > 0, 'it is under way', boundMs)
  child.kill('SIGSTOP')
  await meanwhile()
  child.kill('SIGCONT')
  const outcome = await ended
  assert.equal([unfinished(here), readdirSync(here).includes(name)], [[], false])
  return outcome
}

async function killTask(): Promise<void> {
  const find = async () =>
    (await allocationsOf(agent(0), 'web')).find(({ slot }) => slot === far)!.tasks[0]!
  const { pid, restarts } = await find()
  process.kill(pid!, 'SIGKILL')
  const isBack = async () => {
    const now = await find()
    return now.state === 'running' && now.restarts > restarts
  }
  await until(isBack, 'it was restarted', boundMs)
}

e2e('a copy fails with its task, and leaves no half of a file', async () => {
  const { code, err } = await interrupt('from-task', killTask)
  assert.match(err, /^error: the task has ended before the copy was complete$/m)
  assert.is(code, 1)

  const { child, ended } = begin('-', `web#${far}:`)
  const archive = pack().on('error', () => undefined)
  archive
    .entry({ name: 'half', size: 1e9 })
    .on('error', () => undefined)
    .write(Buffer.alloc(1e6))
  archive.pipe(child.stdin!.on('error', () => undefined))
  await until(() => unfinished(work[far]!).length > 0, 'it is under way', boundMs)
  await killTask()
  const { err: said, code: refused } = await ended
  assert.match(said, /main has ended before the copy was complete$/m)
  assert.is(refused, 1)
  await until(() => unfinished(work[far]!).length === 0, 'nothing of it is left', boundMs)
  assert.not(readdirSync(work[far]!).includes('half'))
})

e2e('a file that is cut meanwhile does not take the place of an earlier copy', async () => {
  const [there, mine] = [join(work[far]!, 'rotated'), join(here, 'rotated')]
  const ways = [
    { source: there, copy: mine, from: `web#${far}:rotated`, to: mine },
    { source: mine, copy: there, from: mine, to: `web#${far}:rotated` },
  ]
  for (const { source, copy, from, to } of ways) {
    writeFileSync(copy, 'old')
    writeFileSync(source, '')
    // The rest of the file is sent all the same, as zeros, so that the files after it can follow.
    truncateSync(source, 1e8)
    const { child, ended } = begin(from, to)
    await untilPrecisely(() => unfinished(dirname(copy)).length > 0, 'it is under way', boundMs, 2)
    // Without the client the copy stands still soon.
    child.kill('SIGSTOP')
    truncateSync(source, 0)
    child.kill('SIGCONT')
    const { code, err } = await ended
    assert.match(
      err,
      /^error: 1 of the files could not be copied\n.*rotated: it was truncated while/,
    )
    assert.is(code, 1)
    assert.equal([readFileSync(copy, 'utf8'), unfinished(dirname(copy))], ['old', []])
  }
})

e2e('a command of a package gets files of the caller, and they go when it ends', async () => {
  for (const [name, text] of Object.entries({ 'one.txt': 'a', 'other/one.txt': 'abc' })) {
    mkdirSync(dirname(join(here, name)), { recursive: true })
    writeFileSync(join(here, name), text)
  }
  const run = (words: string) =>
    starling(agent(0), `package run web ${far} count ${words}`.replaceAll('~', here))
  const { code, out } = await run('@~/one.txt @~/other/one.txt')
  assert.match(out, /^ *1 files-\w+\/0\/one.txt\n *3 files-\w+\/1\/one.txt\n *4 total\n$/)
  assert.is(code, 0)
  const left = () => readdirSync(work[far]!).filter((name) => name.startsWith('files-'))
  assert.equal(left(), [])
  assert.match((await run('@~/none')).err, /there is no file .*none; write @@.* begins with @/)
  assert.match((await run('@@none')).err, /wc: '?@none/)
})

e2e('Ctrl-C leaves nothing behind', async () => {
  const { child, ended } = begin(`web#${far}:huge`, join(here, 'left'))
  await until(() => unfinished(here).length > 0, 'it is under way', boundMs)
  child.kill('SIGINT')
  assert.is((await ended).code, 130)
  assert.equal([unfinished(here), readdirSync(here).includes('left')], [[], false])
})

e2e('a copy fails with the agent of its task', async () => {
  const { code, err } = await interrupt('from-agent', () => agent(1).kill())
  assert.match(
    err,
    /^error: (node n2 was lost|the connection to node n2 was lost) before the copy/m,
  )
  assert.is(code, 1)
})

e2e.run()
