/**
 * Installs each helm chart in $CHARTS with its default values, on two agents with the mesh on. No image is pulled, so
 * helm neither waits nor runs hooks; the hooks get a dry run instead. Then the cost of two large charts is measured.
 */

import { execFile } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { atMost, type Figure, table } from '../benchmark/figure.ts'
import { type LocalAgent, type LocalCluster, until } from '../cluster/cluster.ts'
import { said } from '../testbed/client/command-line.ts'
import { kubernetesProgram, whyNoKubernetesPrograms } from '../testbed/kubernetes-programs.ts'
import { whyNoNetBed } from '../testbed/netbed.ts'
import { TestBed } from '../testbed/test-bed.ts'

const { CHARTS: charts, ONLY: only = '', WARNINGS: showsWarnings } = process.env
const largeCharts = ['kube-prometheus-stack', 'argo-cd']

export async function tryCharts(): Promise<boolean> {
  const obstacle = whyNoNetBed() ?? whyNoKubernetesPrograms()
  if (obstacle !== undefined) throw new Error(obstacle)
  if (charts === undefined) throw new Error('name a directory of unpacked charts in $CHARTS')
  const wanted = new RegExp(only)
  const all = readdirSync(charts).filter((name) => existsSync(join(charts, name, 'Chart.yaml')))
  const names = all.filter((name) => wanted.test(name))
  const accepted = names.length > 0 ? await withCluster((cluster) => install(cluster, names)) : 0
  process.stdout.write(`${accepted} of ${names.length} charts were accepted\n`)
  const isMeasured = wanted.test('cost') && largeCharts.every((name) => all.includes(name))
  const figures = isMeasured ? await withCluster(measure) : []
  if (isMeasured) process.stdout.write(table(figures))
  return accepted === names.length && figures.every(({ isMet }) => isMet)
}

async function withCluster<T>(use: (cluster: LocalCluster) => Promise<T>): Promise<T> {
  const bed = new TestBed({ agents: 2 })
  const { cluster } = bed
  try {
    await bed.start()
    await said(cluster.agents[0]!, 'mesh on --tunnel none')
    const clusters = [{ name: 'trial', cluster: { server: cluster.agents[0]!.api } }]
    const contexts = [{ name: 'trial', context: { cluster: 'trial' } }]
    const config = JSON.stringify({ clusters, contexts, 'current-context': 'trial' })
    writeFileSync(join(cluster.directory, 'kubeconfig'), config, { mode: 0o600 })
    return await use(cluster)
  } finally {
    await bed.stop()
  }
}

/** Runs a script in which `$chart` is the chart's name and `$path` its directory. Resolves with its warnings. */
async function shell({ directory }: LocalCluster, chart: string, script: string): Promise<string> {
  const env = {
    PATH: `${kubernetesProgram('')}:${process.env.PATH}`,
    HOME: directory,
    KUBECONFIG: join(directory, 'kubeconfig'),
    chart,
    path: resolve(charts!, chart),
  }
  const options = { env, timeout: 600_000, maxBuffer: 2 ** 26 }
  return (await promisify(execFile)('bash', ['-ec', script], options)).stderr
}

const installation = 'helm install "$chart" "$path" -n "$chart" --create-namespace --no-hooks'
const hooks = `helm get hooks "$chart" -n "$chart" >"$HOME/hooks.yaml"
if grep -q '^kind:' "$HOME/hooks.yaml"; then kubectl apply -n "$chart" --dry-run=server -f "$HOME/hooks.yaml"; fi`
/** A webhook without its server would reject the next chart. */
const removal = `kubectl delete mutatingwebhookconfigurations,validatingwebhookconfigurations --all
helm uninstall "$chart" -n "$chart" --no-hooks --ignore-not-found
kubectl delete crd --all
kubectl delete namespace "$chart" --ignore-not-found`

async function install(cluster: LocalCluster, names: readonly string[]): Promise<number> {
  let accepted = 0
  for (const name of names) {
    const { isAccepted, text } = await shell(cluster, name, `${installation}\n${hooks}`).then(
      (warnings) => ({ isAccepted: true, text: showsWarnings ? warnings : '' }),
      (error: { stderr: string }) => ({ isAccepted: false, text: error.stderr.slice(-2000) }),
    )
    process.stdout.write(`${isAccepted ? 'ok  ' : 'FAIL'} ${name}\n${text}`)
    if (isAccepted) accepted++
    await shell(cluster, name, removal)
  }
  return accepted
}

async function measure(cluster: LocalCluster): Promise<Figure[]> {
  const { agents } = cluster
  const work = async (): Promise<void> => {
    for (const name of largeCharts) await shell(cluster, name, installation)
    const digests = async () => await Promise.all(agents.map(secretsAt))
    await until(async () => new Set(await digests()).size === 1, 'both have the releases', 120_000)
    for (const { api } of agents)
      await shell(
        cluster,
        '',
        `for kind in crd secrets all; do kubectl -s ${api} get $kind -A -o json; done`,
      )
    await shell(cluster, '', 'kubectl explain prometheus.spec; kubectl get prometheusrules -A')
  }
  const working = work()
  const [stalls] = await Promise.all([
    Promise.all(agents.map((agent) => longestStall(agent, working))),
    working,
  ])
  return agents.flatMap((agent, i) => {
    const which = i === 0 ? 'the agent that helm uses' : 'the other agent'
    const [, peak] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${agent.pid}/status`, 'utf8'))!
    return [
      atMost(300, { name: `peak memory of ${which}`, value: Number(peak) / 1024, unit: 'MiB' }),
      atMost(100, { name: `longest stall of ${which}`, value: stalls[i]!, unit: 'ms' }),
    ]
  })
}

async function secretsAt(agent: LocalAgent): Promise<number> {
  return (await agent.get<{ items: unknown[] }>('/api/v1/secrets')).items.length
}

/** This is the slowest answer to a health check, so it includes the network. */
async function longestStall(agent: LocalAgent, work: Promise<void>): Promise<number> {
  let isWorking = true
  let longest = 0
  work.finally(() => (isWorking = false)).catch(() => undefined)
  while (isWorking) {
    const startedAt = performance.now()
    await (await agent.request('GET', '/healthz')).arrayBuffer()
    longest = Math.max(longest, performance.now() - startedAt)
    await sleep(2)
  }
  return longest
}
