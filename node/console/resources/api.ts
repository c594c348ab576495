/** Reads custom resources from the Kubernetes API, which decides what the token may see. */
import { ask } from '../data/client.ts'

export interface Kind {
  readonly kind: string
  readonly apiVersion: string
  readonly plural: string
}

export interface Table {
  readonly metadata: { readonly continue?: string }
  readonly columnDefinitions: readonly { readonly name: string; readonly priority: number }[]
  readonly rows: readonly {
    readonly cells: readonly unknown[]
    readonly object: { readonly metadata: { readonly name: string; readonly namespace?: string } }
  }[]
}

interface Discovery {
  readonly items: readonly {
    readonly metadata: { readonly name: string }
    readonly versions: readonly {
      readonly version: string
      readonly resources: readonly {
        readonly resource: string
        readonly responseKind: { readonly kind: string }
      }[]
    }[]
  }[]
}

export const definitions = 'customresourcedefinitions.apiextensions.k8s.io'
const rowsMax = 500

function accepting(form: string): { headers: { accept: string } } {
  return { headers: { accept: `application/json;${form}` } }
}

const asTable = accepting('as=Table;g=meta.k8s.io;v=v1')

/** Returns the served kinds by the names of their definitions, which can take megabytes and are not read. */
export async function readKinds(): Promise<{ readonly [name: string]: Kind }> {
  const form = accepting('g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList')
  const { items } = await ask<Discovery>('/apis', form)
  const kinds: { [name: string]: Kind } = {}
  for (const { metadata, versions } of items)
    for (const { version, resources } of versions)
      for (const { resource: plural, responseKind } of resources) {
        const [name, apiVersion] = [`${plural}.${metadata.name}`, `${metadata.name}/${version}`]
        kinds[name] ??= { kind: responseKind.kind, apiVersion, plural }
      }
  return kinds
}

export async function readDefinitionNames(): Promise<string[]> {
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions?includeObject=None'
  return (await ask<Table>(path, asTable)).rows.map(({ cells }) => String(cells[0]))
}

export function readTable({ apiVersion, plural }: Kind): Promise<Table> {
  return ask(`/apis/${apiVersion}/${plural}?limit=${rowsMax}`, asTable)
}

/** `place` is the name, after the namespace if the kind has one. Like kubectl, this leaves out `managedFields`. */
export async function readObject(kind: Kind, place: readonly string[]): Promise<object> {
  const [name, namespace] = place.map(encodeURIComponent).reverse()
  const within = namespace === undefined ? '' : `namespaces/${namespace}/`
  const path = `/apis/${kind.apiVersion}/${within}${kind.plural}/${name}`
  const object = await ask<{ metadata: { managedFields?: unknown } }>(path)
  const { managedFields: _, ...metadata } = object.metadata
  return { ...object, metadata }
}
