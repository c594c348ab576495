/**
 * Three machines in network namespaces, with service addresses and a DNS server. The third is the one that is broken:
 * it has a disk, a clock and a version of its own.
 */

import { type ChildProcess, execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Report } from '../../../node/features/doctor/rules/facts.ts'
import { program } from '../../cluster/checkout.ts'
import type { LocalAgent } from '../../cluster/cluster.ts'
import { TestBed } from '../../testbed/test-bed.ts'

const inCheckout = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url))

/** It answers each query with "no such name". */
const dnsServer = `const socket = require('dgram').createSocket('udp4').bind(53, '10.66.0.1')
socket.on('message', (query, from) => socket.send(query.fill(0x81, 2, 3).fill(0x83, 3, 4), from.port, from.address))`

export class DoctorBed extends TestBed {
  /** The data directory in which commands on the third machine look. */
  data = this.file('n3')

  constructor() {
    const flags = ['--api', '127.0.0.1:4600', '--names', 'auto']
    super({ agents: 3, flags, wrap: (index) => this.#ownFiles(index) })
  }

  get patient(): LocalAgent {
    return this.cluster.agents[2]!
  }

  file(name: string): string {
    return join(this.cluster.directory, name)
  }

  override async start(): Promise<void> {
    writeFileSync(this.file('resolv.conf'), 'nameserver 10.66.0.1\n')
    writeFileSync(this.file('clock'), '0')
    copyFileSync(inCheckout('package.json'), this.file('package.json'))
    mkdirSync(this.data)
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=8g,mode=700', 'tmpfs', this.data])
    process.prependOnceListener('exit', this.#end)
    this.background(1, dnsServer)
    await this.cluster.add()
    await this.cluster.add()
    await this.cluster.add([], {
      WRONG_CLOCK_FILE: this.file('clock'),
      NODE_OPTIONS: `--no-warnings --import=${inCheckout('scripts/testbed/wrong-clock.ts')}`,
      DOCKER_HOST: `unix://${this.file('docker.sock')}`,
    })
  }

  /** Runs a line of the shell on a machine, which is counted from 1. It throws if that fails. */
  sh(node: number, line: string): void {
    const [enter, ...machine] = this.network.options.wrap(node - 1)
    execFileSync(enter!, [...machine, 'sh', '-ec', line])
  }

  /** Runs JavaScript on a machine until it is killed. */
  background(node: number, script: string): ChildProcess {
    return this.spawnOn(node - 1, [process.execPath, '-e', script])
  }

  /** Resolves with what the command prints, also if it fails. */
  async starling(node: number, words: string): Promise<string> {
    const data = node === 3 ? this.data : this.file(`n${node}`)
    const env = { PATH: process.env.PATH, STARLING_DATA: data }
    const { out, err } = await this.execOn(node - 1, [program, ...words.split(' ')], { env })
    return out || err
  }

  async doctor(node: number, words = ''): Promise<Report> {
    return JSON.parse(await this.starling(node, `doctor --json ${words}`.trim()))
  }

  async restart(...flags: string[]): Promise<void> {
    await this.patient.terminate()
    const named = flags.indexOf('--data')
    this.data = named < 0 ? this.patient.data : flags[named + 1]!
    this.patient.start(flags)
  }

  override async stop(): Promise<void> {
    await Promise.all(this.cluster.agents.map((agent) => agent.terminate()))
    this.#end()
    await super.stop()
  }

  readonly #end = (): void => {
    process.off('exit', this.#end)
    execFileSync('umount', ['--lazy', this.file('n3')])
  }

  /** Only the agent sees these mounts. */
  #ownFiles(index: number): string[] {
    const mounts = [`mount --bind ${this.file('resolv.conf')} /etc/resolv.conf`]
    if (index === 2)
      mounts.push(`mount --bind ${this.file('package.json')} '${inCheckout('package.json')}'`)
    return ['unshare', '--mount', 'sh', '-ec', `${mounts.join('; ')}; exec "$@"`, 'sh']
  }
}
