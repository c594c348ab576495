/** Custom resources: their kinds, their objects, one object, and what a token with folders sees of them. */
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { cluster, complaints, consoleSuite, hasTitle, menuLink, open, page, says } from './bed.ts'
import { barriersOf } from './page-checks.ts'

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const spec = { size: 3, note: '<img src=x>\nsecond line' }

async function create(path: string, body: object): Promise<{ token?: string }> {
  const answer = await cluster.agents[0]!.request('POST', path, body)
  assert.ok(answer.ok, await answer.clone().text())
  return (await answer.json()) as { token?: string }
}

function definition(kind: string, scope: string): object {
  const plural = `${kind.toLowerCase()}s`
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
    additionalPrinterColumns: [
      { name: 'Size', type: 'integer', jsonPath: '.spec.size' },
      { name: 'Note', type: 'string', jsonPath: '.spec.note', priority: 1 },
    ],
  }
  return {
    metadata: { name: `${plural}.example.com` },
    spec: { group: 'example.com', scope, names: { kind, plural }, versions: [version] },
  }
}

const test = consoleSuite('resources', async () => {
  await create(definitions, definition('Widget', 'Namespaced'))
  await create(definitions, definition('Gadget', 'Cluster'))
  const object = (kind: string) => ({
    apiVersion: 'example.com/v1',
    kind,
    metadata: { name: 'first' },
    spec,
  })
  await create('/apis/example.com/v1/gadgets', object('Gadget'))
  for (const name of ['toys', 'tools']) {
    await create('/api/v1/namespaces', { metadata: { name } })
    await create(`/apis/example.com/v1/namespaces/${name}/widgets`, object('Widget'))
  }
})

function follow(name: string): Promise<void> {
  return page.getByRole('link', { name, exact: true }).click()
}

async function shownObject() {
  return parse((await page.locator('pre.cmd').textContent())!)
}

test('a kind leads to its objects with their printer columns, and to one as YAML', async () => {
  await open('')
  await menuLink('Custom resources').click()
  await says('2 custom kinds.')
  assert.equal(await barriersOf(page), [])
  await follow('Widget')
  await says('2 Widget objects.')
  const cells = await page.locator('th, td').allTextContents()
  assert.equal(cells, ['Name', 'Size', 'tools/first', '3', 'toys/first', '3'])
  assert.equal(await barriersOf(page), [])
  await follow('toys/first')
  await hasTitle('toys/first')
  const { kind, metadata, spec: shown } = await shownObject()
  assert.equal([kind, metadata.managedFields, shown], ['Widget', undefined, spec])
  assert.equal(await barriersOf(page), [])
  await open('resources/gadgets.example.com')
  await follow('first')
  assert.is((await shownObject()).kind, 'Gadget')
  await open('resources')
  await follow('gadgets.example.com')
  assert.is((await shownObject()).spec.scope, 'Cluster')
  assert.equal(complaints, [])
})

test('a token with folders sees only the objects in them', async () => {
  const { token } = await create('/v1/tokens', { name: 'toys', role: 'read', folders: ['toys'] })
  await page.evaluate((text) => sessionStorage.setItem('starling-token', text), token!)
  try {
    await open('resources/widgets.example.com')
    await says('1 Widget object.')
    await follow('toys/first')
    assert.is((await shownObject()).metadata.namespace, 'toys')
    for (const address of ['widgets.example.com/tools/first', 'gadgets.example.com']) {
      await open(`resources/${address}`)
      await says(/^Cannot load/)
      await page.getByText(/is forbidden.*the token is for/).waitFor()
    }
  } finally {
    await page.evaluate(() => sessionStorage.clear())
    await open('')
    // The browser complains of the refusals.
    complaints.length = 0
  }
})

test.run()
