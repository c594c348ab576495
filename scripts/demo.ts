/**
 * A large cluster to look at, behind the real HTTP API: one agent's core, and a thousand nodes without machines.
 * Nothing that runs on them is real, but whatever is submitted, scaled or drained is decided as in a real cluster.
 */

import { createApi } from '../node/api/server.ts'
import { ControllerSet } from '../node/base/controller/controller-set.ts'
import { restoreCopy } from '../node/compat/kubernetes/controllers/copies.ts'
import { kubernetesDoor, type OnError } from '../node/compat/kubernetes/mount.ts'
import { ingressObjects } from '../node/compat/kubernetes/store/ingresses.ts'
import { adviceRoutes } from '../node/features/advice/routes.ts'
import { conflictRoutes } from '../node/features/conflicts/routes.ts'
import { DeletionGate } from '../node/features/deletions/gate.ts'
import { deletionRoutes } from '../node/features/deletions/routes.ts'
import { ingressRoutes } from '../node/features/ingress/routes.ts'
import { meshRoutes } from '../node/features/mesh/routes.ts'
import { pathsFeature } from '../node/features/paths/feature.ts'
import { shardRoutes } from '../node/features/shards/routes.ts'
import { whatIfRoutes } from '../node/features/what-if/routes.ts'
import { route } from '../node/http/route.ts'
import { commandLine, wholeNumber } from './command-line.ts'
import { DemoBackend } from './demo/backend.ts'
import { keepPace, makeCluster } from './demo/cluster.ts'

const usage = `usage: node scripts/demo.ts [--nodes N] [--allocations N] [--port PORT] [--seed N] [--still]
  --nodes        how many nodes the cluster has (1000)
  --allocations  about how many instances run on them (ten for each node)
  --port         the port of the API on this machine (4700)
  --seed         another number gives another cluster (1)
  --still        nothing happens by itself
`
const { values } = commandLine(usage, {
  options: {
    nodes: { type: 'string', default: '1000' },
    allocations: { type: 'string' },
    port: { type: 'string', default: '4700' },
    seed: { type: 'string', default: '1' },
    still: { type: 'boolean', default: false },
  },
})
const nodes = wholeNumber(usage, 'nodes', values.nodes, 5, 10_000)
const allocations = wholeNumber(
  usage,
  'allocations',
  values.allocations ?? String(10 * nodes),
  0,
  100_000,
)
const port = wholeNumber(usage, 'port', values.port, 0, 65_535)
const seed = wholeNumber(usage, 'seed', values.seed, 0, 2 ** 31)

const cluster = makeCluster({ nodes, allocations, seed })
const backend = new DemoBackend(cluster)
const onError: OnError = (error, request) =>
  process.stderr.write(`${request}: ${(error as Error).stack}\n`)
const noBackups = route({
  method: 'GET',
  path: '/v1/backup-schedule',
  need: { role: 'read', subject: 'cluster' },
  summary: 'Show that the demo, which has no disks, schedules no backups',
  answers: { 200: { mediaType: 'application/json' } },
  handle: () => ({ schedule: null }),
})
const noLinks = {
  pathTo: () => ({ kind: 'none' }) as const,
  measurePath: async () => ({ kind: 'direct' }) as const,
}
const controllers = new ControllerSet({ warn: console.error })
const gate = new DeletionGate({
  backend,
  timers: controllers.timers,
  logger: { info() {} },
  // The other nodes have no replica.
  versionsAt: async () => ({ members: [], versions: [] }),
})
const kubernetes = kubernetesDoor(backend, onError, controllers, gate)
const api = createApi(backend, {
  routes: [
    noBackups,
    ...conflictRoutes(backend),
    ...deletionRoutes(
      gate,
      () => backend.view(),
      async (entry) => restoreCopy((await kubernetes.load()).store, gate.log, entry),
    ),
    ...meshRoutes(backend),
    ...pathsFeature({ backend, view: () => backend.view(), network: noLinks }, async () => [])
      .routes!,
    ...adviceRoutes(backend),
    ...shardRoutes(backend),
    ...whatIfRoutes(backend),
    ...ingressRoutes(backend, undefined, async (source) => ingressObjects(source)),
  ],
  plugins: [kubernetes.serve],
  onError,
})
backend.server = api
const stop = keepPace(cluster)
const { url } = await api.listen('127.0.0.1', port)
backend.url = url
process.stdout.write(`${nodes} nodes are at ${url}. Ctrl-C ends them.\n`)
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, async () => {
    stop()
    await api.close()
    process.exit(0)
  })
