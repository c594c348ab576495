/** Three machines whose APIs other machines reach, and clients that know them only by `starling kubeconfig`. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { image } from '../../testbed/docker-engine.ts'
import { StackBed } from '../compose/bed.ts'

/** Each machine has a network of its own, so all can have the usual port. */
export const openApi = ['--api', '0.0.0.0:4600']
export const patienceMs = 300_000

const downloads = join(import.meta.dirname, '../../../.starling/clients')

/** Returns the directory that the command fills. An earlier run counts only if the same command succeeded. */
export function installed(name: string, command: (directory: string) => string[]): string {
  const directory = join(downloads, name)
  const words = command(directory)
  const receipt = `${directory}.json`
  const wanted = JSON.stringify(words)
  const isComplete = existsSync(directory) && existsSync(receipt)
  if (isComplete && readFileSync(receipt, 'utf8') === wanted) return directory
  for (const path of [receipt, directory]) rmSync(path, { recursive: true, force: true })
  execFileSync(words[0]!, words.slice(1), { stdio: ['ignore', 2, 2] })
  writeFileSync(receipt, wanted)
  return directory
}

/** Returns the directory with the programs of a package of conda-forge. */
export function fromConda(name: string, version: string): string {
  const create = ['micromamba', 'create', '-qy', '-c', 'conda-forge', `${name}=${version}`, '-p']
  return join(
    installed(`${name}-${version}`, (directory) => [...create, directory]),
    'bin',
  )
}

/** The images of the chart of `helm create`. The `wget` of a static busybox crashes, so this one is a script. */
const standIns = {
  'nginx:1.16.0': 'CMD ["sh", "-c", "echo serving; exec httpd -f -p 80 -h /www"]',
  'busybox:latest': 'COPY wget /usr/bin/wget\nENV PATH=/usr/bin:/bin',
}
const wget = `#!/bin/sh
printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc "\${1%:*}" "\${1#*:}" | grep hello
`

export class ClientBed {
  readonly machines: StackBed
  /** The first directories in which programs are looked for. */
  path: string[] = []

  constructor(machines: StackBed) {
    this.machines = machines
  }

  static async start(): Promise<ClientBed> {
    const bed = new ClientBed(await StackBed.start({ agents: 3 }))
    await bed.#makeImages()
    await bed.#openApis()
    return bed
  }

  async #makeImages(): Promise<void> {
    const { machines } = this
    machines.write({ wget })
    for (const [name, lines] of Object.entries(standIns)) {
      machines.write({ Dockerfile: `FROM ${image}\n${lines}\n` })
      await machines.output(['sh', '-c', `chmod +x wget && docker build -t ${name} .`])
    }
    const save = `docker save ${Object.keys(standIns).join(' ')}`
    for (const other of [1, 2])
      await machines.output(['sh', '-c', `${save} | docker -H ${machines.engineOf(other)} load`])
  }

  async #openApis(): Promise<void> {
    const { machines } = this
    for (const agent of machines.cluster.agents) {
      await agent.kill()
      agent.start(openApi)
    }
    const token = (await machines.starling(`token --key ${machines.cluster.keyFile}`)).trim()
    const env = { STARLING_API: '127.0.0.1:4600', STARLING_TOKEN: token }
    const hosts = async () => (await machines.run([program, 'kubeconfig', '--hosts'], { env })).out
    await until(async () => (await hosts()).match(/api/g)?.length === 3, 'three APIs', patienceMs)
    machines.write({
      hosts: `127.0.0.1 localhost\n${await hosts()}`,
      kubeconfig: await machines.starling('kubeconfig', { env }),
    })
  }

  /** Starts a script of bash on the first machine, with the kubeconfig and an `/etc/hosts` of its own. */
  begin(script: string) {
    const { directory } = this.machines
    const shell = ['bash', '-ec', `mount --bind hosts /etc/hosts; chmod 600 kubeconfig; ${script}`]
    const limit = ['timeout', String((2 * patienceMs) / 1000)]
    const PATH = [...this.path, process.env.PATH].join(':')
    const child = this.machines.spawnOn(0, ['unshare', '--mount', ...limit, ...shell], {
      cwd: directory,
      env: { PATH, HOME: directory, KUBECONFIG: join(directory, 'kubeconfig') },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let said = ''
    for (const stream of [child.stdout!, child.stderr!])
      stream.on('data', (bytes) => {
        said += bytes
      })
    const ended = once(child, 'close').then(([code]) => code as number | null)
    return { said: () => said, ended, stop: () => child.kill() }
  }

  /** Resolves with all that the script prints, and rejects if it fails. */
  async shell(script: string): Promise<string> {
    const { said, ended } = this.begin(script)
    if ((await ended) !== 0) throw new Error(`${script}\n${said().slice(-4000)}`)
    return said()
  }
}
