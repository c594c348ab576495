/** A machine with its own system directories and processes. It has no systemd, so this class starts its daemons. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { untilSucceeds } from '../../cluster/wait.ts'
import type { Ended } from '../../testbed/client/command-line.ts'
import { exec } from '../../testbed/exec.ts'

export const boundMs = 300_000

export class Machine {
  readonly directory: string
  /** The working directory of its commands. */
  readonly home: string
  readonly #env: NodeJS.ProcessEnv
  /** What its user has defined in the shell. */
  profile = ''
  #holder: ChildProcess | undefined
  #initPid = ''

  constructor(directory: string) {
    this.directory = directory
    this.home = join(directory, 'home')
    mkdirSync(this.home, { recursive: true })
    this.#env = {
      PATH: '/usr/local/bin:/usr/sbin:/usr/bin',
      HOME: directory,
      DOCKER_HOST: `unix://${directory}/docker/docker.sock`,
    }
  }

  get isUp(): boolean {
    return this.#holder?.exitCode === null && this.#holder.signalCode === null
  }

  /** `wrap` enters its network. */
  async boot(name: string, [program, ...wrap]: readonly string[]): Promise<void> {
    const unshare = ['unshare', '--mount', '--uts', '--pid', '--kill-child', '--mount-proc']
    const init = [join(import.meta.dirname, 'machine.sh'), this.directory, name]
    const holder = spawn(program!, [...wrap, ...unshare, ...init], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#holder = holder
    await once(holder.stdout, 'data', { signal: AbortSignal.timeout(60_000) })
    this.#initPid = readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8').trim()
  }

  attempt(script: string, input = ''): Promise<Ended> {
    const enter = ['nsenter', '--target', this.#initPid, '--mount', '--uts', '--pid', '--net']
    const all = `cd ${this.home}\n${this.profile}\n${script}`
    return exec([...enter, 'bash', '--norc', '-euo', 'pipefail', '-c', all], {
      env: this.#env,
      input,
      timeout: 2 * boundMs,
    })
  }

  async run(script: string, input = ''): Promise<string> {
    const { code, out, err } = await this.attempt(script, input)
    assert.equal(code, 0, `${script}\n${out}${err}`)
    return out
  }

  async write(path: string, content: string): Promise<void> {
    await this.run(`mkdir -p $(dirname ${path}); cat >${path}`, content)
  }

  async startDocker(): Promise<void> {
    await this.run(`mkdir ~/docker; echo own >~/docker/netns; touch ~/docker/firewall
      ${root}/scripts/testbed/engine.sh up ~/docker`)
  }

  /** Runs the command of the installed unit, with its environment. */
  async restartAgent(ca: string): Promise<void> {
    await this.run(`unit=/etc/systemd/system/starling.service
      if [ -e ~/agent.pid ]; then kill $(<~/agent.pid); tail --pid $(<~/agent.pid) -s 0.1 -f /dev/null; fi
      setsid env $(sed -n 's/^Environment=STARLING/STARLING/p' $unit) NODE_EXTRA_CA_CERTS=${ca} \\
        sh -c "exec $(sed -n 's/^ExecStart=//p' $unit)" >>~/agent.log 2>&1 </dev/null &
      echo $! >~/agent.pid`)
    await untilSucceeds(
      () => this.run('curl -fsS 127.0.0.1:4600/readyz'),
      'the agent is ready',
      boundMs,
    )
  }

  /** The kernel kills all its processes at once. Only their control groups would remain. */
  async destroy(): Promise<void> {
    if (!this.isUp) return
    const holder = this.#holder!
    const { out } = await this.attempt('cat /proc/[0-9]*/cgroup')
    const own = readFileSync('/proc/self/cgroup', 'utf8')
    const groups = [...new Set(out.match(/(?<=\/)(starling-\w{12}|[0-9a-f]{64})\b/g))]
    holder.stdin!.end()
    await once(holder, 'exit')
    for (const name of groups.filter((each) => !own.includes(each)))
      await exec(['find', '/sys/fs/cgroup', '-type', 'd', '-path', `*/${name}*`, '-delete'])
  }
}
