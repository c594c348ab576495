/**
 * The slots that have addresses of their own. Each looks like a service with one instance, so whoever serves the
 * addresses of services can serve these, too.
 */
import type { EndpointView, SlotView } from '../contract/service.ts'
import type { AddressRange } from '../discovery/address-range.ts'
import { addressesOf, slotAddress } from '../discovery/service-addresses.ts'
import type { Job } from '../placement/job/job.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import type { Placed } from '../placement/state/placed.ts'
import { ofSlot } from '../placement/state/placed-list.ts'
import { isUdp, portsOfSlot, slotsWithAddress } from '../records/job/service.ts'
import { jobsOf } from './service.ts'

export function viewSlots(
  inventory: Inventory,
  isLost: (placed: Placed) => boolean,
  range: AddressRange,
): SlotView[] {
  const jobs = jobsOf(inventory)
  const addressed = jobs.filter(({ spec }) => spec.slotAddresses)
  if (addressed.length === 0) return []
  const addresses = addressesOf(jobs, range)
  return addressed.flatMap((job) => {
    const running = inventory
      .allocationsOf(job.id)
      .filter((placed) => placed.body.state === 'running' && !isLost(placed))
    // The count has a record of its own, which no schema compares with the job.
    return Array.from({ length: Math.min(job.count, slotsWithAddress) }, (_, slot) => {
      const placed = whoAnswers(ofSlot(running, slot))
      const endpoints = placed === undefined ? [] : endpointsOf(job, placed, inventory)
      const portsOf = (type: boolean) =>
        endpoints.filter((each) => each.isUdp === type).map((each) => each.listen!)
      return {
        ...{ job: job.id, slot, name: `${job.id}#${slot}` },
        address: slotAddress(addresses, job.id, slot),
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
  const host = inventory.node(member)?.host
  if (host === undefined) return []
  return portsOfSlot(spec, body.ports).map(({ listen, name }) => ({
    ...{ allocation: body.id, job, member, host, port: body.ports[name]!, portName: name },
    ...{ listen, isUdp: isUdp(spec.tasks, { port: name }), healthy: true, weight: 1, tags: [] },
  }))
}
