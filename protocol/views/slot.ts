/**
 * The slots that have addresses of their own. Each looks like a service with one instance, so whoever serves the
 * addresses of services can serve these, too.
 */

import type { JobId } from '../base/id.ts'
import type { EndpointView, SlotView } from '../contract/service.ts'
import { addressBook } from '../discovery/address-book.ts'
import type { Job } from '../placement/job/job.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import { byTerms } from '../placement/state/job-index.ts'
import type { Placed } from '../placement/state/placed.ts'
import { ofSlot } from '../placement/state/placed-list.ts'
import { isUdp, portsOfSlot, slotsWithAddress } from '../records/job/service.ts'
import type { ServiceSources } from './service.ts'

const withAddresses = byTerms(({ spec }) => (spec.slotAddresses ? [''] : []))

/** Returns those of all jobs, or of one. */
export function viewSlots({ inventory, isLost, range }: ServiceSources, only?: JobId): SlotView[] {
  const ids = only === undefined ? inventory.index(withAddresses).idsWith('') : [only]
  const addressed = ids
    .flatMap((id) => inventory.job(id) ?? [])
    .filter(({ spec, scheduled }) => spec.slotAddresses && scheduled === undefined)
  return addressed.flatMap((job) => {
    const running = inventory
      .allocationsOf(job.id)
      .filter((placed) => placed.body.state === 'running' && !isLost(placed))
      .filter((placed) => !inventory.mesh.hasLostBlock(placed))
    // The count has a record of its own, which no schema compares with the job.
    return Array.from({ length: Math.min(job.count, slotsWithAddress) }, (_, slot) => {
      const placed = whoAnswers(ofSlot(running, slot))
      const endpoints = placed === undefined ? [] : endpointsOf(job, placed, inventory)
      const portsOf = (type: boolean) =>
        endpoints.filter((each) => each.isUdp === type).map((each) => each.listen!)
      return {
        ...{ job: job.id, slot, name: `${job.id}#${slot}` },
        address: inventory.index(addressBook).slotAddress(job.id, slot, range()),
        ...{ ports: portsOf(false), udpPorts: portsOf(true), isSticky: false, endpoints },
      }
    })
  })
}

/**
 * The members of a database have to reach each other before any of them is healthy, so a slot answers as soon as it
 * runs. While it has two instances, the older one answers until it is the only one that is not healthy, or gone.
 */
function whoAnswers(running: readonly Placed[]): Placed | undefined {
  return running.find(({ body }) => body.healthy) ?? running[0]
}

function endpointsOf(
  { id: job, spec }: Job,
  { member, body }: Placed,
  inventory: Inventory,
): EndpointView[] {
  const host = inventory.mesh.hostOf({ member, body })
  if (host === undefined) return []
  return portsOfSlot(spec, body.ports).map(({ listen, name }) => ({
    ...{ allocation: body.id, job, member, host, port: body.ports[name]!, portName: name },
    ...{ listen, isUdp: isUdp(spec.tasks, { port: name }), healthy: true, weight: 1, tags: [] },
  }))
}
