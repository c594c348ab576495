/** Placeholders in the tags of services. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import { tagsOf } from '../../../../protocol/records/job/tags.ts'

const tagged = suite('protocol/records/job/tags')

tagged('each instance has its own values in them', () => {
  const tags = [
    '{starling.slot}@{starling.node}:{starling.port.http}',
    '{starling.label.zone}',
    '\\{starling.slot}',
  ]
  const instance = { id: 'web.2.0a1b2c3d', slot: 2, ports: { http: 2001 } }
  const node = { name: 'n1', labels: { zone: 'eu' } }
  assert.equal(tagsOf({ tags }, instance, node), ['2@n1:2001', 'eu', '{starling.slot}'])
})

tagged('one that no agent could fill in is refused', () => {
  const tasks = [{ name: 't', process: { command: ['true'] }, ports: [{ name: 'http' }] }]
  const isAccepted = (name: string): boolean => {
    const services = [{ name: 'web', port: 'http', tags: [`{starling.${name}}`] }]
    return check(submittedJobSchema, { id: 'web', tasks, services }).ok
  }
  const names = ['port.http', 'label.zone', 'port.none', 'host', 'secret.key']
  assert.equal(names.map(isAccepted), [true, true, false, false, false])
})

tagged.run()
