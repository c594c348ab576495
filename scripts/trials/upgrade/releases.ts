/** Makes the versions that the trial goes through: an earlier commit, this checkout, and a made-up next one. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { buildCommit } from '../../cluster/earlier-commit.ts'
import { writeSingleFile } from '../../release/packages.ts'
import { files, inDirectory, shell } from '../install/bed.ts'

/** The oldest release that works beside this one. The trial runs it without a package. */
const before = process.env.BEFORE ?? '5cfa0ea0'

export const home = join(files, 'upgrade')

/** The next version has one more kind of record, and one more field in a variable, in a node and in a job. */
const changes: readonly (readonly [file: string, text: string, added: string])[] = [
  [
    'protocol/records/kinds.ts',
    'export const kinds = {',
    "echo: recordKind('echo/<name>', { writer: 'people', body: variableSchema }),",
  ],
  [
    'protocol/commands/variable.ts',
    'return [{ key, body: body as Value }',
    ', { key: kinds.echo.key(name), body }',
  ],
  ['protocol/commands/variable.ts', 'body: VariableBody = { value,', "colour: 'red',"],
  ['node/agent/node-description.ts', 'name: settings.name,', "mood: 'calm',"],
  [
    'protocol/records/job/job.ts',
    "{ team: 'checkout' },\n    ),",
    'budget: optional(integer(0, 100)),',
  ],
]

export async function makeReleases(): Promise<void> {
  if (process.env.REUSE !== undefined && existsSync(home)) return
  const release = `node scripts/release.ts --maintainer 'Trial <trial@example.com>' --arch x64`
  shell(`rm -rf ${home} && ${release} --snapshot 1.0.0 --format run,deb --out ${home}/1.0.0`)
  await inDirectory((directory) => {
    buildCommit(before, directory)
    replaceProgram(directory, `${home}/before`, '0.1.0')
  })
  await inDirectory(makeNext)
}

function makeNext(directory: string): void {
  shell(`git ls-files --cached --others --exclude-standard | tar -c -T - | tar -x -C ${directory}`)
  for (const [file, text, added] of changes) {
    const source = readFileSync(join(directory, file), 'utf8')
    if (!source.includes(text)) throw new Error(`${file} no longer has: ${text}`)
    writeFileSync(join(directory, file), source.replace(text, text + added))
  }
  const [tree, out] = [join(directory, 'tree'), `${home}/1.1.0`]
  shell(`ln -s ${root}/node_modules . && node scripts/build.mjs`, directory)
  replaceProgram(directory, tree, '1.1.0')
  shell(`mkdir ${out}`)
  const target = { tree, work: directory, stem: `${out}/starling-1.1.0-linux-x64` }
  writeSingleFile({ ...target, version: '1.1.0', arch: 'x64', maintainer: '', time: new Date() })
  shell('sha256sum *.run >SHA256SUMS', out)
}

/** Puts the built sources into the files of this checkout's release. */
function replaceProgram(sources: string, tree: string, version: string): void {
  const script = `
    sh ${home}/1.0.0/*.run --unpack ${tree}
    rm -r ${tree}/dist && mv dist ${tree}/
    echo '{ "version": "${version}", "type": "module" }' >${tree}/dist/package.json`
  shell(script, sources)
}
