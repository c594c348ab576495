/** `node scripts/release.ts`: makes the files of a release. See the usage. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { version as ownVersion } from '../node/base/version.ts'
import { root } from './cluster/checkout.ts'
import { commandLine, wrongUsage } from './command-line.ts'
import { writeImage } from './release/image.ts'
import { writeDeb, writeRpm, writeSingleFile } from './release/packages.ts'
import { architectures, run, type Target } from './release/target.ts'
import { bundledPackages, writeSbom } from './release/third-parties.ts'
import { makeTree } from './release/tree.ts'

const writers: { readonly [format: string]: (target: Target) => void } = {
  run: writeSingleFile,
  deb: writeDeb,
  rpm: writeRpm,
  image: writeImage,
}

const usage = `node scripts/release.ts TAG --maintainer 'NAME <ADDRESS>' [--out DIR]
  [--arch x64,arm64] [--format run,deb,rpm,image]
node scripts/release.ts --snapshot VERSION ...

Makes the single file, the deb, the rpm and the container image for each architecture, with an SBOM, install.sh and
SHA256SUMS. They go into DIR, which is .starling/releases/VERSION if you name none. The checkout has to be at TAG, such
as v${ownVersion}, and have no changes. --snapshot takes it as it is, and gives it that version.

The deb needs dpkg-deb, the rpm nfpm (go install github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0), and the image
mmdebstrap. It downloads Node.js from npm, and the libraries of the image from Debian.
`

const { values, positionals } = commandLine(usage, {
  allowPositionals: true,
  options: {
    snapshot: { type: 'string' },
    maintainer: { type: 'string' },
    out: { type: 'string' },
    arch: { type: 'string', default: Object.keys(architectures).join() },
    format: { type: 'string', default: Object.keys(writers).join() },
  },
})

function versionOfTag(tag: string | undefined): string {
  if (tag !== `v${ownVersion}`)
    wrongUsage(
      usage,
      `package.json has the version ${ownVersion}, so the tag must be v${ownVersion}`,
    )
  if (!run('git', ['tag', '--points-at', 'HEAD']).split('\n').includes(tag))
    wrongUsage(usage, `the checkout is not at ${tag}: make that tag, or check it out`)
  if (run('git', ['status', '--porcelain']) !== '')
    wrongUsage(
      usage,
      `the checkout has changes that are not in ${tag}: remove them, or use --snapshot`,
    )
  return ownVersion
}

function chosen<Table extends object>(flag: 'arch' | 'format', table: Table) {
  const names = values[flag].split(',')
  const unknown = names.find((name) => !Object.hasOwn(table, name))
  if (unknown !== undefined) wrongUsage(usage, `--${flag}: there is no ${unknown}`)
  return names as (keyof Table & string)[]
}

const given = values.out && resolve(values.out)
process.chdir(root)
const version = values.snapshot ?? versionOfTag(positionals[0])
if (!/^\d+\.\d+\.\d+(-[a-z0-9.]+)?$/.test(version))
  wrongUsage(usage, `${version} is no version such as 1.2.3 or 1.2.3-rc.1`)
const maintainer =
  values.maintainer ?? wrongUsage(usage, '--maintainer has to say who makes these packages')
const [archs, formats] = [chosen('arch', architectures), chosen('format', writers)]
const out = given ?? resolve('.starling/releases', version)
if (existsSync(out) && readdirSync(out).length > 0)
  wrongUsage(usage, `${out} is not empty: remove it, or name another directory with --out`)

// The files of a package must be readable by all users, whatever the mask of its maker is.
process.umask(0o022)
// What is in dist/ may have been built from another commit.
if (values.snapshot === undefined) rmSync('dist', { recursive: true, force: true })
run(process.execPath, ['scripts/setup.mjs', '--package'])
mkdirSync(out, { recursive: true })
const time = new Date(run('git', ['log', '-1', '--format=%cI']).trim())
const bundled = bundledPackages()
for (const arch of archs) {
  const work = mkdtempSync(join(tmpdir(), 'starling-release-'))
  const stem = join(out, `starling-${version}-linux-${arch}`)
  const target = { version, arch, maintainer, time, work, tree: join(work, 'tree'), stem }
  try {
    makeTree(target, bundled)
    for (const format of formats) writers[format]!(target)
    writeSbom(target, bundled)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
for (const path of ['install.sh', 'deploy/compose.yaml'])
  cpSync(join('scripts', path), join(out, path.replace('deploy/', '')))
const sums = run('sha256sum', readdirSync(out).sort(), { cwd: out })
writeFileSync(join(out, 'SHA256SUMS'), sums)
process.stdout.write(`${sums}The release is in ${out}.\n`)
