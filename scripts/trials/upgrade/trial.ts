/**
 * Four machines with systemd go from an earlier commit to this checkout, on to a made-up next version, and all the way
 * back, while a client uses them. Versions that are broken in various ways have to be taken back by the canary.
 */
import assert from 'node:assert/strict'
import { until } from '../../cluster/cluster.ts'
import { shell, withMachines } from '../install/bed.ts'
import { machines, UpgradeBed } from './bed.ts'
import { home, makeReleases } from './releases.ts'

const all = (version: string) => machines.map(() => version)
const upgrade = (words: string) => `starling upgrade ${words} --yes --watch 5s`

export async function tryUpgrade(): Promise<boolean> {
  await makeReleases()
  shell(`cp load.py site.yaml broken.sh ../install/web.yaml ${home}/`, import.meta.dirname)
  await withMachines(machines.length, async (directory) => {
    const bed = new UpgradeBed(directory)
    const there = [begin, toThisVersion, toNext]
    for (const story of [...there, backFromNext, wrongSetting, brokenVersions, backToBefore])
      await story(bed).catch((error) => bed.failWithLogs(error))
    await bed.expectAllJobs()
  })
  return true
}

function settingsOf(machine: number): string {
  return `--listen 0.0.0.0:4601 --api 0.0.0.0:4600${machine > 1 ? ' --join 10.66.0.1:4601' : ''}`
}

function startBefore(bed: UpgradeBed, machine: number): void {
  const agent = `/trial/upgrade/before/bin/starling agent --data /var/lib/starling --on-stop keep`
  const unit = `--collect --unit before-$RANDOM --property KillMode=process --setenv HOME=/root`
  bed.on(machine, `systemd-run ${unit} ${agent} ${settingsOf(machine)}`)
}

async function begin(bed: UpgradeBed): Promise<void> {
  const key = bed.on(1, 'starling init /root/key >/dev/null; cat /root/key')
  for (const machine of machines) {
    const script = `umask 077; mkdir /var/lib/starling; printf %s '${key}' >/var/lib/starling/cluster.key
      starling token --data /var/lib/starling >/root/token`
    bed.on(machine, script)
    startBefore(bed, machine)
  }
  await bed.agree(all('0.1.0'))
  const script = `printf swordfish | starling secret set password
    starling run web.yaml --wait && starling run site.yaml --wait`
  bed.on(1, script)
  const [address] = /10\.(9[6-9]|1[01]\d)\.\d+\.\d+/.exec(bed.on(1, 'starling services site'))!
  await until(() => bed.attempt(1, `curl -f ${address}`).status === 0, 'the site answers', 60_000)
  const agents = machines.map((machine) => `10.66.0.${machine}`).join(' ')
  bed.on(1, `systemd-run --unit load python3 $PWD/load.py ${address} $STARLING_TOKEN ${agents}`)
  bed.rememberTasks()
}

/** Half of the machines get the deb, and the others the single file. */
async function toThisVersion(bed: UpgradeBed): Promise<void> {
  for (const machine of machines) {
    const format = machine % 2 === 0 ? 'run' : 'deb'
    const script = `sh 1.0.0/install.sh --no-start --format ${format} ${settingsOf(machine)}
      systemctl daemon-reload && systemctl stop 'before-*' && systemctl start starling`
    bed.on(machine, script)
    // The earlier commit must accept a record that this one writes.
    bed.on(machine, 'starling join-command')
    await bed.agree(machines.map((each) => (each <= machine ? '1.0.0' : '0.1.0')))
  }
  bed.expectUnnoticed('from the earlier commit to this checkout, one machine after the other')
}

async function toNext(bed: UpgradeBed): Promise<void> {
  bed.on(1, upgrade('1.1.0 --from 1.1.0 --canary m2 --canary-only'))
  bed.on(2, 'starling vars set greeting word=hello')
  await bed.agree(['1.0.0', '1.1.0', '1.0.0', '1.0.0'])
  expectNewRecords(bed)
  bed.expectUnnoticed('old agents keep the records and fields of the canary')
  bed.on(3, 'systemd-run --unit files python3 -m http.server --directory $PWD 8000')
  await until(() => bed.attempt(1, 'curl -f 10.66.0.3:8000').status === 0, 'a server is up', 60_000)
  bed.on(1, upgrade('1.1.0 --from http://10.66.0.3:8000/1.1.0'))
  await bed.agree(all('1.1.0'))
  bed.expectUnnoticed('on to the next version')
}

function expectNewRecords(bed: UpgradeBed): void {
  const snapshot = bed.on(4, 'api /v1/snapshot')
  for (const text of ['echo/greeting%2Fword', '"colour":"red"'])
    assert.ok(snapshot.includes(text), text)
  assert.match(bed.on(4, 'starling vars get greeting/word'), /hello/)
}

async function backFromNext(bed: UpgradeBed): Promise<void> {
  const job = (fields: string) =>
    `echo '{ id: new, count: 0, ${fields} tasks: [{ name: a, process: { command: [x] } }] }' | starling run -y -`
  bed.on(1, job('budget: 1,'))
  expectFailure(bed, upgrade('1.0.0'), /could not read the jobs new.*the node rolled back/)
  await bed.agree(all('1.1.0'))
  bed.on(1, job(''))
  bed.on(1, upgrade('1.0.0 --parallel 2'))
  await bed.agree(all('1.0.0'))
  expectNewRecords(bed)
  bed.expectUnnoticed('back from the next version, once no job has its new field')
}

function expectFailure(bed: UpgradeBed, script: string, reason: RegExp): void {
  const { status, stdout, stderr } = bed.attempt(1, script)
  assert.equal(status, 1, stdout + stderr)
  assert.match(stdout, reason)
}

const later = (code: string) => `setTimeout(() => { ${code} }, 10_000)`

/** Each is what the agent does wrong, the code that does it, and what the operator is told. */
const faults: readonly (readonly [string, string, RegExp])[] = [
  ['cannot start', 'console.error("no such setting"); process.exit(2)', /start: no such setting/],
  ['hangs at its start', 'for (;;) Atomics.wait(memory, 0, 0)', /did not answer within 20 s/],
  ['crashes later', later('process.kill(process.pid, "SIGKILL")'), /new agent exited/],
  ['freezes later', later('Atomics.wait(memory, 0, 0)'), /did not answer for 10 s/],
  ['cannot be reached', 'process.argv.push("--listen", "0.0.0.0:4777")', /agent was unreachable/],
]

/** The canary has the strict slot, whose guard waits for an agent for the shortest time. */
async function brokenVersions(bed: UpgradeBed): Promise<void> {
  const canary = bed.get<{ items: { node: string }[] }>(1, '/v1/allocations?job=web').items[0]!.node
  for (const [what, code, reason] of faults) {
    const whole = `const memory = new Int32Array(new SharedArrayBuffer(4)); ${code}`
    bed.on(1, `./broken.sh /root/broken 1.2.0 '${whole}'`)
    expectFailure(
      bed,
      `starling upgrade 1.2.0 --from /root/broken --canary ${canary} --yes`,
      reason,
    )
    await bed.agree(all('1.0.0'))
    bed.expectUnnoticed(`a canary that ${what} goes back`, { wasKilled: true })
  }
}

async function wrongSetting(bed: UpgradeBed): Promise<void> {
  bed.on(2, 'echo "lables: a=b" >>/etc/starling/agent.yaml')
  expectFailure(bed, upgrade('1.1.0 --canary m2'), /nothing was changed.*unknown setting lables/)
  bed.on(2, 'sed -i /lables/d /etc/starling/agent.yaml')
  bed.expectUnnoticed('an agent with a mistake in its settings is not stopped')
}

async function backToBefore(bed: UpgradeBed): Promise<void> {
  for (const machine of machines) {
    bed.on(machine, 'systemctl stop starling')
    startBefore(bed, machine)
    await bed.agree(machines.map((each) => (each <= machine ? '0.1.0' : '1.0.0')))
  }
  bed.expectUnnoticed('back to the earlier commit')
}
