/** Packs the files of a version as the single file, as a deb and as an rpm. */
import { hash } from 'node:crypto'
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { architectures, archive, run, type Target } from './target.ts'
import { units } from './tree.ts'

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
    depends: ['libc6 (>= 2.28)', 'libstdc++6', 'libgcc-s1', 'libatomic1'],
    recommends: ['conntrack', 'iproute2', 'nftables'],
    // Debian's package recommends a kernel, so it is not installed unasked.
    suggests: ['wireguard-tools'],
  },
  rpm: {
    depends: [
      '/bin/sh',
      'libc.so.6(GLIBC_2.28)(64bit)',
      'libstdc++.so.6()(64bit)',
      'libatomic.so.1()(64bit)',
    ],
    recommends: ['iproute', 'nftables', 'tar', 'util-linux', 'wireguard-tools'],
  },
}

const description = `masterless cluster orchestrator
Every machine runs the same agent. The agents find each other, share the list
of jobs, and agree on who runs what, as processes or in containers.`

const command = '/opt/starling/current/bin/starling'
const homeOf = (version: string): string => `/usr/lib/starling/${version}`

export function writeDeb(target: Target): void {
  const { version, arch, maintainer, time, tree, work, stem } = target
  const root = join(work, 'deb')
  const put = (path: string, content: string | Buffer, mode = 0o644): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content, { mode })
  }
  cpSync(tree, join(root, homeOf(version)), { recursive: true })
  mkdirSync(join(root, 'usr/bin'))
  symlinkSync(command, join(root, 'usr/bin/starling'))
  for (const unit of units)
    put(`lib/systemd/system/${unit}`, readFileSync(join(tree, 'systemd', unit)))
  for (const [path, content] of Object.entries(debianDocuments(target)))
    put(`usr/share/${path}`, content)
  const control = `Package: starling
Version: ${version.replace('-', '~')}
Section: admin
Priority: optional
Architecture: ${architectures[arch].debian}
Maintainer: ${maintainer}
Installed-Size: ${Number.parseInt(run('du', ['-sk', '--apparent-size', root]), 10)}
Depends: ${relations.deb.depends.join(', ')}
Recommends: ${relations.deb.recommends.join(', ')}
Suggests: ${relations.deb.suggests.join(', ')}
Description: ${description.replaceAll('\n', '\n ')}
`
  const files = run('find', [root, '-type', 'f', '-printf', '%P\n']).trim().split('\n').sort()
  put('DEBIAN/md5sums', run('md5sum', files, { cwd: root }))
  put('DEBIAN/control', control)
  for (const [name, text] of Object.entries(packageScripts(version)))
    put(`DEBIAN/${name}`, text, 0o755)
  const env = { ...process.env, SOURCE_DATE_EPOCH: String(Math.floor(time.getTime() / 1000)) }
  run('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', root, `${stem}.deb`], { env })
}

export function writeRpm(target: Target): void {
  const { version, arch, maintainer, time, tree, stem } = target
  const { postinst, prerm, postrm } = packageScripts(version)
  const settings = {
    name: 'starling',
    version,
    arch: architectures[arch].debian,
    maintainer,
    description,
    license: 'Apache-2.0',
    mtime: time,
    ...relations.rpm,
    contents: [
      { type: 'dir', dst: '/usr/lib/starling' },
      { type: 'tree', src: tree, dst: homeOf(version) },
      { type: 'symlink', src: command, dst: '/usr/bin/starling' },
      ...units.map((unit) => ({
        src: join(tree, 'systemd', unit),
        dst: `/usr/lib/systemd/system/${unit}`,
      })),
    ],
    scripts: {
      postinstall: save(target, 'postinstall', postinst),
      preremove: save(target, 'preremove', prerm),
      postremove: save(target, 'postremove', postrm),
    },
  }
  const config = save(target, 'nfpm.json', JSON.stringify(settings))
  run('nfpm', ['package', '--config', config, '--packager', 'rpm', '--target', `${stem}.rpm`])
}

/**
 * A package starts no agent, because one that has no settings yet would found a cluster of its own. When it is removed
 * and not upgraded, dpkg gives its scripts the word `remove`, and rpm the number 0.
 */
export function packageScripts(version: string): Record<'postinst' | 'prerm' | 'postrm', string> {
  const service = `${homeOf(version)}/bin/starling-service`
  const script = (text: string) => `#!/bin/sh\nset -e\n${text}\n`
  const [dataUsers] = /^data_users\(\) \{$.*?^\}$/ms.exec(
    readFileSync('scripts/install.sh', 'utf8'),
  )!
  // A disk that is mounted at the data directory is emptied, and the directory itself cannot be removed then.
  // A directory with a mount in it stays as it is, because `rm` would enter a bind mount from the same disk.
  const purge = `[ "$1" = purge ] || exit 0
${dataUsers}
pids=$(data_users | xargs)
if [ -n "$pids" ]; then
  echo "No data is deleted, because an agent or its tasks still run (pids $pids). Stop them, and try again." >&2
  exit 1
fi
for directory in /etc/starling /var/lib/starling; do
  if grep -qsF " $directory/" /proc/self/mounts; then echo "$directory stays, because something is mounted in it." >&2
  else rm -rf --one-file-system $directory || true; fi
done`
  return {
    postinst: script(`${service} use`),
    prerm: script(`case $1 in remove | 0) ${service} retire ;; esac`),
    postrm: script(`[ ! -d /run/systemd/system ] || systemctl daemon-reload || true\n${purge}`),
  }
}

/** Returns the files that Debian's policy asks of each package. */
function debianDocuments(target: Target) {
  const { version, maintainer, time } = target
  const signature = `${maintainer}  ${time.toUTCString().replace('GMT', '+0000')}`
  const heading = `starling (${version.replace('-', '~')}) stable; urgency=medium`
  const changes = `${heading}\n\n  * See the history of the repository.\n\n -- ${signature}\n`
  return {
    'doc/starling/changelog.gz': gzipSync(changes, { level: 9 }),
    'doc/starling/copyright': readFileSync('scripts/release/copyright'),
    'lintian/overrides/starling': readFileSync('scripts/release/lintian-overrides'),
  }
}

function save({ work }: Target, name: string, content: string | Buffer): string {
  writeFileSync(join(work, name), content)
  return join(work, name)
}
