/** The service ports of apps, at which load balancers offer them. */
import { createHash } from 'node:crypto'
import type { Note } from '../../shared/conversion.ts'
import { Refusal } from '../../shared/refusal.ts'
import type { App } from '../schema/app.ts'
import { portIndexOf } from '../store/port-index.ts'
import type { Site } from '../store/site.ts'
import { portsOf } from '../translate/app.ts'
import type { Port } from '../translate/ports.ts'

/** Marathon's range. */
export const servicePortRange = { first: 10_000, count: 10_001 }

/** Two agents that cannot see each other begin at other numbers for other apps, so they seldom give out the same. */
export class ServicePorts {
  readonly #site: Site
  /** The ports that this request has given out. */
  readonly #given = new Set<number>()

  constructor(site: Site) {
    this.#site = site
  }

  assign(app: App, before: App | undefined): App {
    const [ports, earlier] = [portsOf(app), before ? portsOf(before) : []]
    const asked = ports.map(({ service }) => service)
    // A port keeps its number by its name. If the name is new, it gets that of a port which has gone from its place.
    const isGone = (old: Port | undefined) => !ports.some(({ name }) => name === old?.name)
    const had = ports.map(
      ({ name }, i) =>
        earlier.find((old) => old.name === name)?.service ??
        (isGone(earlier[i]) ? earlier[i]?.service : undefined),
    )
    const isSame = asked.every((port, i) => port === had[i])
    // A native job has ports without a number, and gets none only because something else of it changes.
    if (isSame || (app.requirePorts && app.portDefinitions)) return app
    const kept = asked.map((port, i) => port || (asked.includes(had[i]!) ? 0 : (had[i] ?? 0)))
    const numbers = kept.map((port, i) => port || this.#free(`${app.id} ${i}`, kept))
    const { portDefinitions, container, networks } = app
    if (networks[0]?.mode === 'host')
      return {
        ...app,
        portDefinitions: portDefinitions!.map((each, i) => ({ ...each, port: numbers[i]! })),
      }
    const portMappings = container?.portMappings?.map((each, i) => ({
      ...each,
      servicePort: numbers[i]!,
    }))
    return portMappings ? { ...app, container: { ...container!, portMappings } } : app
  }

  /** marathon-lb can give a port to only one app. Others in the folders of the caller are named. */
  notesOn(app: App, before: App | undefined): Note[] {
    const had = before ? portsOf(before).map(({ service }) => service) : []
    return portsOf(app).flatMap(({ service, path }) => {
      const other = service > 0 && !had.includes(service) && this.#ownerOf(service)
      if (!other || `/${other}` === app.id || !this.#site.view.job(other)) return []
      const name = this.#site.sees(other) ? `/${other}` : 'Another app'
      return [{ path, text: `${name} has the service port ${service}, too.` }]
    })
  }

  #ownerOf(port: number): string | undefined {
    return portIndexOf(this.#site.view).ownerOf(port)
  }

  #free(seed: string, own: readonly number[]): number {
    const { first, count } = servicePortRange
    const start = createHash('sha256').update(seed).digest().readUInt32BE()
    for (let i = 0; i < count; i++) {
      const port = first + ((start + i) % count)
      if (this.#given.has(port) || own.includes(port) || this.#ownerOf(port) !== undefined) continue
      this.#given.add(port)
      return port
    }
    throw new Refusal(409, 'All service ports are in use. Choose one outside the range.')
  }
}
