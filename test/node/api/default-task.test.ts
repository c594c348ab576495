/** Which task `exec` and `cp` use if none is named. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultTaskOf } from '../../../node/api/find.ts'
import { serviceLabel } from '../../../node/compat/compose/stack.ts'

const defaults = suite('api/default-task')
const body = {
  job: 'shop/vpn',
  tasks: [{ name: 'vpn', role: 'sidecar' }, { name: 'app' }],
} as const

defaults('it is the main task, as in 5cfa0ea0, also if a sidecar has the name of the job', () => {
  assert.is(defaultTaskOf(body, {}), 'app')
})

defaults('in a Compose job it is the service that has the network', () => {
  assert.is(defaultTaskOf(body, { [serviceLabel]: 'vpn' }), 'vpn')
})

defaults.run()
