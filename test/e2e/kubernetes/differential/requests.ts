/** The requests of the differential test: those of special.yaml, and every verb for each object of samples.yaml. */
import { readFileSync } from 'node:fs'
import { parse } from 'yaml'
import type { Request } from './client.ts'

export interface Case extends Request {
  readonly name: string
  /** Only these fields of a successful answer are compared. */
  readonly shows?: readonly string[]
}

function read(file: string) {
  return parse(readFileSync(new URL(file, import.meta.url), 'utf8'))
}

export const special: Case[] = read('special.yaml').map(([name, line, body, more]) => {
  const [method, path] = line.replace('/~/', '/namespaces/corners/').split(' ')
  return { name, method, path, body, ...more }
})

export const samples = read('samples.yaml')

/** Each kind has its own namespace, so that the watches of all kinds can run at once. */
export function casesOf({ plural, object, isGlobal, name = 'sample' }, namespace: string): Case[] {
  const { apiVersion, kind } = object
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
  const all = isGlobal ? `${group}/${plural}` : `${group}/namespaces/${namespace}/${plural}`
  const [one, selected] = [`${all}/${name}`, `${all}?labelSelector=sample`]
  const body = {
    ...JSON.parse(JSON.stringify(object).replaceAll('NAMESPACE', namespace)),
    metadata: { name, labels: { sample: 'yes' } },
  }
  const annotated = (key: string) => ({ name, annotations: { [key]: 'yes' } })
  const applied = { apiVersion, kind, metadata: annotated('applied') }
  return Object.entries({
    create: { method: 'POST', path: all, body },
    'create again': { method: 'POST', path: all, body },
    get: { method: 'GET', path: one },
    list: { method: 'GET', path: selected },
    watch: { method: 'GET', path: `${selected}&watch=1&resourceVersion=0&timeoutSeconds=30` },
    update: { method: 'PUT', path: one, body: 'OBJECT' },
    patch: { method: 'PATCH', path: one, as: 'merge', body: { metadata: annotated('patched') } },
    apply: { method: 'PATCH', path: `${one}?fieldManager=applier`, as: 'apply', body: applied },
    delete: { method: 'DELETE', path: one },
    'get after the deletion': { method: 'GET', path: one, until: 404 },
    'create anew': { method: 'POST', path: all, body },
    deletecollection: { method: 'DELETE', path: selected },
  }).map(([verb, request]) => ({ name: `${verb} ${plural}.${apiVersion}`, ...request }))
}
