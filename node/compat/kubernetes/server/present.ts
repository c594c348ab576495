/** The forms in which clients ask for objects: as they are, as a table, or only their metadata. */
import type { Column } from '../kinds/resource.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import type { Call } from './call.ts'

const meta = 'meta.k8s.io/v1'

/** The first form that the client accepts. Answers are always JSON, which every client takes in place of protobuf. */
function formOf({ request }: Call): string | undefined {
  const accepted = request.headers.accept?.split(',').find((each) => /json|\*/.test(each))
  return /;\s*as=(Table|PartialObjectMetadata)/.exec(accepted ?? '')?.[1]
}

export function presentOne(call: Call, object: KubeObject, now: number): Fields {
  const form = formOf(call)
  if (form !== 'Table') return form === undefined ? object : metadataOf(object)
  const { itemOf, listOf } = tableOf(call, now)
  return listOf([itemOf(object)], { resourceVersion: object.metadata.resourceVersion })
}

/** The items are presented one by one, so that a long list can pause between them. */
export interface ListForm {
  itemOf(object: KubeObject): Fields
  listOf(items: readonly Fields[], metadata: Fields): Fields
}

export function listFormOf(call: Call, now: number): ListForm {
  const form = formOf(call)
  if (form === 'Table') return tableOf(call, now)
  const {
    apiVersion,
    kind,
    listKind = `${kind}List`,
  }: Fields = form === undefined ? call.resource : { apiVersion: meta, kind: form }
  return {
    itemOf: (object) => (form === undefined ? object : metadataOf(object)),
    listOf: (items, metadata) => ({ kind: listKind, apiVersion, metadata, items }),
  }
}

function metadataOf({ metadata }: KubeObject): Fields {
  return { kind: 'PartialObjectMetadata', apiVersion: meta, metadata }
}

function cellOf(value: unknown): string | number {
  return Number.isInteger(value) ? (value as number) : String(value ?? '')
}

function tableOf({ resource, query }: Call, now: number): ListForm {
  const hasOwnName = resource.columns.some(([name, , , type]) => name === 'Name' && !type)
  const columns: readonly Column[] = hasOwnName
    ? resource.columns
    : [['Name', (of: KubeObject) => of.metadata.name] as const, ...resource.columns]
  const columnDefinitions = columns.map(([name, , wide, type]) => ({
    name,
    ...(type ?? { type: 'string', format: name === 'Name' ? 'name' : '', description: name }),
    priority: wide ? 1 : 0,
  }))
  const itemOf = (object: KubeObject): Fields => {
    // Of an object that was deleted before a watch came here only the name is known.
    const isWhole = object.metadata.uid !== undefined
    const cells = columns.map(([name, cell, , type]) => {
      if (type !== undefined) return cell(object, now)
      return isWhole || name === 'Name' ? cellOf(cell(object, now)) : ''
    })
    const included = query.get('includeObject')
    if (included === 'None') return { cells }
    return { cells, object: included === 'Object' ? object : metadataOf(object) }
  }
  return {
    itemOf,
    listOf: (rows, metadata) => ({
      kind: 'Table',
      apiVersion: meta,
      metadata,
      columnDefinitions,
      rows,
    }),
  }
}
