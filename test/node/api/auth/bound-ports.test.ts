/** A port that is bound to an address of the node can take over its traffic, so that needs host access. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hostFieldsOf } from '../../../../node/api/auth/job-reach.ts'
import { taskSpec } from '../../../../scripts/testbed/task-spec.ts'

const bound = suite('node/api/auth/bound-ports')

bound('only the loopback address needs none', () => {
  const addresses = ['127.0.0.1', '::1', '192.0.2.1', '{starling.label.lan}']
  const ports = addresses.map((bind, i) => ({ name: `p${i}`, bind }))
  assert.equal(hostFieldsOf({ tasks: [taskSpec({ docker: { image: 'a' }, ports })] }), [
    'tasks[0].ports[2].bind',
    'tasks[0].ports[3].bind',
  ])
})

bound.run()
