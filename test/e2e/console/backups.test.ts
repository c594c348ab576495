/** The console names a stuck backup, and cancels it. */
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

test.run()
end.run()
