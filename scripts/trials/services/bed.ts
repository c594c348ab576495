/** Three machines with the mesh on, each with a network, an engine and an agent. Pods run programs of this machine. */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { root } from '../../cluster/checkout.ts'
import { type LocalAgent, until } from '../../cluster/cluster.ts'
import { run as starling } from '../../testbed/client/command-line.ts'
import { image } from '../../testbed/docker-engine.ts'
import { TestBed } from '../../testbed/test-bed.ts'

const run = promisify(execFile)
const machines = [0, 1, 2]
const rbac = 'rbac.authorization.k8s.io'
const patienceMs = 120_000

/** Busybox, with the C library of this machine. */
export const programImage = 'local/glibc:1'
/** The programs are here, on each machine and in each pod that mounts `programs`. */
const programs = join(root, '.starling/clients')
export const programsVolume = { name: 'programs', hostPath: { path: programs, type: 'Directory' } }
export const programsMount = { name: 'programs', mountPath: programs, readOnly: true }
export const logs = join(root, '.starling/services')

const libraries = 'c.so.6 m.so.6 dl.so.2 pthread.so.0 rt.so.1 util.so.1 resolv.so.2'.split(' ')

// biome-ignore lint/suspicious/noExplicitAny: a trial reads objects of every shape.
export type Shown = any

export function say(line: string): void {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)}  ${line}\n`)
}

/** Waits until the answer is the wanted one, and says how long that took. A failed question is asked again. */
export async function expect(what: string, ask: () => Promise<unknown>, wanted: unknown) {
  let last = ''
  const isSo = async () => {
    last = await ask().then(JSON.stringify, (error: Error) => `failed: ${error.message}`)
    return last === JSON.stringify(wanted)
  }
  const tookMs = await until(isSo, what, patienceMs, 250).catch((error: Error) => {
    throw new Error(`${error.message}; at last: ${last}`)
  })
  say(`  ${what}, after ${(tookMs / 1000).toFixed(1)} s`)
}

export class ServicesBed extends TestBed {
  #authorization = {}

  constructor(flags: readonly string[] = []) {
    super({
      agents: machines.length,
      runtime: 'docker',
      flags: ['--names', 'auto', '--host-paths', `${programs}:ro`, ...flags],
      engineOf: () => ({ hasFirewall: true }),
    })
  }

  override async start(): Promise<void> {
    for (const i of machines) {
      await this.#addImage(i)
      const agent = await this.addAgent()
      await agent.kill()
    }
    const token = (await starling(`token --key ${this.cluster.keyFile}`, {})).out.trim()
    this.#authorization = { authorization: `Bearer ${token}` }
    await this.restartAgents()
    const env = { STARLING_API: this.cluster.agents[0]!.api, STARLING_TOKEN: token }
    const { code, err } = await starling('mesh on', env)
    assert.equal(code, 0, err)
  }

  async #addImage(machine: number): Promise<void> {
    const directories = 'mkdir -p /lib /lib64'
    await this.docker(machine, 'run', '--name', 'mould', image, 'sh', '-c', directories)
    const { stdout } = await run('ldd', ['/bin/sh'])
    const [loader] = /\/lib\S*\/ld-linux\S+/.exec(stdout)!
    const [, directory] = /(\/\S+)\/libc\.so\.6/.exec(stdout)!
    await this.docker(machine, 'cp', '-L', loader, `mould:${loader}`)
    for (const name of libraries)
      await this.docker(machine, 'cp', '-L', `${directory}/lib${name}`, 'mould:/lib/')
    await this.docker(machine, 'commit', 'mould', programImage)
  }

  /** Runs a program in the network of a machine, and resolves with what it prints. */
  async on(machine: number, ...command: string[]): Promise<string> {
    return (await this.outputOn(machine, command, { timeout: 20_000 })).trim()
  }

  curl(machine: number, url: string, ...flags: string[]): Promise<string> {
    return this.on(machine, 'curl', '-sSf', '-m', '10', '--noproxy', '*', ...flags, url)
  }

  /** Asks the Kubernetes API of the last agent that runs. */
  async ask(method: string, path: string, body?: object): Promise<Shown> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const response = await fetch(this.cluster.running.at(-1)!.api + path, {
      method,
      headers: { 'content-type': type, ...this.#authorization },
      body: body === undefined ? null : JSON.stringify(body),
    })
    const text = await response.text()
    assert.ok(response.ok, `${method} ${path}: ${text}`)
    return JSON.parse(text)
  }

  /** Creates the objects in the namespace `shop`, unless their kind has none. */
  async create(...objects: Shown[]): Promise<void> {
    for (const object of objects) {
      const { apiVersion, kind } = object
      const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
      const scope = /^(Namespace$|Cluster)/.test(kind) ? '' : '/namespaces/shop'
      const plural = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`
      await this.ask('POST', `${group}${scope}/${plural}`, object)
    }
  }

  /** Creates a service account with these rules, in its namespace or in the whole cluster. */
  async createAccount(name: string, role: 'Role' | 'ClusterRole', rules: object[]): Promise<void> {
    const named = { apiVersion: `${rbac}/v1`, metadata: { name } }
    const subjects = [{ kind: 'ServiceAccount', namespace: 'shop', name }]
    await this.create(
      { ...named, apiVersion: 'v1', kind: 'ServiceAccount' },
      { ...named, kind: role, rules },
      { ...named, kind: `${role}Binding`, roleRef: { apiGroup: rbac, kind: role, name }, subjects },
    )
  }

  async pods(selector: string): Promise<Shown[]> {
    const path = `/api/v1/namespaces/shop/pods?labelSelector=${encodeURIComponent(selector)}`
    return (await this.ask('GET', path)).items
  }

  agentOf(pod: Shown): LocalAgent {
    return this.cluster.agents.find(({ name }) => name === pod.spec.nodeName)!
  }

  /** Kills the agent and the containers of a machine. */
  async powerOff(machine: number): Promise<void> {
    await this.cluster.agents[machine]!.kill()
    const running = await this.docker(machine, 'ps', '--quiet')
    if (running !== '') await this.docker(machine, 'kill', ...running.split('\n'))
  }

  /** Their APIs listen on all addresses, so that pods can go on at another agent. */
  async restartAgents(): Promise<void> {
    for (const agent of this.cluster.agents)
      if (!agent.isRunning) agent.start(['--api', `0.0.0.0:${new URL(agent.api).port}`])
    const aliveAt = async ({ api }: LocalAgent): Promise<number> => {
      const response = await fetch(`${api}/v1/cluster`, { headers: this.#authorization })
      return ((await response.json()) as Shown).members.alive
    }
    await expect(
      'all agents are up',
      () => Promise.all(this.cluster.agents.map(aliveAt)),
      [3, 3, 3],
    )
  }

  override async stop(): Promise<void> {
    rmSync(logs, { recursive: true, force: true })
    this.saveLogs(logs)
    const paths = ['/api/v1/pods', '/api/v1/endpoints', '/v1/services']
    const shown = await Promise.all(paths.map((path) => this.ask('GET', path).catch(String)))
    writeFileSync(join(logs, 'objects.json'), JSON.stringify(shown, null, 1))
    for (const i of machines) {
      const script = `for c in $(docker -H "$1" ps -a --format '{{.Names}}')
        do docker -H "$1" logs "$c" >"$2/$c" 2>&1; done`
      await run('sh', ['-c', script, 'sh', this.engineOf(i), logs]).catch(() => undefined)
    }
    await super.stop()
  }
}
