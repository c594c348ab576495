/** Two agents, of which the second asks for tokens, and the clients of DC/OS in a directory to work in. */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { program } from '../../cluster/checkout.ts'
import { LocalCluster, until } from '../../cluster/cluster.ts'
import { outputOf } from '../../testbed/exec.ts'
import { installed } from '../clients/bed.ts'

export const patienceMs = 120_000

/** These name versions of 2018 for what they need, which do not install any more. */
const old = ['dcoscli==0.6.1', 'dcos==0.6.1', 'marathon==0.13.0', 'dcos-metronome==0.3.0']
const needed = [
  ...['chronos-python==1.2.1', 'jsonschema==3.2.0', 'prettytable==0.7.2', 'protobuf==3.20.3'],
  ...['docopt', 'pager', 'pygments', 'requests', 'requests-toolbelt', 'retrying', 'six', 'toml'],
  ...[
    'sseclient',
    'PyJWT',
    'cryptography',
    'pkginfo',
    'pycurl',
    'python-dateutil',
    'setuptools<80',
  ],
]
const forJavaScript = ['marathon-node@1.1.0', 'marathon-event-bus-client@0.1.7']

/** Python 3.10 has moved these names, and the clients are older. */
const shim = `import collections, collections.abc as abc
vars(collections).update({name: getattr(abc, name) for name in abc.__all__})
`

function installClients() {
  const script = `python3 -m venv "$0" && "$0/bin/pip" install -q "$@"`
  const python = installed('dcos', (directory) => ['sh', '-c', script, directory, ...needed])
  execFileSync(join(python, 'bin/pip'), ['install', '-q', '--no-deps', ...old])
  const npm = ['npm', 'install', '--ignore-scripts', ...forJavaScript, '--prefix']
  const javascript = installed('dcos-javascript', (directory) => [...npm, directory])
  return { python, javascript }
}

export class DcosBed {
  readonly cluster = new LocalCluster({ agents: 2 })
  readonly directory = join(this.cluster.directory, 'work')
  readonly #children: ChildProcess[] = []
  #env: NodeJS.ProcessEnv = {}

  get api(): string {
    return this.cluster.agents[0]!.api
  }

  async start(): Promise<void> {
    const { python, javascript } = installClients()
    const { directory } = this
    mkdirSync(directory)
    this.write({ 'sitecustomize.py': shim })
    const first = await this.cluster.add()
    const second = await this.cluster.add(['--auth', 'always'])
    // The second agent refuses requests without a token.
    await until(async () => (await first.aliveCount()) === 2, 'both agents are up', patienceMs)
    this.#env = {
      PATH: [join(python, 'bin'), dirname(program), process.env.PATH].join(':'),
      ...{ HOME: directory, LANG: 'C.UTF-8', PYTHONPATH: directory, PYTHONWARNINGS: 'ignore' },
      PYTHONDONTWRITEBYTECODE: '1',
      ...{ API: first.api, STARLING_API: first.api, GUARDED: second.api },
      ...{ NODE_PATH: join(javascript, 'node_modules'), SCRIPTS: import.meta.dirname },
      MARATHON_LB: process.env.MARATHON_LB,
    }
  }

  /** Objects are written as JSON. */
  write(files: { readonly [name: string]: string | object }): void {
    for (const [name, content] of Object.entries(files)) {
      const text = typeof content === 'string' ? content : JSON.stringify(content)
      writeFileSync(join(this.directory, name), text)
    }
  }

  /** Resolves with all that the script of bash prints, and rejects if it fails. */
  shell(script: string): Promise<string> {
    const options = { cwd: this.directory, env: this.#env, timeout: 3 * patienceMs }
    return outputOf(['bash', '-c', `exec 2>&1 </dev/null; set -eo pipefail; ${script}`], options)
  }

  /** Starts a program that runs until the trial ends. */
  background(line: string): void {
    const options = { cwd: this.directory, env: this.#env, stdio: 'ignore' } as const
    this.#children.push(spawn('bash', ['-c', `exec ${line}`], options))
  }

  /** Resolves when no deployment goes on. */
  async settle(): Promise<void> {
    const isQuiet = async () =>
      (await this.cluster.agents[0]!.get<unknown[]>('/v2/deployments')).length === 0
    await until(isQuiet, 'all deployments have ended', patienceMs)
  }

  async stop(): Promise<void> {
    for (const child of this.#children) child.kill()
    await this.cluster.stop()
  }
}
