/** What the trial of the installation works with: two releases, and fresh machines. */

import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { TestBed } from '../../testbed/test-bed.ts'

/** The roots of the systems stay here for the next trial. */
const home = join(root, '.starling/install')
/** Each machine has this directory at /trial. */
export const files = join(home, 'files')
export const machineScript = join(import.meta.dirname, 'machine.sh')

/** Runs a script with bash, and shows what it prints. Throws if one of its commands fails. */
export function shell(script: string, cwd = root): void {
  const { status } = spawnSync('bash', ['-euo', 'pipefail', '-c', script], {
    cwd,
    stdio: 'inherit',
  })
  if (status !== 0) throw new Error(`this has failed: ${script}`)
}

export function prepare(): void {
  if (process.env.REUSE === undefined) {
    rmSync(files, { recursive: true, force: true })
    const release = `node scripts/release.ts --maintainer 'Trial <trial@example.com>'`
    shell(`${release} --snapshot 0.0.1 --out ${files}/0.0.1`)
    shell(`${release} --snapshot 0.0.2 --out ${files}/0.0.2 --arch x64 --format run,deb,rpm`)
  }
  for (const name of ['stories.sh', 'web.yaml'])
    cpSync(join(import.meta.dirname, name), join(files, name))
}

const packages =
  'systemd-sysv,dbus,udev,kmod,iproute2,nftables,wireguard-tools,curl,python3,libatomic1'
/** What mmdebstrap needs to know of each system. Debian has no package with the keys of Ubuntu. */
const systems = {
  debian: `--include=${packages},busybox bookworm draft.tar`,
  npm: '--include=npm,git,ca-certificates,libatomic1 bookworm draft.tar',
  // A container has the kernel of its host, which may lack WireGuard.
  cloud:
    '--include=systemd-sysv,dbus,udev,kmod,busybox,cloud-init,wireguard-go,libatomic1 ' +
    `--customize-hook=${import.meta.dirname}/cloud-image.sh bookworm draft.tar`,
  ubuntu:
    `--include=${packages},apt,busybox-static --keyring=/usr/share/keyrings/ubuntu-archive-keyring.gpg ` +
    `noble draft.tar 'deb http://archive.ubuntu.com/ubuntu noble main'`,
}

export type System = keyof typeof systems

function archiveOf(system: System): string {
  const path = join(home, `${system}.tar`)
  if (!existsSync(path))
    shell(`mmdebstrap --quiet --variant=minbase ${systems[system]} && mv draft.tar ${path}`, home)
  return path
}

/** Gives `use` an empty directory, and removes that afterwards. */
export async function inDirectory(use: (directory: string) => void | Promise<void>): Promise<void> {
  mkdirSync(files, { recursive: true })
  const directory = mkdtempSync(join(home, 'work-'))
  try {
    await use(directory)
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

export function freshRoot(directory: string, name: string, system: System = 'debian'): string {
  const path = join(directory, name)
  mkdirSync(path)
  shell(`tar -xf ${archiveOf(system)} -C ${path} && echo ${name} >${path}/etc/hostname`)
  return path
}

export interface Network {
  readonly bed: TestBed
  readonly directory: string
  /** Boots a container on the next host, and resolves with its root. `customize` gets that root before. */
  boot(system?: System, customize?: (root: string) => void): Promise<string>
}

/** The hosts have the addresses 10.66.0.1, 10.66.0.2 and so on. Their containers are `m1`, `m2` and so on. */
export async function withNetwork(
  hosts: number,
  use: (network: Network) => Promise<void>,
): Promise<void> {
  const bed = new TestBed({ agents: 0, machines: hosts })
  await inDirectory(async (directory) => {
    const exits = new Map<string, Promise<unknown>>()
    const boot: Network['boot'] = async (system, customize) => {
      const host = exits.size
      const path = freshRoot(directory, `m${host + 1}`, system)
      customize?.(path)
      exits.set(path, once(bed.spawnOn(host, [machineScript, 'container', path, files]), 'exit'))
      const hasBooted = (): boolean => /running|degraded/.test(systemctl(path, 'is-system-running'))
      await until(hasBooted, `m${host + 1} has booted`, 300_000, 1000)
      return path
    }
    try {
      await use({ bed, directory, boot })
    } finally {
      for (const path of exits.keys()) systemctl(path, 'poweroff')
      await Promise.all(exits.values())
    }
  }).finally(() => bed.stop())
}

export function withMachines(
  count: number,
  use: (directory: string) => void | Promise<void>,
  system?: System,
): Promise<void> {
  return withNetwork(count, async ({ directory, boot }) => {
    await Promise.all(Array.from({ length: count }, () => boot(system)))
    await use(directory)
  })
}

function systemctl(machine: string, verb: string): string {
  return spawnSync(machineScript, ['enter', machine, 'systemctl', verb], { encoding: 'utf8' })
    .stdout
}
