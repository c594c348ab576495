/**
 * Makes the container image from scratch, as an archive for `docker load`. It has one layer with Starling and a few
 * packages of Debian, which are only unpacked. So it takes no engine, no registry and no emulator to make it.
 */
import { hash } from 'node:crypto'
import {
  cpSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { architectures, archive, run, type Target } from './target.ts'

/** These have the libraries of Node.js, and the programs that the agent starts. */
const included =
  'libstdc++6 libatomic1 dash bash coreutils mawk tar gzip xz-utils bzip2 mount util-linux iproute2 nftables conntrack'
const unneeded = [
  'dev',
  'var/cache',
  'var/lib/apt',
  'etc/apt',
  'etc/hostname',
  'etc/resolv.conf',
  'usr/share/{man,info,locale}',
  'usr/share/doc/*/!(copyright)',
]

/** Scanners look here for the packages of an image that has no dpkg. */
const statuses = 'var/lib/dpkg/status.d'
const notePackages = `mkdir -p "$1/${statuses}" && for deb in "$1"/var/cache/apt/archives/*.deb; do
  dpkg-deb --field "$deb" >"$1/${statuses}/$(dpkg-deb --field "$deb" Package)"
done`

export function writeImage(target: Target): void {
  const { work, version, time, arch, stem } = target
  const image = join(work, 'image')
  mkdirSync(image)
  archive(makeRoot(target), join(image, 'layer.tar'), time)
  const layer = `sha256:${hash('sha256', readFileSync(join(image, 'layer.tar')))}`
  const config = {
    ...{ architecture: architectures[arch].debian, os: 'linux', created: time },
    config: {
      Entrypoint: ['/opt/starling/bin/starling'],
      Cmd: ['agent'],
      Env: [
        'PATH=/usr/sbin:/usr/bin:/sbin:/bin',
        'STARLING_AUTH=always',
        'STARLING_DATA=/var/lib/starling',
        'STARLING_RUNTIME=docker',
      ],
    },
    rootfs: { type: 'layers', diff_ids: [layer] },
  }
  const manifest = {
    Config: 'config.json',
    RepoTags: [`starling:${version}`],
    Layers: ['layer.tar'],
  }
  writeFileSync(join(image, 'config.json'), JSON.stringify(config))
  writeFileSync(join(image, 'manifest.json'), JSON.stringify([manifest]))
  archive(image, `${stem}.image.tar.gz`, time)
}

function makeRoot({ work, arch, tree }: Target): string {
  const root = join(work, 'root')
  run('mmdebstrap', [
    ...['--quiet', '--variant=extract', `--architectures=${architectures[arch].debian}`],
    ...[`--include=${included}`, `--extract-hook=${notePackages}`, 'bookworm', root],
  ])
  for (const path of globSync(unneeded, { cwd: root }))
    rmSync(join(root, path), { recursive: true })
  cpSync(tree, join(root, 'opt/starling'), { recursive: true })
  symlinkSync('/opt/starling/bin/starling', join(root, 'usr/bin/starling'))
  symlinkSync('mawk', join(root, 'usr/bin/awk'))
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0:root:/root:/bin/sh\n')
  run('install', ['-d', '-m', '1777', join(root, 'tmp')])
  return root
}

/** Returns the packages in the image, or none if no image was made. */
export function debianPackages({ work }: Target): { name: string; version: string }[] {
  return globSync(join(work, 'root', statuses, '*'))
    .sort()
    .map((path) => {
      const field = (name: string) =>
        new RegExp(`^${name}: (.*)`, 'm').exec(readFileSync(path, 'utf8'))![1]!
      return { name: field('Package'), version: field('Version') }
    })
}
