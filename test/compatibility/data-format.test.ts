/** What a real agent does with a data directory that it cannot read whole. */
import { globSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openJournal } from '../../node/cluster/storage/journal.ts'
import { readable } from '../../node/cluster/storage/leveldb/inspect.ts'
import { dataFormat } from '../../node/data/formats/data-format.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { run, said, starling } from '../../scripts/testbed/client/command-line.ts'

const formats = suite('compatibility/data-format')
let cluster: LocalCluster
let agent: LocalAgent
const data = () => join(cluster.directory, 'n1')

// A recorded directory would give this agent the identity of one in stored.test.ts, which may run at the same time.
formats.before(async () => {
  cluster = await LocalCluster.start({ agents: 1, flags: ['--log', 'json'] })
  agent = cluster.agents[0]!
  await said(agent, 'quotas set shop --limit cpu=500')
  await said(agent, 'vars set shop/limit=100')
  await agent.terminate()
})
formats.after(() => cluster.stop())

function everything(): string[] {
  return ['.', ...globSync('**', { cwd: data() })].sort().map((path) => {
    const { size, mtimeMs, ctimeMs } = statSync(join(data(), path))
    return `${path} ${size} ${mtimeMs} ${ctimeMs}`
  })
}

const later = JSON.stringify({ format: dataFormat + 1, writtenBy: '9.0.0', fromFormat1: 'changed' })
const refused: [what: string, note: string, flag: string, says: RegExp][] = [
  ['a later format', later, '', /has format \d+.*Start Starling 9\.0\.0/],
  ['a later format, by --check', later, ' --check', /has format \d+/],
  [
    'a later format, saved by an editor',
    `\uFEFF{"format":99,"writtenBy":null}`,
    ' --check',
    /has format 99/,
  ],
  ['a format that cannot be read', '{"format":', '', /format\.json is damaged/],
]

for (const [what, note, flag, says] of refused)
  formats(`${what} is refused, and the directory stays untouched`, async () => {
    writeFileSync(join(data(), 'format.json'), note)
    const before = everything()
    const flags = `--data ${data()} --key ${cluster.keyFile} --names off --runtime process`
    const { code, err } = await run(`agent ${flags}${flag}`, {})
    assert.is(code, 2, err)
    assert.match(err, says)
    assert.equal(everything(), before)
  })

formats(
  'a record or a file that cannot be read is reported, and stays in the journal',
  async () => {
    writeFileSync(join(data(), 'format.json'), JSON.stringify({ format: dataFormat }))
    writeFileSync(join(data(), 'set-aside.json'), '{"renamed":[]}')
    const changed = await editJournal({
      'record/quota/shop#': (record) => ({ ...record, body: { limit: 'much' } }),
      'record/variable/shop%2Flimit#': ({ stamp, ...record }) => ({ ...record, time: stamp }),
    })
    agent.start()
    await cluster.whole()
    const logged = (code: string) =>
      agent
        .log()
        .split('\n')
        .flatMap((line) => (line.includes(`"code":"${code}"`) ? JSON.parse(line) : []))
    assert.equal(
      logged('unreadable-record').map(({ key }) => key),
      ['quota/shop', 'variable/shop%2Flimit'],
    )
    assert.equal(
      logged('unreadable-file').map(({ file }) => file),
      [join(data(), 'set-aside.json')],
    )
    const { findings } = JSON.parse((await starling(agent, 'doctor --json')).out)
    assert.ok(findings.some(({ cause }) => cause === 'unreadable-records'))
    const kept = readable(join(data(), 'journal'))
    assert.equal(
      changed.map((key) => kept.has(key)),
      [true, true],
    )
  },
)

formats('the trouble ends when those records are written again', async () => {
  await said(agent, 'quotas set shop --limit cpu=1000')
  await said(agent, 'vars set shop/limit=1')
  const isWell = async () =>
    (await agent.get<{ troubles?: string[] }>('/readyz')).troubles?.every(
      (each) => !each.startsWith('stored records'),
    ) ?? true
  await until(isWell, 'no trouble', 30_000)
})

formats('plan and run warn of a variable of env in an argument', async () => {
  const file = join(cluster.directory, 'job.json')
  const task = { name: 'main', process: { command: ['echo', 'argument-$A'] }, env: { A: 'b' } }
  writeFileSync(file, JSON.stringify({ id: 'warned', type: 'batch', tasks: [task] }))
  const warning = /tasks\[0\]\.process\.command\[1\]: the program gets \$A as it is written/
  assert.match(await said(agent, `plan ${file}`), warning)
  assert.match(await said(agent, `run ${file} --wait`), warning)
  assert.match(await said(agent, 'logs warned'), 'argument-$A')
})

/** Changes the entries whose keys begin in these ways. */
async function editJournal(edits: object): Promise<string[]> {
  const journal = await openJournal(data())
  const writes = []
  for await (const { key, value } of journal.entries())
    for (const [prefix, edit] of Object.entries(edits))
      if (key.startsWith(prefix)) writes.push({ key, value: edit(value) })
  await journal.write(writes)
  await journal.close()
  return writes.map(({ key }) => key)
}

formats.run()
