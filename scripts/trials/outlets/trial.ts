/** Three machines with Docker send their events, logs and traces to real receivers, and a laptop reaches into them. */
import { StackBed } from '../compose/bed.ts'
import { tryForward } from './forward.ts'
import { tryLogs } from './logs.ts'
import { Receivers } from './receivers.ts'
import { tryTraces } from './traces.ts'
import { tryWebhooks } from './webhooks.ts'

/** The last part kills a machine. */
const parts = { forward: tryForward, traces: tryTraces, logs: tryLogs, webhooks: tryWebhooks }

export async function tryOutlets(): Promise<boolean> {
  const receivers = new Receivers()
  Object.assign(process.env, { STARLING_OUTLETS: receivers.outlets, NO_PROXY: '*', no_proxy: '*' })
  const machines = await StackBed.start({ agents: 3 }, 3)
  try {
    receivers.wrap = machines.network.options.wrap(0)
    receivers.start('rsyslog', 'victoria', 'collector', 'hook')
    for (const [name, attempt] of Object.entries(parts))
      if (name.match(process.env.ONLY ?? '')) await attempt({ machines, receivers })
    return true
  } catch (error) {
    for (const agent of machines.cluster.agents)
      process.stderr.write(`${agent.name} ends with:\n${agent.log().slice(-2000)}\n`)
    throw error
  } finally {
    await machines.stop()
    receivers.close()
  }
}
