/** The files that log collectors read. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CriLog } from '../../../../node/compat/kubernetes/logs/cri-log.ts'
import { makeLogDirectories } from '../../../../node/tasks/runtime/docker/log-mounts.ts'
import type { LogLine } from '../../../../node/tasks/runtime/runtime.ts'

const logs = suite<{ root: string }>('kubernetes/cri-log')
const names = { namespace: 'shop', pod: 'web-0', uid: 'u', container: 'main' }
const runOf = (restarts: number) => ({ restarts, id: String(restarts).repeat(64) })
const line = (time: number, text: string): LogLine => ({
  time,
  text,
  stream: 'stdout',
  position: '',
})

logs.before.each(async (context) => {
  context.root = mkdtempSync(join(tmpdir(), 'starling-cri-'))
  await makeLogDirectories(context.root)
})
logs.after.each(({ root }) => rmSync(root, { recursive: true }))

logs(
  'a restarted agent repeats no line, and loses none of the same millisecond',
  async ({ root }) => {
    const all = [line(1, 'a'), line(2, 'b'), line(2, 'b'), line(2, 'c'), line(3, 'd')]
    await new CriLog(root, names).append(all.slice(0, 3), runOf(0))
    const next = new CriLog(root, names)
    const since = await next.resume()
    await next.append(
      all.filter(({ time }) => time >= since!),
      runOf(0),
    )
    const link = join(root, 'containers', `web-0_shop_main-${runOf(0).id}.log`)
    assert.is(
      readFileSync(link, 'utf8'),
      all
        .map(({ time, text }) => `1970-01-01T00:00:00.00${time}000000Z stdout F ${text}\n`)
        .join(''),
    )
  },
)

logs('one full file and the previous run are kept', async ({ root }) => {
  const log = new CriLog(root, names)
  const filesIn = () => readdirSync(join(root, 'pods/shop_web-0_u/main')).sort()
  for (let i = 0; i < 3; i++) await log.append([line(i, 'x'.repeat(10 * 1024 * 1024))], runOf(0))
  await log.append([line(4, 'next')], runOf(1))
  assert.equal(filesIn(), ['0.log', '0.log.1', '1.log'])
  await log.append([line(5, 'next')], runOf(2))
  assert.equal(filesIn(), ['1.log', '2.log'])
})

logs.run()
