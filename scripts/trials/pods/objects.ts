/** Short ways to write the objects of the trial. */
import { standIn } from './bed.ts'

export function object(kind: string, name: string, fields: object) {
  const group = /Job$/.test(kind) ? 'batch/' : /Deployment|Set$/.test(kind) ? 'apps/' : ''
  return { apiVersion: `${group}v1`, kind, metadata: { name, labels: { app: name } }, ...fields }
}

export function container(name: string, fields: object = {}) {
  return { name, image: standIn, ...fields }
}

export function script(name: string, text: string, fields: object = {}) {
  return container(name, { command: ['sh', '-c', text], ...fields })
}

export function pod(name: string, spec: object) {
  return object('Pod', name, { spec })
}

export function workload(kind: string, name: string, spec: object, podSpec: object) {
  const labels = { app: name }
  const selector = kind === 'Job' ? {} : { selector: { matchLabels: labels } }
  return object(kind, name, {
    spec: { ...selector, ...spec, template: { metadata: { labels }, spec: podSpec } },
  })
}

export function service(name: string, spec: object) {
  return object('Service', name, { spec: { selector: { app: name }, ...spec } })
}

/** `{ data: '/data' }` mounts the volume `data` at `/data`. */
export function mounts(places: { readonly [volume: string]: string }) {
  return Object.entries(places).map(([name, mountPath]) => ({ name, mountPath }))
}
