import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { describeApi } from '../../../node/http/openapi.ts'
import { route } from '../../../node/http/route.ts'
import type { Document } from '../api/described.ts'

const openapi = suite('http/openapi')

openapi('a parameter in a path keeps its whole name', () => {
  const path = '/v1/files/:sha256/:partId'
  const routes = [route({ method: 'GET', path, summary: '', answers: {}, handle: () => ({}) })]
  const { paths } = describeApi(routes, '1') as unknown as Document
  assert.equal(Object.keys(paths), ['/v1/files/{sha256}/{partId}'])
  const names = Object.values(paths)[0]!.get!.parameters.map(({ name }) => name)
  assert.equal(names, ['sha256', 'partId'])
})

openapi.run()
