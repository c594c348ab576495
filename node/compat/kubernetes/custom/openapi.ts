/**
 * The OpenAPI v3 documents of custom kinds. One may have megabytes, so it is written in slices and not kept. Clients
 * keep it by its hash.
 */
import { createHash } from 'node:crypto'
import { forEachInSlices } from '../../../base/slices.ts'
import { definitionsOf, groupVersionKind, referenceTo } from '../schema/definitions.ts'
import { info, type OpenApiAnswer, pathsOf } from '../schema/openapi.ts'
import { metadataShape } from '../schema/types.ts'
import type { Version } from './catalog.ts'

export function hashOfVersions(versions: Iterable<Version>): string {
  const hash = createHash('sha256')
  for (const { resource, schema } of versions)
    hash.update(`${resource.plural} ${resource.kind} ${resource.isGlobal} ${schema.digest}\n`)
  return hash.digest('hex')
}

export async function documentOfVersions(versions: readonly Version[]): Promise<OpenApiAnswer> {
  const kinds = versions.map(({ resource }) => ({ ...resource, namespaced: !resource.isGlobal }))
  const shared = definitionsOf([], 'v3', [metadataShape.type])
  const outline = {
    openapi: '3.0.0',
    info,
    paths: pathsOf(kinds, 'v3'),
    components: { schemas: shared },
  }
  const end = '}}}'
  const chunks = [Buffer.from(JSON.stringify(outline).slice(0, -end.length))]
  await forEachInSlices(versions, (version) => {
    const [name, schema] = [nameOf(version), schemaOf(version)].map((each) => JSON.stringify(each))
    chunks.push(Buffer.from(`,${name}:${schema}`))
  })
  const headers = { 'content-type': 'application/json', etag: `"${hashOfVersions(versions)}"` }
  return { headers, body: Buffer.concat([...chunks, Buffer.from(end)]) }
}

/** `io.cert-manager.v1.Issuer` for the Issuer of `cert-manager.io/v1`. */
function nameOf({ resource: { apiVersion, kind } }: Version): string {
  const [group, version] = apiVersion.split('/')
  return [...group!.split('.').reverse(), version, kind].join('.')
}

function schemaOf({ resource, schema: packed }: Version): object {
  const schema = packed.unpack()
  const properties = {
    ...schema.properties,
    apiVersion: { type: 'string', description: 'The group and the version of the object.' },
    kind: { type: 'string', description: 'The kind of the object.' },
    metadata: {
      description: "Standard object's metadata.",
      allOf: [referenceTo(metadataShape.type, 'v3')],
    },
  }
  const names = [groupVersionKind(resource)]
  return { ...schema, properties, 'x-kubernetes-group-version-kind': names }
}
