/** Packs the files of a version as the single file, as a deb and as an rpm. */
import { hash } from 'node:crypto'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { architectures, archive, run, type Target } from './target.ts'

/**
 * The single file is a shell script with an archive behind it. A single executable application of Node.js would have to
 * unpack itself as well, because the database is a native library and the agent starts several programs of its own.
 */
export function writeSingleFile({ tree, work, time, version, stem }: Target): void {
  archive(tree, join(work, 'tree.tar.gz'), time)
  const content = readFileSync(join(work, 'tree.tar.gz'))
  const template = readFileSync('scripts/release/single-file.sh', 'utf8')
  const script = template
    .replace('@FIRST_LINE@', String(template.split('\n').length))
    .replace('@NAME@', `${version}-${hash('sha256', content).slice(0, 12)}`)
  writeFileSync(`${stem}.run`, script, { mode: 0o755 })
  appendFileSync(`${stem}.run`, content)
}

/** Node.js needs what is in `depends`. Without the others the agent runs, but lacks some features. */
const relations = {
  deb: {
    depends: ['libc6 (>= 2.28)', 'libstdc++6', 'libgcc-s1'],
    recommends: ['conntrack', 'iproute2', 'nftables'],
    // Debian's package recommends a kernel, so it is not installed unasked.
    suggests: ['wireguard-tools'],
  },
  rpm: {
    depends: ['/bin/sh', 'libc.so.6(GLIBC_2.28)(64bit)', 'libstdc++.so.6()(64bit)'],
    recommends: ['iproute', 'nftables', 'tar', 'util-linux', 'wireguard-tools'],
  },
}

const description = `masterless cluster orchestrator
Every machine runs the same agent. The agents find each other, share the list
of jobs, and agree on who runs what, as processes or in containers.`

/** The package starts no agent, because one that has no settings yet would found a cluster of its own. */
export function writeLinuxPackage(target: Target, format: 'deb' | 'rpm'): void {
  const { version, arch, maintainer, time, tree, stem } = target
  const home = `/usr/lib/starling/${version}`
  const units = format === 'deb' ? '/lib/systemd/system' : '/usr/lib/systemd/system'
  const settings = {
    ...{ name: 'starling', version, arch: architectures[arch].debian, maintainer, description },
    ...{ section: 'admin', priority: 'optional', license: 'Apache-2.0', mtime: time },
    ...relations[format],
    contents: [
      { type: 'dir', dst: '/usr/lib/starling' },
      { type: 'tree', src: tree, dst: home },
      { type: 'symlink', src: '/opt/starling/current/bin/starling', dst: '/usr/bin/starling' },
      { src: join(tree, 'systemd/starling.service'), dst: `${units}/starling.service` },
      ...(format === 'deb' ? debianDocuments(target) : []),
    ],
    scripts: packageScripts(target, `${home}/bin/starling-service`),
  }
  const config = save(target, 'nfpm.json', JSON.stringify(settings))
  run('nfpm', [
    'package',
    '--config',
    config,
    '--packager',
    format,
    '--target',
    `${stem}.${format}`,
  ])
}

/** When a package is removed and not upgraded, dpkg gives its scripts the word `remove`, and rpm the number 0. */
function packageScripts(target: Target, service: string) {
  const script = (name: string, text: string) => save(target, name, `#!/bin/sh\nset -e\n${text}\n`)
  // A disk that is mounted at the data directory is emptied, and the directory itself cannot be removed then.
  // A directory with a mount in it stays as it is, because `rm` would enter a bind mount from the same disk.
  const purge = `for directory in /etc/starling /var/lib/starling; do
  if grep -qsF " $directory/" /proc/self/mounts; then echo "$directory stays, because something is mounted in it." >&2
  else rm -rf --one-file-system $directory || true; fi
done`
  return {
    postinstall: script('postinstall', `${service} use`),
    preremove: script('preremove', `case $1 in remove | 0) ${service} retire ;; esac`),
    postremove: script('postremove', `case $1 in purge) ${purge} ;; esac`),
  }
}

/** Returns the files that Debian's policy asks of each package. */
function debianDocuments(target: Target) {
  const { version, maintainer, time } = target
  const signature = `${maintainer}  ${time.toUTCString().replace('GMT', '+0000')}`
  const heading = `starling (${version.replace('-', '~')}) stable; urgency=medium`
  const changes = `${heading}\n\n  * See the history of the repository.\n\n -- ${signature}\n`
  const files = {
    'doc/starling/changelog.gz': gzipSync(changes, { level: 9 }),
    'doc/starling/copyright': readFileSync('scripts/release/copyright'),
    'lintian/overrides/starling': readFileSync('scripts/release/lintian-overrides'),
  }
  return Object.entries(files).map(([path, content], i) => ({
    src: save(target, `document-${i}`, content),
    dst: `/usr/share/${path}`,
  }))
}

function save({ work }: Target, name: string, content: string | Buffer): string {
  writeFileSync(join(work, name), content)
  return join(work, name)
}
