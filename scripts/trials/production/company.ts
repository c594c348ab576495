/** The machines of the guide, and a reader who types its commands. */
import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { giveDownloads } from '../../cluster/downloads.ts'
import type { Ended } from '../../testbed/client/command-line.ts'
import { NetBed } from '../../testbed/netbed.ts'
import { Machine } from './machine.ts'
import { Outside } from './outside.ts'
import { blocksUnder, fileNamed, type PageCommand } from './page.ts'

export const release = join(root, '.starling/production-release')
export const servers = ['n1', 'n2', 'n3']

/** The machines have the packages of the host, and no systemd. rsyslog must not take over the host's own logs. */
const standIns = `apt-get() { [ "$1" = update ] || dpkg --status "\${@:3}" >/dev/null; }
  sh() { command sh "$@" --format run; }
  systemctl() { [ "$*" = 'restart rsyslog' ] && rsyslogd -N1 && rsyslogd -f /etc/rsyslog.d/starling.conf; }`

export class Company {
  readonly outside = new Outside()
  readonly #directory = mkdtempSync(join(tmpdir(), 'starling-'))
  /** It has room for a second set of servers. */
  readonly #network = new NetBed(2 * servers.length + 2)
  readonly #machines: { name: string; machine: Machine; address: string }[] = []

  async start(): Promise<void> {
    chmodSync(this.#directory, 0o755)
    await this.outside.start(this.#network)
    await this.addServers()
    await this.#add('logs')
    const ci = await this.#add('ci')
    await ci.startDocker()
    await ci.run(
      `ln -sf ${release}/*.run /usr/local/bin/starling; ${import.meta.dirname}/application.sh`,
    )
    await this.putFile('ci', 'compose.yaml')
  }

  async addServers(): Promise<void> {
    for (const name of servers) {
      const machine = await this.#add(name)
      await machine.startDocker()
      await machine.run(`ln -s ${release}/* .`)
      giveDownloads({ data: join(machine.directory, 'data') })
    }
  }

  async #add(name: string): Promise<Machine> {
    const index = this.#machines.length
    const { hostOf, wrap } = this.#network.options
    const { s3, hooks } = this.outside
    const machine = new Machine(join(this.#directory, String(index)))
    this.#machines.push({ name, machine, address: hostOf(index) })
    await machine.boot(name, wrap(index))
    machine.profile = `${standIns}
      export AWS_ENDPOINT_URL=${s3.env.AWS_ENDPOINT_URL}
      KEY_ID=${s3.env.AWS_ACCESS_KEY_ID} SECRET=${s3.env.AWS_SECRET_ACCESS_KEY}
      SLACK_URL=${hooks}/slack HEARTBEAT_URL=${hooks}/heartbeat`
    return machine
  }

  machine(name: string): Machine {
    return this.#machines.findLast((each) => each.name === name)!.machine
  }

  addressOf(name: string): string {
    return this.#machines.findLast((each) => each.name === name)!.address
  }

  async putFile(machine: string, name: string): Promise<void> {
    await this.machine(machine).write(name, this.#localize(fileNamed(name)))
  }

  /** Runs all commands below a heading, or those of one block. Returns the output of the last one. */
  async follow(heading: RegExp, block?: number): Promise<string> {
    const blocks = blocksUnder(heading)
    let output = ''
    for (const command of block === undefined ? blocks.flat() : blocks[block]!) {
      const { code, out } = await this.type(command)
      assert.equal(code, 0, command.line)
      output = out
    }
    return output
  }

  async type(command: PageCommand): Promise<Ended> {
    const line = this.#localize(command.line)
    process.stdout.write(`${command.machine}$ ${line}\n`)
    const ended = await this.machine(command.machine).attempt(line)
    process.stdout.write((ended.err + ended.out).replace(/^(?=.)/gm, '     '))
    if (ended.code === 0) await this.#carryOver(command, ended.out.trim())
    return ended
  }

  /** Does what the prose of the guide asks of its reader, and what a shell and systemd would do. */
  async #carryOver({ machine: name, line }: PageCommand, output: string): Promise<void> {
    const [machine, ci] = [this.machine(name), this.machine('ci')]
    if (line.startsWith('export ')) machine.profile += `\n${line}`
    if (line.startsWith('sh install.sh')) await machine.restartAgent(this.outside.ca)
    if (line.startsWith('starling join-command'))
      for (const server of servers)
        this.machine(server).profile += `\nJOIN_TOKEN=${output.split(' ').at(-1)}`
    if (line.startsWith('starling token')) ci.profile += `\nexport STARLING_TOKEN=${output}`
    if (line.startsWith('starling authority'))
      await ci.write('authority.pem', await machine.run('cat authority.pem'))
  }

  #localize(text: string): string {
    return text
      .replace(/10\.0\.0\.(\d)/g, (_, number) => this.addressOf(servers[number - 1] ?? 'logs'))
      .replace('letsencrypt', this.outside.acme)
  }

  async destroyServers(): Promise<void> {
    const all = servers.map((name) => this.machine(name))
    await Promise.all(all.map((machine) => machine.destroy()))
    for (const { directory } of all) rmSync(directory, { recursive: true })
  }

  async printDiagnosis(): Promise<void> {
    for (const { name, machine } of this.#machines.filter((each) => each.machine.isUp)) {
      const { out } = await machine.attempt(
        'tail -n 15 ~/agent.log; starling ps --all; starling doctor',
      )
      process.stderr.write(`${name}:\n${out}\n`)
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#machines.map(({ machine }) => machine.destroy()))
    await this.outside.stop()
    this.#network.down()
    rmSync(this.#directory, { recursive: true })
  }
}
