/** The machines of an operator, and the pages that the operator follows. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { machineScript } from '../install/bed.ts'

/** Each command runs in a directory with the files of the release. Only the single file is among them. */
const preamble = `set -eo pipefail; export PATH=/usr/local/bin:$PATH; cd /trial/disasters
  sh() { command sh "$@" --format run; }`

/** The text under a heading of a page in docs/operations/. It is empty if the page has no such heading. */
export function sectionOf(page: string, heading: string): string {
  const sections = readFileSync(join(root, 'docs/operations', page), 'utf8').split('\n## ')
  return sections.find((each) => each.startsWith(`${heading}\n`)) ?? ''
}

export class Site {
  readonly #directory: string
  /** The operator types on this machine. */
  desk = 1

  constructor(directory: string) {
    this.#directory = directory
  }

  #attempt(script: string, machine: number) {
    const words = [
      'enter',
      `${this.#directory}/m${machine}`,
      'bash',
      '-c',
      `${preamble}\n${script}`,
    ]
    return spawnSync(machineScript, words, { encoding: 'utf8', timeout: 600_000 })
  }

  /** Returns what the script prints. Throws if it fails. */
  type(script: string, machine = this.desk): string {
    const { status, stdout, stderr } = this.#attempt(script, machine)
    if (status !== 0) throw new Error(`m${machine}: ${script}\n${stdout}${stderr}`)
    return stdout
  }

  /** Runs a block of commands from a page in docs/operations/. `block` counts from 0 below the heading. */
  follow(page: string, heading: string, block = 0): string {
    const section = sectionOf(page, heading)
    const commands = [...section.matchAll(/^```sh\n(.*?)^```/gms)][block]?.[1]
    assert.ok(commands, `${page} has no block ${block} under "${heading}"`)
    return this.type(commands)
  }

  /** Waits until the script prints something that matches. */
  async expect(what: string, script: string, pattern: RegExp): Promise<void> {
    let said = ''
    const matches = () => {
      const { stdout, stderr } = this.#attempt(script, this.desk)
      said = stdout + stderr
      return pattern.test(stdout)
    }
    const ms = await until(matches, what, 300_000, 2000).catch((error) => {
      throw new Error(`${error.message}; ${script} says:\n${said}`)
    })
    process.stdout.write(`ok   ${what} (${Math.round(ms / 1000)} s)\n`)
  }

  /** The line of `join-command` is run as it is printed, with the settings behind it. */
  join(machine: number, settings: string): void {
    this.type(`${this.type('starling join-command').trim()} ${settings}`, machine)
  }

  /** The cables go first, so that nobody is told. */
  destroy(...machines: number[]): void {
    for (const machine of machines) this.type('ip link set eth0 down', machine)
    for (const machine of machines) this.#attempt('systemctl --force --force poweroff', machine)
  }

  /** The operator goes to another machine with these files, and nothing else. */
  moveTo(machine: number, names: readonly string[]): void {
    const at = (each: number, name: string) =>
      join(this.#directory, `m${each}/trial/disasters`, name)
    for (const name of names) cpSync(at(this.desk, name), at(machine, name), { recursive: true })
    this.desk = machine
  }
}
