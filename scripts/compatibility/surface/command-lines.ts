/**
 * The command lines whose exit codes and JSON are recorded, in the order in which they run. Their texts are the keys of
 * the records, so lines are only added. What a line shows must be at rest, or its fields would depend on the moment.
 */

interface Answer {
  readonly state?: string
  readonly healthy?: number
  readonly waiting?: number
  readonly deployment?: { readonly state: string }
  readonly items?: readonly Answer[]
}

export interface CommandLine {
  readonly line: string
  /** `any` if it depends on the machine. @default 0 */
  readonly exit?: number | 'any'
  /** It prints JSON without `--json`. */
  readonly isJson?: true
  /** So many levels of fields are recorded. Those below depend on the machine, or are internal. */
  readonly depth?: number
  /** A path of the API, and what its answer has to say before the next line runs. */
  readonly awaits?: readonly [path: string, holds: (answer: Answer) => boolean]
}

const isReady = ({ healthy, deployment }: Answer) =>
  healthy === 1 && (deployment?.state ?? 'successful') === 'successful'
const isComplete = ({ state }: Answer) => state === 'complete'

const lines: readonly (string | CommandLine)[] = [
  '--version',
  'version --json',
  'completion bash',
  'init other.key',
  { line: 'init other.key --nothing', exit: 2 },
  'token --key cluster.key --json',
  { line: 'nothing', exit: 2 },
  { line: 'scale web many', exit: 2 },
  { line: 'scale nothing 1', exit: 1 },
  { line: 'run wrong.json', exit: 1 },
  { line: 'run web.json --json', awaits: ['/v1/jobs/web', isReady] },
  { line: 'run once.json --json', awaits: ['/v1/jobs/once', isComplete] },
  { line: 'run huge.json --json', awaits: ['/v1/jobs/huge', ({ waiting }) => waiting === 1] },
  { line: 'run failing.json --wait --timeout 20s', exit: 3 },
  'secret set password --file text --json',
  { line: 'run store.json', awaits: ['/v1/jobs/shop%2Fstore', isReady] },
  { line: 'run front.json', awaits: ['/v1/jobs/front', isReady] },
  'run resize.json',
  'dispatch resize --param width=1 --payload text --wait --json',
  'run yearly.json',
  'dispatch yearly --wait',
  'plan changed.json --json',
  'validate changed.json --json',
  'jobs --json',
  'ps --json',
  'ps --all --json',
  'history web --json',
  'export web --json',
  'status --json',
  'status web --json',
  'why web --json',
  'why huge --json',
  'graph --json',
  'runs resize --json',
  'deployments web --json',
  'logs web --json',
  'failures --json',
  'conflicts --json',
  'deletions --json',
  'alerts --json',
  'ended web --json',
  'backups --json',
  'events --type job-changed --json',
  'events --type allocation-changed --json',
  'events --type deployment-changed --json',
  'top --json',
  'top --since 1h --json',
  'nodes --json',
  'watchers n1 --json',
  'services --json',
  'services web --json',
  'routes --json',
  'volumes --json',
  'secrets --json',
  'vars set shop/limit=1 --json',
  'vars get shop/limit --json',
  'vars --json',
  'vars rm shop/limit --json',
  'quotas set shop --limit cpu=1000 --json',
  'quotas --json',
  'preemption off --json',
  'preemption --json',
  'shards --json',
  'mesh off --json',
  'mesh --json',
  'mesh paths --json',
  'isolate --json',
  'push text --copies 1 --json',
  'artifacts --json',
  'token --role read --name ci --json',
  'tokens --json',
  'whoami --json',
  'context --json',
  'join-command --json',
  'join-tokens --json',
  'keyring --json',
  'allow --json',
  'audit --json',
  'packages --json',
  'describe zookeeper --json',
  'up --dry-run --json',
  'upgrade --json',
  'pools --json',
  'advice --json',
  { line: 'doctor --json', exit: 'any', depth: 1 },
  'rebalance --plan --json',
  'rebalance --status --json',
  { line: 'snapshot', isJson: true, depth: 1 },
  'snapshot -o now.json',
  'sim --from now.json --scale web=2 --seeds 1 --json',
  'autoscale front --min 1 --max 2 --cpu 80 --json',
  'stop once',
  'start --json',
  { line: 'start once --json', awaits: ['/v1/jobs/once', isComplete] },
  { line: 'sim list --json', depth: 1 },
  'sim show rack-loss',
  'sim --scenario small.yaml --report report --json',
  'sim compare report report --json',
  { line: 'sim --nothing', exit: 2 },
  { line: 'sim --scenario nothing.yaml', exit: 2 },
  'replay --json agent.record',
  { line: 'replay nothing.record', exit: 1 },
  { line: 'replay', exit: 2 },
]

export const commandLines: readonly CommandLine[] = lines.map((each) =>
  typeof each === 'string' ? { line: each } : each,
)
