/** A real kube-apiserver with etcd on loopback. Of its controllers, only those run that answers depend on. */
import { type ChildProcess, spawn } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Agent } from 'undici'
import { until } from '../../../../scripts/cluster/cluster.ts'
import { freePorts } from '../../../../scripts/cluster/ports.ts'
import { kubernetesProgram } from '../../../../scripts/testbed/kubernetes-programs.ts'
import { Client } from './client.ts'

const token = 'differential'
const controllers = [
  'garbagecollector',
  'namespace',
  'serviceaccount',
  'pvc-protection',
  'pv-protection',
  'clusterrole-aggregation',
]

export class Reference {
  readonly #directory = mkdtempSync(join(tmpdir(), 'starling-kubernetes-'))
  readonly #children: ChildProcess[] = []

  constructor() {
    process.once('exit', () => {
      for (const child of this.#children) child.kill('SIGKILL')
      rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5 })
    })
  }

  async start(): Promise<Client> {
    const [store, peer, port] = await freePorts(3)
    const [etcd, url] = [`http://127.0.0.1:${store}`, `https://127.0.0.1:${port}`]
    this.#writeFiles(url)
    this.#run('etcd', [
      `--listen-client-urls=${etcd}`,
      `--advertise-client-urls=${etcd}`,
      `--listen-peer-urls=http://127.0.0.1:${peer}`,
    ])
    this.#run('kube-apiserver', [
      `--etcd-servers=${etcd}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      '--cert-dir=.',
      '--token-auth-file=tokens.csv',
      '--authorization-mode=RBAC',
      '--allow-privileged',
      '--service-cluster-ip-range=10.96.0.0/16',
      '--service-account-issuer=https://kubernetes.default.svc.cluster.local',
      '--service-account-key-file=accounts.key',
      '--service-account-signing-key-file=accounts.key',
    ])
    const client = new Client(url, token, new Agent({ connect: { rejectUnauthorized: false } }))
    const answers = (path: string) => async () =>
      (await client.send({ method: 'GET', path }).catch(() => undefined))?.status === 200
    await until(answers('/readyz'), 'kube-apiserver is ready', 180_000).catch(() => {
      throw new Error(
        readFileSync(join(this.#directory, 'kube-apiserver.log'), 'utf8').slice(-2000),
      )
    })
    this.#run('kube-controller-manager', [
      '--kubeconfig=kubeconfig',
      '--secure-port=0',
      '--leader-elect=false',
      `--controllers=${controllers.join()}`,
    ])
    const account = '/api/v1/namespaces/default/serviceaccounts/default'
    await until(answers(account), 'the controllers run', 180_000)
    return client
  }

  async stop(): Promise<void> {
    for (const child of this.#children.toReversed())
      if (child.kill('SIGKILL')) await once(child, 'exit')
  }

  #writeFiles(server: string): void {
    const config = {
      clusters: [{ name: 'a', cluster: { server, 'insecure-skip-tls-verify': true } }],
      users: [{ name: 'a', user: { token } }],
      contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
      'current-context': 'a',
    }
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    const write = (name: string, text: string) => writeFileSync(join(this.#directory, name), text)
    write('kubeconfig', JSON.stringify(config))
    write('tokens.csv', `${token},admin,admin,system:masters\n`)
    write('accounts.key', privateKey.export({ type: 'pkcs1', format: 'pem' }))
  }

  #run(name: string, flags: string[]): void {
    const log = openSync(join(this.#directory, `${name}.log`), 'w')
    const options = { cwd: this.#directory, stdio: ['ignore', log, log], env: {} }
    this.#children.push(spawn(kubernetesProgram(name), flags, options))
  }
}
