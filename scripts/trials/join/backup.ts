/** A cluster is lost, and another machine goes on with its key and its backup. */
import assert from 'node:assert/strict'
import { until } from '../../cluster/cluster.ts'
import { type Machine, passed } from './bed.ts'

const secret = { kind: 'Secret', apiVersion: 'v1', metadata: { name: 'k' }, stringData: { a: 'b' } }
const secrets = '127.0.0.1:4600/api/v1/namespaces/default/secrets'

export async function tryBackup(machines: readonly Machine[]): Promise<void> {
  const [old, next] = machines as [Machine, Machine]
  old.start('starling agent')
  await old.says(/agent is up/)
  await old.type('printf sesame | starling secret set db')
  await old.type("starling run --id app --secret WORD=db -- sh -c 'echo $WORD; exec sleep 600'")
  await old.type(
    `curl -sf ${secrets} -H content-type:application/json -d '${JSON.stringify(secret)}'`,
  )
  await old.type(
    `cd ${next.home} && starling backup shop.tar && cp ~/.starling/cluster.key shop.key`,
  )
  await old.ended('SIGTERM')

  next.start('starling agent --key shop.key --listen 0.0.0.0:4601')
  await next.says(/agent is up/)
  passed(await next.type('starling restore shop.tar'))
  const hasSecret = async () => /sesame/.test(await next.type('starling logs app').catch(() => ''))
  await until(hasSecret, 'the restored job has its secret', 120_000, 500)
  assert.equal(JSON.parse(await next.type(`curl -sf ${secrets}/k`)).data.a, btoa('b'))
  assert.match(await next.type('starling restore shop.tar'), /^restored: nothing\n/)
  passed('the job runs with its secret, the manifest is back, and a second restore changes nothing')
}
