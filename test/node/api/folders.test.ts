/** Jobs in folders: in a path the `/` of an id is written `%2F`, and lists can be those of a folder. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Running, startApi, webJob } from './fixture.ts'

const folders = suite('folders')
let api: Running

folders.before.each(async () => {
  api = await startApi()
  for (const id of ['shop', 'shop/cart', 'shop/eu/cart', 'shop2/cart'])
    assert.is((await api.ask('POST', '/v1/jobs', webJob({ id, count: 1 }))).status, 201)
})

folders.after.each(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

async function idsOf(path: string): Promise<string[]> {
  const { status, text, json } = await api.ask('GET', path)
  assert.is(status, 200, text)
  return json.items.map((item: { id: string; job?: string }) => item.job ?? item.id)
}

folders('every route of a job takes an id with a folder', async () => {
  const body = webJob({ id: 'shop/cart', count: 1 })
  const calls: [method: string, path: string, body?: object][] = [
    ['GET', ''],
    ['GET', '/allocations'],
    ['GET', '/history'],
    ['GET', '/why'],
    ['POST', '/plan', body],
    ['POST', '/scale', { count: 2 }],
    ['PUT', '', body],
    ['DELETE', ''],
  ]
  for (const [method, path, sent] of calls) {
    const answer = await api.ask(method, `/v1/jobs/shop%2Fcart${path}`, sent)
    assert.is(answer.status, 200, `${method} ${path}: ${answer.text}`)
  }
  assert.equal(await idsOf('/v1/jobs'), ['shop', 'shop/eu/cart', 'shop2/cart'])
})

folders('the address of a new job leads to it', async () => {
  const made = await api.ask('POST', '/v1/jobs', webJob({ id: 'my/web' }))
  const location = made.headers.get('location')!
  assert.is(location, '/v1/jobs/my%2Fweb')
  assert.is((await api.ask('GET', location)).json.id, 'my/web')
})

folders('a folder has what is in the folders within it', async () => {
  for (const list of ['/v1/jobs', '/v1/allocations']) {
    assert.equal(await idsOf(`${list}?folder=shop`), ['shop/cart', 'shop/eu/cart'])
    assert.equal(await idsOf(`${list}?folder=shop/eu/`), ['shop/eu/cart'])
    assert.equal(await idsOf(`${list}?folder=nowhere`), [])
  }
  const wrong = await api.ask('GET', '/v1/jobs?folder=/')
  assert.equal([wrong.status, wrong.json.errors[0].path], [400, '?folder'])
})

folders('whoever writes the / as it is learns how it is written', async () => {
  const { status, json } = await api.ask('GET', '/v1/jobs/shop/cart')
  assert.is(status, 404)
  assert.match(json.detail, /written %2F/)
})

folders('whoever names a folder as a job learns what is in it', async () => {
  await api.ask('DELETE', '/v1/jobs/shop')
  const calls: [method: string, path: string, body?: object][] = [
    ...['', '/allocations', '/history', '/why'].map((end): [string, string] => ['GET', end]),
    ['POST', '/scale', { count: 2 }],
    ['DELETE', ''],
  ]
  const details = {
    'shop%2Feu': /^no job shop\/eu, but the folder shop\/eu\/ has 1 job: .*shop\/eu\/cart/,
    'shop%2Feu%2F': /^shop\/eu\/ is a folder with 1 job, .* such as shop\/eu\/cart$/,
  }
  for (const [id, detail] of Object.entries(details))
    for (const [method, path, sent] of calls) {
      const { status, json } = await api.ask(method, `/v1/jobs/${id}${path}`, sent)
      assert.is(status, 404, `${method} ${path}`)
      assert.match(json.detail, detail)
    }
  const wrong = await api.ask('GET', '/v1/jobs/Shop')
  assert.match(wrong.json.detail, /^no job can be called "Shop": it must be lower-case letters/)
})

folders('an id that no job can have is refused with the rule', async () => {
  const { status, json } = await api.ask('POST', '/v1/jobs', webJob({ id: 'shop/7' }))
  assert.is(status, 422)
  assert.equal(json.errors, [
    { path: 'id', message: 'the part 7 must not be only digits: a number is an instance index' },
  ])
})

folders.run()
