/** Three agents in network namespaces. Candidates run on the first two machines, and each uses the agent there. */

import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { TestBed } from '../../testbed/test-bed.ts'

export const candidates = [0, 1]
export const patienceMs = 180_000
const rbac = 'rbac.authorization.k8s.io'

export class LeaderBed extends TestBed {
  /** For the files of the candidates. Every user can enter it. */
  readonly directory = mkdtempSync(join(tmpdir(), 'starling-leaders-'))
  /** For logs, which outlive the trial. */
  readonly logs: string

  constructor(logs: string) {
    super({ agents: 3 })
    this.logs = logs
    rmSync(logs, { recursive: true, force: true })
    mkdirSync(logs, { recursive: true })
    chmodSync(this.directory, 0o755)
    process.once('exit', () => rmSync(this.directory, { recursive: true, force: true }))
  }

  /** Creates a Kubernetes object as the cluster's admin. */
  async create<T>(path: string, object: object): Promise<T> {
    const response = await this.cluster.agents[0]!.request('POST', path, object)
    const text = await response.text()
    assert.ok(response.ok, `POST ${path}: ${text}`)
    return JSON.parse(text)
  }

  /** Creates a service account that may do everything. Returns the path of a kubeconfig for each candidate. */
  async kubeconfigs(name: string): Promise<string[]> {
    const accounts = '/api/v1/namespaces/default/serviceaccounts'
    await this.create(accounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } })
    await this.create(`/apis/${rbac}/v1/clusterrolebindings`, {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name },
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'default', name }],
    })
    const { status } = await this.create<{ status: { token: string } }>(
      `${accounts}/${name}/token`,
      {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { expirationSeconds: 7200 },
      },
    )
    for (const index of candidates)
      await until(() => this.#accepts(index, name, status.token), `${name} is known`, patienceMs)
    return candidates.map((index) => this.#writeKubeconfig(index, name, status.token))
  }

  /** Whether the agent takes the token for that of the account. */
  async #accepts(index: number, name: string, token: string): Promise<boolean> {
    const { api } = this.cluster.agents[index]!
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const review = await fetch(`${api}/apis/authentication.k8s.io/v1/selfsubjectreviews`, {
      method: 'POST',
      headers,
      body: JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }),
    })
    if (!(await review.text()).includes(`system:serviceaccount:default:${name}`)) return false
    return (await fetch(`${api}/api/v1/namespaces/default/configmaps`, { headers })).ok
  }

  #writeKubeconfig(index: number, name: string, token: string): string {
    const { api } = this.cluster.agents[index]!
    const cluster = {
      server: api.replace('http:', 'https:'),
      'certificate-authority-data': execFileSync(program, ['authority', '--api', api], {
        encoding: 'base64',
      }),
    }
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name, cluster }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
      'current-context': name,
    }
    const file = join(this.directory, `${name}-${index + 1}.kubeconfig`)
    writeFileSync(file, JSON.stringify(config))
    return file
  }

  override async stop(): Promise<void> {
    this.saveLogs(this.logs)
    await super.stop()
  }
}

/** SIGTERM, then SIGKILL after 20 s. */
export async function terminate(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const timer = setTimeout(() => child.kill('SIGKILL'), 20_000)
  child.kill('SIGTERM')
  await once(child, 'exit')
  clearTimeout(timer)
}
