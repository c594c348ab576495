/** The names of all services come from jobs and from documents, and a read does not list them anew. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { kinds } from '../../../protocol/records/kinds.ts'
import { servicePrefix } from '../../../protocol/records/service-documents.ts'
import { serviceNamesOf } from '../../../protocol/views/service.ts'
import { spec, task } from '../worlds/machine.ts'
import { Stage } from '../worlds/stage.ts'

const names = suite('discovery/service-names')

function offer(stage: Stage, id: string, name: string): void {
  const tasks = [task({ ports: [{ name: 'http' }] })]
  stage.putJob(spec({ id, count: 0, tasks, services: [{ name, port: 'http' }] }))
}

function write(stage: Stage, name: string, isThere = true): void {
  const text = JSON.stringify({ born: 0, ports: [{ listen: 80 }], targets: [] })
  stage.put(kinds.document.key(servicePrefix + name), isThere ? { text } : null)
}

names('offered and written services are sorted into one list, each once', () => {
  const stage = Stage.of(1)
  const listed = (prefix = '') => serviceNamesOf(stage.inventory, prefix)
  offer(stage, 'shop/a', 'web')
  write(stage, 'shop/web')
  write(stage, 'shop/db')
  write(stage, 'zoo')
  assert.equal(listed(), ['shop/db', 'shop/web', 'zoo'])
  offer(stage, 'b', 'api')
  write(stage, 'shop/db', false)
  write(stage, 'shop/web', false)
  assert.equal(listed(), ['api', 'shop/web', 'zoo'])
  assert.equal(listed('shop/'), ['shop/web'])
})

names('the list stays the same array until a name comes or goes', () => {
  const stage = Stage.of(1)
  offer(stage, 'a', 'web')
  write(stage, 'db')
  const before = serviceNamesOf(stage.inventory, '')
  write(stage, 'db')
  assert.is(serviceNamesOf(stage.inventory, ''), before)
})

names.run()
