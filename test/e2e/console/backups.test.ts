/** The console cancels a stuck backup, gives the command for a restore, and shows its progress. */

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { run } from '../../../scripts/testbed/client/command-line.ts'
import { isRunning, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { S3Server, whyNoS3Server } from '../../../scripts/testbed/s3-server.ts'
import { skipIf } from '../../skip.ts'
import { cluster, complaints, consoleSuite, end, open, page } from './bed.ts'

const test = consoleSuite('backups', async () => {
  const volumes = [{ name: 'data', size: 1, snapshot: ['sleep', '600'] }]
  await cluster.agents[0]!.request('POST', '/v1/jobs', { ...sleeper('db', 1), volumes })
  await until(() => isRunning(cluster.agents[0]!, 'db', 1), 'the job runs', 60_000)
})

skipIf(whyNoS3Server(), test)('a stuck backup is named and cancelled', async () => {
  const s3 = new S3Server()
  await s3.start()
  try {
    const env = { STARLING_API: cluster.agents[0]!.api, ...s3.env }
    const { code, err } = await run(`backups set s3://acme --key ${join(s3.directory, 'key')}`, env)
    assert.is(code, 0, err)
    await open('backups')
    await page.getByText('Waiting for volume db/0:data').waitFor({ timeout: 120_000 })
    await page.getByRole('button', { name: 'Cancel backup' }).click()
    await page.getByText('cancelled while it waited for volume db/0:data').waitFor()
    assert.equal(complaints, [])
  } finally {
    await s3.stop()
  }
})

skipIf(whyNoS3Server(), test)(
  'the command on the page restores a job, which is shown',
  async () => {
    const s3 = new S3Server()
    await s3.start()
    const cli = async (words: string, input = ''): Promise<void> => {
      const line = words.replace('backup.key', join(s3.directory, 'key'))
      const { code, out, err } = await run(
        line,
        { STARLING_API: cluster.agents[0]!.api, ...s3.env },
        input,
      )
      assert.is(code, 0, out + err)
    }
    const hold = join(s3.directory, 'hold')
    const script = `trap 'while [ -e ${hold} ]; do sleep 0.1; done; exit' TERM; touch ready; sleep 3600 & wait`
    const checks = [
      { type: 'command', command: ['test', '-e', 'ready'], for: 'readiness', interval: '1s' },
    ]
    const tasks = [
      { name: 'main', process: { command: ['sh', '-c', script] }, stopGrace: '5m', checks },
    ]
    try {
      writeFileSync(hold, '')
      await cli('backups off')
      await cli(
        'run - --wait',
        JSON.stringify({ id: 'notes', volumes: [{ name: 'data', size: 1 }], tasks }),
      )
      await cli('backups set s3://acme/notes --key backup.key --cron @yearly --exclude db --wait')
      await open('backups')
      await page.getByRole('combobox', { name: 'Job', exact: true }).selectOption('notes')
      const command = await page.getByText('starling backups restore notes').textContent()
      const watch = async (): Promise<void> => {
        await page.getByText(/Restoring notes .* stopping instances/).waitFor({ timeout: 120_000 })
        await open('jobs/notes')
        await page.getByText('Restoring from a backup.').waitFor({ timeout: 120_000 })
        rmSync(hold)
      }
      await Promise.all([cli(`${command.replace('starling ', '')} --yes`), watch()])
      assert.equal(complaints, [])
    } finally {
      rmSync(hold, { force: true })
      await s3.stop()
    }
  },
)

test.run()
end.run()
