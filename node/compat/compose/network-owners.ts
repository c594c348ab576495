/** Finds the services that use the network of another one, by `network_mode: service:NAME` or `container:NAME`. */
import type { Entries, Field } from '../shared/field.ts'

/** Returns the service that `network_mode` names. A container counts if it is one of `services`. */
function joinedServiceOf(service: Field, services: Entries): string | undefined {
  const [, kind, name] =
    /^(service|container):(.*)$/.exec(service.get('network_mode')?.text() ?? '') ?? []
  if (kind !== 'container') return name
  return [...services].find(([, other]) => other.get('container_name')?.text() === name)?.[0]
}

/** Returns for each such service the one that has the network. A chain leads to its end. */
export function networkOwnersOf(services: Entries): Map<string, string> {
  const owners = new Map<string, string>()
  for (const [name, field] of services) {
    const mode = field.get('network_mode')
    if (!joinsAnother(field)) continue
    const way = [name]
    let next = joinedServiceOf(field, services)
    while (next !== undefined && !way.includes(next) && joinsAnother(services.get(next))) {
      way.push(next)
      next = joinedServiceOf(services.get(next)!, services)
    }
    const ownMode = services
      .get(next ?? '')
      ?.get('network_mode')
      ?.text()
    if (next === undefined || !services.has(next))
      mode!.refuse('This must name an enabled service of the stack, or its `container_name`.')
    else if (way.includes(next))
      mode!.refuse(`These services use each other's network: ${[...way, next].join(' → ')}.`)
    else if (ownMode === 'host' || ownMode === 'none')
      mode!.refuse(
        `${next} has no network of its own. Write \`network_mode: ${ownMode}\` here, too.`,
      )
    else owners.set(name, next)
  }
  return owners
}

export function joinsAnother(service: Field | undefined): boolean {
  return /^(service|container):/.test(service?.get('network_mode')?.text() ?? '')
}
