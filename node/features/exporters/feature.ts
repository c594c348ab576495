/** Exports events, logs and traces. Only an agent with `--exporters` loads that code. */
import { join } from 'node:path'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import type { TraceHeaders } from '../../api/backend.ts'
import type { Context, Feature, Metric } from '../../api/feature.ts'
import type { Outlets } from './outlets.ts'
import { webhookRoute } from './routes.ts'
import type { Outlet } from './send/tally.ts'

export interface ExportersFeature extends Feature {
  /** Runs the command with `perform`, in a trace if traces are exported. */
  trace(command: Command, headers: TraceHeaders, perform: () => Promise<Reply>): Promise<Reply>
}

export function exportersFeature(context: Context, file: string | undefined): ExportersFeature {
  const { backend, directory, dataDir, nodeName, logger } = context
  let outlets: Outlets | undefined
  const all = (): readonly Outlet[] => outlets?.all ?? []
  return {
    routes: [webhookRoute(() => outlets?.webhooks.all ?? [])],
    metrics: file === undefined ? [] : metricsOf(all),
    async open() {
      if (file === undefined) return
      const { Outlets } = await import('./outlets.ts')
      outlets = new Outlets(file, {
        backend,
        cluster: directory.keyring.cluster,
        node: nodeName,
        directory: join(dataDir, 'outlets'),
        log: logger,
      })
    },
    start() {
      if (outlets === undefined) return
      outlets.begin()
      context.controllers.run(outlets.controller)
    },
    stop: () => outlets?.close(),
    conditions: () => all().flatMap(conditionsOf),
    trace: (command, headers, perform) =>
      outlets?.tracer?.request(command, headers, perform) ?? perform(),
  }
}

function conditionsOf({ tally: { name, failures, lastFailure } }: Outlet): Condition[] {
  if (failures <= 1) return []
  return [raise(nodeConditions.exporter, `the outlet ${name} cannot send: ${lastFailure}`)]
}

function metricsOf(outlets: () => readonly Outlet[]): Metric[] {
  const metric = (
    type: Metric['type'],
    name: string,
    help: string,
    read: (outlet: Outlet) => number,
  ): Metric => ({
    type,
    name: `outlet_${name}`,
    help,
    label: 'outlet',
    read: () => Object.fromEntries(outlets().map((outlet) => [outlet.tally.name, read(outlet)])),
  })
  return [
    metric('counter', 'sent', 'Events, lines or spans that were delivered', (of) => of.tally.sent),
    metric(
      'counter',
      'dropped',
      'Events, lines or spans that were dropped',
      (of) => of.tally.dropped,
    ),
    metric('gauge', 'waiting', 'Events, lines or spans queued in this agent', (of) => of.waiting),
    metric('gauge', 'failures', 'Consecutive failed attempts', (of) => of.tally.failures),
  ]
}
