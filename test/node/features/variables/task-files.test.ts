/** Files that follow a variable while their task runs. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ControllerSet } from '../../../../node/base/controller/controller-set.ts'
import { TaskFiles } from '../../../../node/features/variables/task-files.ts'
import type { PlacedTask } from '../../../../node/tasks/runtime/environment.ts'
import { taskSpec } from '../../../../scripts/testbed/task-spec.ts'
import { until } from '../../tasks/runtime/fixture.ts'

const files = suite('files of tasks')

/** Changes the variable of a task that has run for less than `settleMs` since its start, or for longer. */
async function changesOf(
  settleMs: number,
  isOver: (acts: string[]) => boolean,
  more = { text: '', before: {} },
): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), 'starling-files-'))
  const acts: string[] = []
  let value = 'one'
  const nothing = () => {
    throw new Error('the files have no secrets')
  }
  const node = `${process.pid}${Math.min(settleMs, 1)}`
  const end = () => {
    taskFiles.unwatch({ allocation: 'a', task: 'main' })
    taskFiles.forget({ allocation: 'a', task: 'main' })
  }
  const taskFiles = new TaskFiles({
    view: () => ({ secret: () => undefined, variable: () => ({ value }) as never }),
    secrets: { valueOf: nothing, open: nothing, renewed: nothing, accountOf: nothing },
    runtimes: {
      // The task has no handler, so the signal ends it.
      async signal(_, signal) {
        acts.push(signal)
        end()
      },
      writeTexts: async (_, texts) =>
        void acts.push(...texts.map(({ path, text }) => `${path}=${text}`)),
    },
    node,
    dataDir: folder,
    warn: (text) => acts.push(text),
    settleMs,
  })
  const text = '{starling.var.limit}'
  const task = taskSpec({
    process: { command: ['sleep', '100'] },
    files: [
      { path: 'heard', text: text + more.text, template: true, onChange: 'signal' },
      { path: 'read', text, onChange: 'nothing' },
    ],
  })
  const place = { allocation: 'a', job: 'job', slot: 0, ports: {}, node: 'n1', host: '127.0.0.1' }
  const placed: PlacedTask = { ...place, task }
  new ControllerSet(console).run(taskFiles.controller)
  try {
    await taskFiles.prepare(taskFiles.complete({ ...placed, ...more.before }))
    taskFiles.watch(() => placed)
    value = 'two'
    await until(() => isOver(acts), 'the files have changed')
  } finally {
    taskFiles.controller.stop()
    await taskFiles.controller.idle()
    rmSync(folder, { recursive: true })
  }
  if (!acts.includes('SIGHUP')) end()
  assert.not.ok(existsSync(`/dev/shm/starling-${node}`), 'an ended task leaves no files')
  return acts
}

files('a task gets a signal with its new file, but not while it may lack a handler', async () => {
  const [settled, fresh] = await Promise.all([
    changesOf(0, (acts) => acts.includes('SIGHUP')),
    changesOf(1e9, (acts) => acts.length > 0),
  ])
  assert.equal(settled, ['heard=two', 'read=two', 'SIGHUP'])
  assert.equal(fresh, ['read=two'])
})

files('a file stays as it is while one of its placeholders has no value', async () => {
  const values = {
    'endpoints.db': { endpoints: { db: '127.0.0.1:5432' } },
    'service.db': { services: { db: '127.0.0.1:5432' } },
    'label.zone': { labels: { zone: 'a' } },
  }
  for (const [name, before] of Object.entries(values)) {
    const more = { text: ` {starling.${name}}`, before }
    assert.equal(await changesOf(0, (acts) => acts.length > 0, more), ['read=two'])
  }
})

files('a placeholder in an unused branch of a template needs no value', async () => {
  const text = '{{ if service "db" }} at {starling.service.db}{{ else }} down{{ end }}'
  const acts = await changesOf(0, (acts) => acts.length > 0, { text, before: {} })
  assert.is(acts[0], 'heard=two down')
})

files.run()
