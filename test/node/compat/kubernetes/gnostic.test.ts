import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeOpenApi } from '../../../../node/compat/kubernetes/schema/gnostic.ts'

const gnostic = suite('OpenAPI as protobuf')

const document = {
  swagger: '2.0',
  info: { title: 'T', version: 'v1' },
  paths: {
    '/a': {
      patch: {
        parameters: [{ name: 'dryRun', in: 'query', type: 'string' }],
        consumes: ['a/b'],
        responses: { 200: { description: 'OK' } },
        'x-a': 'patch',
      },
    },
  },
  definitions: {
    A: {
      description: 'An A',
      type: 'object',
      required: ['list'],
      properties: {
        list: { type: 'array', items: { $ref: '#/A' } },
        map: { additionalProperties: { type: 'integer', format: 'int32' } },
      },
      'x-b': [1],
    },
  },
}

/** An independent encoder wrote this for the document. */
const recorded = Buffer.from(
  `CgMyLjASBwoBVBICdjFCURJPCgIvYRJJQkc6A2EvYkIdChsSGRoXEgVxdWVyeSIGZHJ5UnVuMgZzdHJpbmdKDwoNCgMyMDASBgoE
CgJPS2oQCgN4LWESCRIHInBhdGNoIkpwCm4KAUESaSIEQW4gQZoBBGxpc3SyAQgKBm9iamVjdMoBPwocCgRsaXN0EhSyAQcKBWFy
cmF5ugEHCgUKAyMvQQofCgNtYXASGKoBFQoTEgVpbnQzMrIBCQoHaW50ZWdlcvoBDAoDeC1iEgUSA1sxXQ==`,
  'base64',
)

gnostic('every kind of field keeps its bytes', () => {
  assert.is(Buffer.from(encodeOpenApi(document)).toString('hex'), recorded.toString('hex'))
})

gnostic.run()
