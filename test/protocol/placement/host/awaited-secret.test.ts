/** What becomes of a task whose secret was deleted, or does not open on this node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { Machine, spec, task } from '../../worlds/machine.ts'

const waiting = suite('placement/host/awaited-secret')
const id = 'web.0.00000000'
const password = kinds.secret.key('db')
const sealed = { sealed: { key: 'k', text: 'x' }, setBy: 'm1' }
const withSecret = task({ env: { PASSWORD: { secret: 'db' } } })

for (const type of ['batch', 'service'])
  waiting(`a ${type} waits for its secret, and that is no attempt`, () => {
    const machine = new Machine()
    machine.start()
    machine.put(password, sealed)
    machine.putJob(spec({ type, tasks: [withSecret], restart: { attempts: 1 } }))
    machine.run()
    machine.put(password, null)
    machine.exited(id, 1)
    assert.equal(machine.toDeadline().effects, [])
    assert.match(machine.body(id).reason!, /^secret db is not set/)
    assert.equal(machine.after(60_000), [])
    assert.is(machine.body(id).tries, type === 'batch' ? 1 : undefined)
    machine.put(password, sealed)
    assert.equal(machine.settle(), [`start-task ${id} server`])
    machine.started(id)
    assert.is(machine.body(id).reason, null)
  })

for (const code of ['secret-sealed', 'node-unable'])
  waiting(`a batch that meets ${code} here has not begun, and another node may try`, () => {
    const tasks = [task(), task({ name: 'other' })]
    const machine = new Machine()
    machine.start()
    machine.putJob(spec({ type: 'batch', tasks, restart: { attempts: 0 } }))
    machine.step((out) => machine.host.onPlaceRequest(machine.request(), machine.now, out))
    const refused = { code }
    machine.failed(`start-task ${id} server`, refused)
    machine.failed(`start-task ${id} other`, refused)
    machine.stopped(id, 'other')
    assert.equal([machine.body(id).state, machine.body(id).tries], ['failed', 0])
  })

waiting.run()
