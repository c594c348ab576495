/** One cluster runs a deployment of Kubernetes, a Compose stack and native jobs, and they share all of its room. */
import assert from 'node:assert/strict'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Node } from '../../../node/api/nodes.ts'
import { until } from '../../cluster/cluster.ts'
import { openBrowser } from '../../testbed/browser.ts'
import { image } from '../../testbed/docker-engine.ts'
import { StackBed, step } from './bed.ts'
import { fetching } from './shop.ts'

const machines = { agents: 3, cpu: 2000, memory: 2048 }
const patienceMs = 600_000
const jobs = ['front', 'my-shop/api', 'worker']

const files = {
  'front.yaml': `apiVersion: apps/v1
kind: Deployment
metadata: { name: front }
spec:
  selector: { matchLabels: { app: front } }
  template:
    metadata: { labels: { app: front } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: ${image}
          args: [httpd, -f, -h, /www]
          resources: { requests: { cpu: 550m, memory: 500Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: front }
spec: { selector: { app: front }, ports: [{ port: 80 }] }
`,
  'compose.yaml': `services:
  api:
    image: ${image}
    command: httpd -f -h /www
    expose: [80]
    stop_grace_period: 1s
    deploy: { replicas: "\${REPLICAS:-1}", resources: { reservations: { cpus: "0.35", memory: 400M } } }
`,
  'worker.yaml': `id: worker
tasks: [{ name: main, process: { command: [sleep, "3600"] }, resources: { cpu: 100, memory: 100 } }]
`,
}

export async function tryTogether(): Promise<boolean> {
  const bed = await StackBed.start(machines, machines.agents)
  try {
    await step('each door starts its job, and they call each other', () => startThree(bed))
    await step('each door scales its job, until the cluster is full', () => fill(bed))
    await step('another agent and its console show all of them', () => areShown(bed, jobs))
    return true
  } finally {
    await bed.stop()
  }
}

export function kubectl(bed: StackBed, words: string): Promise<string> {
  return bed.output([
    'kubectl',
    '--kubeconfig=kubeconfig',
    '--cache-dir=.kube',
    ...words.split(' '),
  ])
}

export async function startThree(bed: StackBed): Promise<void> {
  bed.write({ ...files, kubeconfig: await bed.starling('kubeconfig') })
  await kubectl(bed, 'apply -f front.yaml')
  await bed.starling('up')
  await bed.starling('run worker.yaml --wait')
  await kubectl(bed, 'rollout status deployment/front')
  const page = 'hello from a container'
  assert.equal(await bed.inside('front', fetching('api.my-shop', 80, '')), page)
  assert.equal(await bed.inside('my-shop/api', fetching('front.default.svc', 80, '')), page)
}

/** Together they ask for 4 × 550 + 5 × 350 + 19 × 100 = 5,850 of 6,000 millicores, and 5,900 of 6,144 MiB. */
async function fill(bed: StackBed): Promise<void> {
  await kubectl(bed, 'scale deployment/front --replicas=4')
  await bed.starling('up --yes', { env: { REPLICAS: '5' } })
  await bed.starling('scale worker 19')
  await until(
    async () => (await sharesOf(bed))[0]! >= 95,
    'what runs takes 95 % of the CPU',
    patienceMs,
    1000,
  )
  const [cpu, memory] = (await sharesOf(bed)).map((share) => share.toFixed(1))
  process.stdout.write(`     what runs has ${cpu} % of the CPU and ${memory} % of the memory\n`)
}

/** Resolves with the percentages of the CPU and of the memory that running instances have. */
export async function sharesOf(bed: StackBed): Promise<number[]> {
  const nodes = await bed.list<Node>('nodes')
  const running = await bed.list<Allocation>('allocations?state=running')
  return (['cpu', 'memory'] as const).map((kind) => {
    assert.ok(nodes.every(({ committed, capacity }) => committed[kind] <= capacity[kind]))
    const taken = running.reduce((sum, { resources }) => sum + resources[kind], 0)
    return (100 * taken) / nodes.reduce((sum, { capacity }) => sum + capacity[kind], 0)
  })
}

export async function areShown(bed: StackBed, ids: readonly string[]): Promise<void> {
  const listed = await bed.starling('jobs', { on: 2 })
  for (const id of ids) assert.match(listed, new RegExp(`^${id} `, 'm'))
  const browser = await openBrowser()
  try {
    const page = await browser.newPage()
    await page.goto(`${bed.cluster.agents[2]!.api}/#/jobs`, { timeout: patienceMs })
    for (const id of ids)
      await page.locator(`a[href="#/jobs/${id}"]`).first().waitFor({ timeout: 60_000 })
  } finally {
    await browser.close()
  }
}
