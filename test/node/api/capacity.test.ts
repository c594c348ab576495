/** Plans and nodes report the capacity that placement really has. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Running, startApi } from './fixture.ts'

const capacity = suite('capacity')
let api: Running

capacity.before.each(async () => {
  api = await startApi()
})
capacity.after.each(() => api.close())

const tasks = [{ name: 'main', process: { command: ['serve'] } }]

capacity('a plan counts every instance that would wait', async () => {
  const { json } = await api.ask('POST', '/v1/plan', { id: 'many', count: 10_000, tasks })
  const placed = json.slots.filter(({ to }: { to?: string }) => to !== undefined).length
  assert.ok(placed > 0)
  assert.is(json.allocations.waiting, 10_000 - placed)
  assert.equal(json.notes, [])
})

capacity('a plan says how many instances it has not checked', async () => {
  const volumes = [{ name: 'data', size: 1 }]
  const { json } = await api.ask('POST', '/v1/plan', { id: 'many', count: 10_000, tasks, volumes })
  const placed = json.slots.filter(({ to }: { to?: string }) => to !== undefined).length
  assert.match(json.notes.join(), `up to ${10_000 - placed - json.allocations.waiting} more`)
})

capacity('a volume counts as allocated disk until it is deleted', async () => {
  const allocated = () =>
    api.cluster
      .view()
      .nodes()
      .reduce((sum, node) => sum + node.committed.disk, 0)
  api.cluster.leaveVolumes('db', 2)
  assert.is(allocated(), 200)
  await api.ask('DELETE', `/v1/volumes/${api.cluster.view().volumes()[0]!.id}`)
  api.cluster.until(() => api.cluster.view().volumes().length === 1, 'the volume is removed')
  assert.is(allocated(), 100)
})

capacity.run()
