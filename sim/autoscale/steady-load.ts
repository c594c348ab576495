/**
 * A snapshot does not tell the load. So a prediction gives each job with `autoscale` just that for which it has its
 * count.
 */
import { reportMs } from '../../protocol/placement/autoscale/scaled-job.ts'
import type { Simulator } from '../simulator/simulator.ts'

export function keepLoadsSteady(simulator: Simulator): void {
  const report = () => {
    const view = simulator.machines.find(({ isUp }) => isUp)?.core.view()
    for (const { id: job, policy } of view?.scaledJobs() ?? []) {
      const { count } = view!.autoscale(job)!
      const requests = count * (policy.requests === undefined ? 1 : 1000 * policy.requests)
      const loads = [{ job, requests, open: count * (policy.concurrency ?? 0) }]
      simulator.byId.get(view!.stewardOf(job) ?? '')?.receive({ type: 'load-measured', loads })
    }
    again()
  }
  const again = () =>
    simulator.schedule(500 * reportMs, 'request', { destination: -1, source: -1 }, report)
  again()
}
