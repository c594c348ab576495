/**
 * Puts together the files of one version. They refer to each other only by relative paths, so several versions can lie
 * side by side, in any place.
 */
import { hash } from 'node:crypto'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { architectures, nodeVersion, run, type Target } from './target.ts'
import { licenceTexts, type NpmPackage, queryPackages } from './third-parties.ts'

export const units = [
  'starling.service',
  'starling.slice',
  'starling-shutdown.service',
  'starling-containers.service',
]

const copied = {
  dist: 'dist',
  LICENSE: 'LICENSE',
  'bin/starling': 'scripts/starling',
  'bin/starling-service': 'scripts/release/starling-service',
  ...Object.fromEntries(units.map((unit) => [`systemd/${unit}`, `scripts/release/${unit}`])),
  'systemd/unprivileged.conf': 'scripts/release/unprivileged.conf',
}

export function makeTree(target: Target, bundled: readonly NpmPackage[]): void {
  const { tree, version } = target
  for (const [to, from] of Object.entries(copied)) cpSync(from, join(tree, to), { recursive: true })
  const manifest = { name: 'starling', version, type: 'module' }
  writeFileSync(join(tree, 'dist/package.json'), `${JSON.stringify(manifest)}\n`)
  addDatabase(target)
  const node = fetchNode(target)
  cpSync(join(node, 'bin/node'), join(tree, 'bin/node'))
  const all = [{ name: 'Node.js', version: nodeVersion, license: 'MIT', path: node }, ...bundled]
  writeFileSync(join(tree, 'THIRD-PARTY-LICENSES'), licenceTexts(all))
  run('chmod', ['-R', 'a+rX,go-w', tree])
}

/** `classic-level` has native code, so it is not bundled. Only its code for this architecture and glibc is taken. */
function addDatabase({ tree, arch }: Target): void {
  const needed = new RegExp(`(\\.js|/package\\.json|/linux-${arch}/[^/]*(?<!musl)\\.node)$`)
  for (const { name, path } of queryPackages('#classic-level, #classic-level *'))
    for (const file of run('find', ['.', '-type', 'f'], { cwd: path }).split('\n'))
      if (needed.test(file) && !/^\.\/(test|deps)\/|bin\.js|optional\.js|build-test\.js/.test(file))
        cpSync(join(path, file), join(tree, 'node_modules', name, file))
}

/** Returns the directory that has `bin/node` and its licence. */
function fetchNode({ work, arch }: Target): string {
  const name = `node-linux-${arch}@${nodeVersion}`
  const printed = run('npm', [
    'pack',
    name,
    '--prefer-offline',
    '--silent',
    '--pack-destination',
    work,
  ])
  const file = join(work, printed.trim())
  if (`sha512-${hash('sha512', readFileSync(file), 'base64')}` !== architectures[arch].node)
    throw new Error(`${name} does not have the checksum that scripts/release/target.ts names`)
  const directory = join(work, 'node')
  mkdirSync(directory)
  run('tar', [
    '-xf',
    file,
    '-C',
    directory,
    '--strip-components=1',
    'package/bin/node',
    'package/LICENSE',
  ])
  return directory
}
