/** A page costs what it returns, and long lists take turns with other work. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { forEachInSlices } from '../../../node/base/slices.ts'
import { jsonOfList } from '../../../node/http/long-lists.ts'
import { lazyPage } from '../../../node/http/page.ts'
import { byTerms } from '../../../protocol/placement/state/job-index.ts'
import { TestCluster } from './cluster.ts'
import { startApi } from './fixture.ts'

const test = suite('long lists')

test('the pages of a lazy list have each item once', async () => {
  const groups = fc.dictionary(fc.constantFrom(...'abcdefg'), fc.nat(4))
  const property = fc.property(groups, fc.integer({ min: 1, max: 5 }), async (sizes, limit) => {
    const names = Object.keys(sizes).sort()
    const itemsOf = (name: string) => Array.from({ length: sizes[name] }, (_, i) => [name, i])
    const list = { names, itemsOf, keyOf: (item) => item }
    const found = []
    let cursor: string | undefined
    do {
      const page = await lazyPage(list, { limit, cursor }, (item) => item)
      assert.ok(page.cursor === undefined || page.items.length === limit)
      found.push(...page.items)
      cursor = page.cursor
    } while (cursor !== undefined)
    assert.equal(found, names.flatMap(itemsOf))
  })
  await fc.assert(property)
})

test('JSON that is written in pieces is the same', async () => {
  for (const length of [0, 1, 100, 101, 250]) {
    const items = Array.from({ length }, (_, i) => ({ text: `ü"${i}` }))
    for (const list of [items, { items }, { items, cursor: ']}' }])
      assert.equal(JSON.parse(String(await jsonOfList(list))), list)
  }
})

test('other work runs while a long read goes on', async () => {
  let hasRun = false
  setImmediate(() => {
    hasRun = true
  })
  function* untilOtherWork() {
    for (let i = 0; !hasRun; i++) {
      assert.ok(i < 1e9, 'the read never paused')
      yield i
    }
  }
  await forEachInSlices(untilOtherWork(), () => undefined)
  assert.ok(hasRun)
})

test('requests build the views of only the jobs that they return', async () => {
  const { cluster, ask, close } = await startApi(['n1'])
  try {
    const tasks = [{ name: 'main', process: { command: ['serve'] }, ports: [{ name: 'http' }] }]
    for (let i = 100; i < 250; i++) {
      const spec = {
        id: `shop/j${i}`,
        count: 0,
        tasks,
        services: [{ name: `s${i}`, port: 'http' }],
      }
      cluster.request({ type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: 1 })
    }
    const view = cluster.view()
    let built = 0
    const { job, jobs } = view
    view.job = (id) => {
      built++
      return job(id)
    }
    view.jobs = (isWanted) => {
      const all = jobs(isWanted)
      built += all.length
      return all
    }
    const requests: [string, string, number, object?][] = [
      ['GET', '/v1/jobs?limit=5', 200],
      ['GET', '/v1/jobs?limit=5&folder=shop', 200],
      ['GET', '/v1/jobs/j100', 404],
      ['GET', '/v1/jobs/shop', 404],
      ['GET', '/v1/deployments?limit=5', 200],
      ['GET', '/v1/secrets', 200],
      ['PUT', '/v1/secrets/key', 201, { value: 'x' }],
      ['DELETE', '/v1/jobs/shop%2Fj249', 200],
    ]
    for (const [method, path, status, body] of requests) {
      built = 0
      assert.is((await ask(method, path, body)).status, status, path)
      assert.ok(built <= 6, `${method} ${path} built ${built} jobs`)
    }
    const { json, headers } = await ask('GET', '/v1/jobs?limit=120')
    assert.match(headers.get('content-type'), 'application/json')
    assert.equal([json.items.length, json.items.at(-1).id], [120, 'shop/j219'])
    const rest = await ask('GET', `/v1/jobs?cursor=${json.cursor}`)
    assert.equal([rest.json.items.length, rest.json.cursor], [29, undefined])
  } finally {
    await close()
  }
})

test('requests build the views of only the nodes that they return', async () => {
  const { cluster, ask, close } = await startApi(['n1', 'n2', 'n3'])
  try {
    const view = cluster.view()
    const briefs = view.nodes().map(({ id, state, body, linked }) => ({ id, state, body, linked }))
    assert.equal(view.nodeBriefs(), briefs)
    view.nodes = () => assert.unreachable('it has built all nodes') as never
    const first = (await ask('GET', '/v1/nodes?limit=2')).json
    const rest = (await ask('GET', `/v1/nodes?cursor=${first.cursor}`)).json
    assert.equal(
      [...first.items, ...rest.items].map(({ name }) => name),
      ['n1', 'n2', 'n3'],
    )
    assert.equal((await ask('GET', '/v1/nodes/n3')).json, rest.items[0])
  } finally {
    await close()
  }
})

test('an index that is built in steps has the changes between them', () => {
  const cluster = new TestCluster(['n1'])
  const tasks = [{ name: 'main', process: { command: ['serve'] } }]
  const submit = (id: string, priority: number) => cluster.submit({ id, count: 0, priority, tasks })
  const remove = (job: string) =>
    cluster.apply({ type: 'delete-job', job, ifMatch: null, copies: 1 })
  for (const id of 'abcdef') submit(id, 1)
  let visits = 0
  const kind = byTerms(({ id, spec }) => {
    visits++
    return [`${id} ${spec.priority}`]
  })
  const view = cluster.view()
  const steps = view.indexSteps(kind)[Symbol.iterator]()
  steps.next()
  steps.next()
  assert.is(visits, 2)
  for (const id of 'aeg') submit(id, 2)
  for (const id of 'bf') remove(id)
  steps.next()
  assert.equal(view.index(kind).terms(), ['a 2', 'c 1', 'd 1', 'e 2', 'g 2'])
  assert.equal([steps.next().done, [...view.indexSteps(kind)]], [true, []])
})

test.run()
