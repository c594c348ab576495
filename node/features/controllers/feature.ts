/** The conditions and metrics of all controllers. */
import type { Context, Feature, Metric } from '../../api/feature.ts'
import type { ControllerStatus } from '../../base/controller/controller.ts'

export function controllersFeature({ controllers }: Pick<Context, 'controllers'>): Feature {
  const metric = (
    name: string,
    type: Metric['type'],
    help: string,
    amountOf: (status: ControllerStatus) => number,
  ): Metric => ({
    name,
    type,
    help,
    label: 'controller',
    read: () =>
      Object.fromEntries(controllers.statuses().map(([each, status]) => [each, amountOf(status)])),
  })
  return {
    conditions: () => controllers.conditions(),
    metrics: [
      metric('controller_runs', 'counter', 'Finished reconciles', ({ runs }) => runs),
      metric('controller_errors', 'counter', 'Failed reconciles', ({ errors }) => errors),
      metric('controller_seconds', 'counter', 'Time in reconciles', ({ busyMs }) => busyMs / 1000),
      metric('controller_queue_depth', 'gauge', 'Keys that are due', ({ queued }) => queued),
    ],
  }
}
