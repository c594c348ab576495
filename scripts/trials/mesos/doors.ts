/** The Kubernetes Deployment, the Compose stack and the native job that share a cluster with a framework. */
import assert from 'node:assert/strict'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Node } from '../../../node/api/nodes.ts'
import { openBrowser } from '../../testbed/browser.ts'
import { image } from '../../testbed/docker-engine.ts'
import type { StackBed } from '../compose/bed.ts'
import { fetching } from '../compose/shop.ts'

const patienceMs = 600_000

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
