/** A backup of one core is restored in another. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startable } from '../../../../node/cli/backup/startable.ts'
import { newKeyring } from '../../../../node/cluster/identity/keyring.ts'
import { type Item, itemSchema, itemsOf } from '../../../../node/features/backup/state/items.ts'
import { restore } from '../../../../node/features/backup/state/restore.ts'
import { checkBody } from '../../../../node/http/body.ts'
import { Sealer, sealedAs } from '../../../../node/tasks/secrets/sealer.ts'
import type { Command } from '../../../../protocol/contract/request.ts'
import { CoreBehind } from '../../core-behind.ts'

const backups = suite('backup')
const sealer = new Sealer(newKeyring())
const usual = { ifMatch: null, copies: null }

function submit(id: string, fields: object): Command {
  const tasks = [{ name: 'main', process: { command: ['true'] } }]
  return { type: 'submit-job', spec: { id, tasks, ...fields }, mode: 'create', ...usual }
}

const documents = [
  { name: 'web', body: { text: 'manifest' } },
  { name: 'k8s:secrets:a:b', body: sealer.seal(sealedAs('k8s:secrets:a:b'), 'hidden') },
]
const policy = { match: [{ key: 'tier', operator: 'exists' }], ingress: [] }
const restored = { isRestored: true, copies: null }
const commands: Command[] = [
  submit('web', { count: 1 }),
  { type: 'scale-job', job: 'web', count: 3, ...usual },
  submit('each', { type: 'system' }),
  submit('once', { type: 'batch' }),
  submit('nightly', { type: 'batch', schedule: { cron: '0 3 * * *' } }),
  { type: 'pause-job', job: 'nightly', paused: true, ...usual },
  submit('render', { type: 'batch', parameters: {}, count: 4 }),
  { type: 'dispatch-job', job: 'render', token: 'first', given: {}, copies: null },
  { type: 'set-variables', changes: { limit: '7' }, copies: null },
  { type: 'set-isolation', folder: 'shop/eu', isolation: { allow: ['blog'] }, ...restored },
  { type: 'set-network-policy', folder: 'shop/eu', name: 'closed', policy, ...restored },
  { type: 'set-network-policy', folder: '', name: 'closed', policy, ...restored },
  {
    type: 'set-secret',
    name: 'db',
    sealed: sealer.seal('db', 'hidden'),
    valueId: 'v',
    mode: 'create',
    ...usual,
  },
  { type: 'write-together', documents, steps: [], copies: null },
]
const old = new CoreBehind()
for (const command of commands) {
  const reply = await old.request(command)
  assert.ok(reply.ok, JSON.stringify(reply))
}
const file = JSON.stringify(itemsOf(old.view()))
const items: Item[] = JSON.parse(file).map((item: unknown) => checkBody('item', itemSchema, item))

async function restoreIn(core: CoreBehind, keys: Sealer): Promise<string[]> {
  const target = { view: () => core.view(), request: core.request.bind(core), sealer: keys }
  const outcomes: string[] = []
  for (const item of items)
    outcomes.push(`${item.name} ${await restore(item, target).catch(() => 'refused')}`)
  return outcomes
}

backups('has no runs and no secret in clear, and marks what would run again', () => {
  const jobs = items.flatMap((item) => (item.kind === 'job' ? `${item.name} ${item.runsOnce}` : []))
  assert.equal(jobs, ['each false', 'nightly false', 'once true', 'render false', 'web false'])
  assert.not.match(file, 'hidden')
  assert.is(items.filter(({ kind }) => kind === 'isolation' || kind === 'networkPolicy').length, 3)
})

backups('gives a new cluster all that the old one had, and replaces nothing', async () => {
  const core = new CoreBehind()
  await restoreIn(core, sealer)
  const opened = (each: Item) =>
    each.kind === 'secret' ? sealer.open(each.name, each.sealed) : each
  assert.equal(itemsOf(core.view()).map(opened), itemsOf(old.view()).map(opened))
  assert.equal([core.view().job('web')!.count, core.view().job('nightly')!.state], [3, 'paused'])
  await core.request({ type: 'set-variables', changes: { limit: '8' }, copies: null })
  await core.request({ type: 'delete-job', job: 'web', ...usual })
  assert.equal(
    (await restoreIn(core, sealer)).filter((each) => !each.endsWith('false')),
    ['web true'],
  )
  assert.is(core.view().variable('limit')!.value, '8')
})

backups('keeps the count of scheduled and parameterized jobs', async () => {
  const core = new CoreBehind()
  await restoreIn(core, sealer)
  assert.equal(
    ['nightly', 'render'].map((id) => core.view().job(id)!.spec.count),
    [1, 4],
  )
})

backups('replaces the count 0 that earlier releases saved for those jobs', async () => {
  const around = { saved: new Map(), stateOf: async () => undefined, newest: false, batches: false }
  for (const [name, count] of Object.entries({ nightly: 1, render: 1, web: 0 })) {
    const { spec } = old.view().job(name)!
    const job = { kind: 'job', name, runsOnce: false, isPaused: false } as const
    const { item, notes } = await startable({ ...job, spec: { ...spec, count: 0 } }, around)
    assert.equal(item, { ...job, spec: { ...spec, count } })
    assert.is(notes.length > 0, count !== 0)
  }
})

backups('a cluster with another key refuses only what is sealed', async () => {
  const outcomes = await restoreIn(new CoreBehind(), new Sealer(newKeyring()))
  assert.equal(
    outcomes.filter((each) => !each.endsWith('true')),
    ['db refused', 'k8s:secrets:a:b refused'],
  )
})

backups.run()
