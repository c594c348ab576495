/** The metrics of Node.js. They are loaded at the first scrape. */
import { type Counter, collectDefaultMetrics, Registry } from 'prom-client'
import { EventLoopLag } from './event-loop.ts'

/** The usual 10 ms wake the process a hundred times a second, which was half of the CPU time of an idle agent. */
const lagPeriodMs = 1000
const neverMs = 2 ** 31 - 1

const register = new Registry()
collectDefaultMetrics({ register, eventLoopMonitoringPrecision: neverMs })
const lag = new EventLoopLag(register, lagPeriodMs)

// The library counts CPU time only from now on.
const { user, system } = process.cpuUsage()
const used = { cpu: user + system, cpu_user: user, cpu_system: system }
for (const [name, micros] of Object.entries(used))
  (register.getSingleMetric(`process_${name}_seconds_total`) as Counter).inc(micros / 1e6)

export function processMetrics(): Promise<string> {
  lag.fill()
  return register.metrics()
}
