/** The form of the trial's stories, and the manifests that they use. */

/** A script, what it has to print, and the first minor version of kubectl that can do it. */
export type Step = readonly [script: string, prints: RegExp, sinceMinor?: number]

/** Its steps build on each other. Each story has a namespace of its own. */
export type Stories = { readonly [name: string]: readonly Step[] }

export const images = ['app:1', 'app:2', 'app:3']

export function container(more: object = {}) {
  return { name: 'main', image: 'app:1', ports: [{ containerPort: 80 }], ...more }
}

export function workload(kind: string, name: string, spec: object = {}, pod: object = {}) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [container()], ...pod } }
  const whole = { selector: { matchLabels: labels }, template, ...spec }
  return { apiVersion: 'apps/v1', kind, metadata: { name, labels }, spec: whole }
}

export function core(kind: string, name: string, rest: object) {
  return { apiVersion: 'v1', kind, metadata: { name, labels: { app: name } }, ...rest }
}

export function service(name: string, app = name) {
  return core('Service', name, { spec: { selector: { app }, ports: [{ port: 80 }] } })
}

/** The line of a script that writes a manifest. */
export function file(name: string, ...objects: readonly object[]): string {
  return `cat > ${name} <<'END'\n${objects.map((each) => JSON.stringify(each)).join('\n')}\nEND\n`
}
