/** What a run has shown of autoscaling. A measure is undefined if the scenario has nothing for it. */
import type { Provider } from './provider.ts'
import type { Traffic } from './traffic.ts'

export function measureAutoscaling(traffic: readonly Traffic[], providers: readonly Provider[]) {
  const sum = (all: readonly number[]) =>
    all.length === 0 ? undefined : all.reduce((a, b) => a + b)
  const most = (all: readonly number[]) => (all.length === 0 ? undefined : Math.max(...all))
  return {
    requests: sum(traffic.map(({ counts }) => counts.sent)),
    'requests.failed': sum(traffic.map(({ counts }) => counts.failed)),
    'requests.wait': most(traffic.map(({ counts }) => counts.longestWaitUs)),
    'scaling.follow': most(traffic.flatMap(({ following }) => following.slowestUs ?? [])),
    'scaling.flaps': sum(traffic.map(({ following }) => following.flaps)),
    'machines.added': sum(providers.map(({ counts }) => counts.added)),
    'machines.removed': sum(providers.map(({ counts }) => counts.removed)),
  }
}
