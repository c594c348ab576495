/** The jobs of the catalogue, as their teams would submit them. */
import { hashText } from '../../protocol/base/hash.ts'
import { catalogue } from './catalogue.ts'

interface Entry {
  readonly folder: string
  readonly name: string
  readonly kind: Kind
  readonly share: number
  readonly cpu: number
  readonly memory: number
}

type Kind = 'web' | 'worker' | 'store' | 'batch' | 'cron' | 'form' | 'system' | keyof typeof gpus
type Submission = { readonly id: string; readonly [field: string]: unknown }

const gpus = { gpu: 1, 'gpu-run': 4, 'gpu-node': 0 }
const registry = 'registry.example.com'
const schedules = [
  { every: '5m', concurrency: 'forbid' },
  { cron: '*/15 * * * *', concurrency: 'forbid' },
  { cron: '7 * * * *' },
  { cron: '30 2 * * *', timezone: 'Europe/Berlin', startDeadline: '2h' },
  { cron: '0 4 * * 1-5', timezone: 'Europe/Berlin' },
]

export const firstRelease = 3

export function imageOf(id: string, release: number): string {
  return `${registry}/${id}:2026.12.${release}`
}

/** `instances` is about how many there are of all jobs together, besides those that run on every node. */
export function describeJobs(instances: number): Submission[] {
  const entries = readCatalogue()
  const shares = entries.reduce((sum, { kind, share }) => sum + (isShared(kind) ? share : 0), 0)
  return entries.map((entry) => {
    const scale = isShared(entry.kind) && !(entry.kind in gpus) ? instances / shares : 1
    return describe(entry, Math.max(1, Math.round(entry.share * scale)))
  })
}

function isShared(kind: Kind): boolean {
  return kind === 'web' || kind === 'worker' || kind === 'store' || kind === 'batch'
}

function readCatalogue(): Entry[] {
  const lines = catalogue.trim().split('\n')
  return lines.map((line) => {
    const [folder, name, kind, share, cpu, memory] = line.split(/ +/) as [
      string,
      string,
      Kind,
      string,
      string,
      string,
    ]
    return { folder, name, kind, share: Number(share), cpu: Number(cpu), memory: Number(memory) }
  })
}

function describe(entry: Entry, count: number): Submission {
  const { folder, name, kind, cpu, memory } = entry
  const id = `${folder}/${name}`
  const task = {
    name: 'main',
    docker: { image: imageOf(id, firstRelease + (hashText(id) & 7)) },
    env: { LOG_LEVEL: 'info', TEAM: folder },
    resources: {
      cpu,
      memory,
      disk: kind === 'store' ? 200_000 : 1000,
      gpu: gpus[kind as 'gpu'] ?? 0,
    },
  }
  const common = { id, labels: { team: folder } }
  switch (kind) {
    case 'web':
    case 'gpu':
      return { ...common, ...asService(entry, task, count) }
    case 'store':
      return { ...common, ...asStore(entry, task, count) }
    case 'worker':
      return { ...common, count, tasks: [task], update: { parallel: atOnce(count), canary: 1 } }
    case 'batch':
    case 'gpu-run':
      return { ...common, type: 'batch', count, tasks: [task], restart: { attempts: 2 } }
    case 'cron':
      return {
        ...common,
        type: 'batch',
        schedule: schedules[hashText(id) % schedules.length],
        tasks: [task],
      }
    case 'form':
      return { ...common, type: 'batch', parameters: { required: ['customer'] }, tasks: [task] }
    default: {
      const onlyGpus = [{ attribute: 'label.class', operator: '=', value: 'gpu' }]
      return {
        ...common,
        type: 'system',
        tasks: [task],
        constraints: kind === 'system' ? [] : onlyGpus,
      }
    }
  }
}

function asService({ folder, name, kind }: Entry, task: object, count: number) {
  const served = {
    ...task,
    ports: [{ name: 'http', container: 8080 }],
    checks: [{ type: 'http', port: 'http', path: '/healthz' }],
  }
  const routes = [{ host: 'shop.example.com', path: name === 'storefront' ? '/' : `/${name}` }]
  return {
    count,
    priority: folder === 'payments' || folder === 'shop' ? 80 : 50,
    tasks: [served],
    services: [{ name: `${folder}-${name}`, port: 'http', ...(folder === 'shop' && { routes }) }],
    spread: [{ attribute: 'label.zone' }],
    constraints: kind === 'gpu' ? [{ attribute: 'label.class', operator: '=', value: 'gpu' }] : [],
    update: { parallel: atOnce(count), canary: 1, minHealthyTime: '20s', progressDeadline: '5m' },
  }
}

/** What keeps data has one instance on a node, and is replaced one after the other. */
function asStore({ folder, name }: Entry, task: object, count: number) {
  const served = {
    ...task,
    ports: [{ name: 'data' }],
    checks: [{ type: 'tcp', port: 'data' }],
  }
  return {
    count,
    tasks: [served],
    services: [{ name: `${folder}-${name}`, port: 'data' }],
    constraints: [{ attribute: 'node.id', operator: 'unique' }],
    affinities: [{ attribute: 'label.class', value: 'storage', weight: 80 }],
    update: { order: 'stop-first', minHealthyTime: '30s' },
    lostAfter: '5m',
  }
}

function atOnce(count: number): number {
  return Math.max(1, Math.ceil(count / 20))
}
