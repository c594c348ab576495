/** Working directories go once nobody needs them, and logs stay. The view is that of a real core. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { workCare } from '../../../../../node/tasks/runtime/process/work-care.ts'
import { taskPaths } from '../../../../../node/tasks/runtime/task-directory.ts'
import { reconcileOnce } from '../../../../../scripts/testbed/reconcile-once.ts'
import { Agents } from '../../../../../scripts/testbed/worlds/agents.ts'

const care = suite('runtime/process/work-care')
const data = mkdtempSync(join(tmpdir(), 'starling-work-'))
care.after(() => rmSync(data, { recursive: true }))

care('only what runs and what a batch has made keep their directories', async () => {
  const agents = new Agents()
  agents.start('a')
  agents.advance(20_000)
  const tasks = [{ name: 'main', process: { command: ['sleep', '1000'] } }]
  for (const id of ['runs', 'shrunk', 'deleted']) agents.submit('a', { id, tasks })
  agents.submit('a', { id: 'batch', type: 'batch', tasks })
  agents.advance(10_000)
  const view = () => agents.core('a').view()
  const all = view()
    .allocations()
    .map(({ body: { id, job } }) => ({
      id,
      job,
      ...taskPaths(data, { allocation: id, task: 'main' }),
    }))
  assert.is(all.length, 4)
  for (const { work, stdout } of all) {
    mkdirSync(work, { recursive: true })
    writeFileSync(stdout, 'said\n')
  }
  agents.exit('a', all.find(({ job }) => job === 'batch')!.id, 0)
  agents.submit('a', { id: 'shrunk', count: 0, tasks })
  agents.ask('a', { type: 'delete-job', job: 'deleted', ifMatch: null, copies: null })
  agents.advance(10_000)
  await reconcileOnce(workCare(data, view))
  const kept = all.filter(({ work }) => existsSync(work)).map(({ job }) => job)
  assert.equal(kept.sort(), ['batch', 'runs'])
  assert.ok(all.every(({ stdout }) => existsSync(stdout)))
})

care.run()
