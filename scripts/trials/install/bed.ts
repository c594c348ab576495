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

const packages = 'systemd-sysv,dbus,udev,kmod,iproute2,nftables,wireguard-tools,curl,python3'
/** What mmdebstrap needs to know of each system. Debian has no package with the keys of Ubuntu. */
const systems = {
  debian: `--include=${packages},busybox bookworm draft.tar`,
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

/** Boots the containers `m1`, `m2` and so on in one network, with the addresses 10.66.0.1, 10.66.0.2 and so on. */
export async function withMachines(
  count: number,
  use: (directory: string) => void | Promise<void>,
  system?: System,
): Promise<void> {
  const bed = new TestBed({ agents: 0, machines: count })
  await inDirectory(async (directory) => {
    const roots = Array.from({ length: count }, (_, i) => freshRoot(directory, `m${i + 1}`, system))
    const ends = roots.map((path, i) =>
      once(bed.spawnOn(i, [machineScript, 'container', path, files]), 'exit'),
    )
    const systemctl = (path: string, verb: string) =>
      spawnSync(machineScript, ['enter', path, 'systemctl', verb], { encoding: 'utf8' }).stdout
    const hasBooted = (path: string) =>
      /running|degraded/.test(systemctl(path, 'is-system-running'))
    try {
      await until(() => roots.every(hasBooted), 'the machines have booted', 120_000)
      await use(directory)
    } finally {
      for (const path of roots) systemctl(path, 'poweroff')
      await Promise.all(ends)
    }
  }).finally(() => bed.stop())
}
