/** A slice of `scripts/fuzz-parsers`, the inputs with which it has found something, and proof that it can find. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decodeCanonical } from '../../protocol/base/bytes.ts'
import { messageSchemas } from '../../protocol/contract/codec.ts'
import { kindOf, kinds } from '../../protocol/records/kinds.ts'
import { Fuzzer } from '../../scripts/fuzzing/fuzzer.ts'
import { ofText, type Target } from '../../scripts/fuzzing/target.ts'
import { targets } from '../../scripts/fuzzing/targets.ts'
import { said } from '../../scripts/fuzzing/wire-samples.ts'

const fuzz = suite('fuzz-parsers')
const kindsOf = ({ findings }: Fuzzer) => [...findings.values()].map(({ kind }) => kind)

/** These take most of a millisecond for an input, or more. */
const slow = /^whole-|compose-values|nomad|manifest|owners/

for (const target of targets)
  fuzz(target.name, async () => {
    // The inputs are small, so that none comes near the limit on a slow machine.
    const fuzzer = new Fuzzer(target, { seed: 1, bytesMax: 4096 })
    assert.ok(await fuzzer.acceptsASample())
    await fuzzer.run(slow.test(target.name) ? 20 : 300)
    const found = [...fuzzer.findings.values()].map(({ kind, detail }) => `${kind}: ${detail}`)
    assert.equal(found, [], `scripts/fuzz-parsers --bytes 4096 ${target.name}`)
  })

const long = (unit: string) => unit.repeat(65_536 / unit.length)
const packageWith = (fields: object) =>
  JSON.stringify({ package: 'a', version: '1', description: 'a', ...fields })
const found: readonly (readonly [target: string, input: string])[] = [
  ['traefik-rule', long('a')],
  ['traefik-rule', long('(')],
  ['xml', long('<?')],
  ['xml', long('<!--')],
  ['xml', `<${long('a')}`],
  ['cores', `${'0-9999,'.repeat(2000)}1`],
  ['kubernetes-labels', `${long('label,')}b`],
  ['marathon-pattern', long('[')],
  ['exec-channels', '{"details":{"causes":[null]}}'],
  ['whole-package', 'a: 1\nb'],
  ['package', packageWith({ jobs: [null] })],
  [
    'package',
    packageWith({
      jobs: [
        { id: 'a', tasks: 1 },
        { id: 'b', tasks: [null] },
      ],
    }),
  ],
  ['package', packageWith({ jobs: [{ if: { toString: 1 } }] })],
  ['package', packageWith({ jobs: [{ id: 'a' }], values: { a: { text: { toString: 1 } } } })],
  ['settings-flags', `devices gpu=/${'a'.repeat(300)}`],
  ['interval', 'PT1S'],
  ['nomad', `a ${'= <<A\n&&'.repeat(7000)}`],
  ['nomad', `a = "${'$${A} '.repeat(100)}`],
  ['yaml-settings', '? '.repeat(500)],
  ['yaml-manifests', '? '.repeat(500)],
  ['maven-properties', `a=\${a}\${a}`],
  ['npmrc', `a=b${long(' ')}c`],
  ['maven-settings', long('<!--')],
  ['maven-settings', long('<mirror>')],
  ['condarc', `channel_alias: ${long('/')}a`],
  ['docker-usage', '{"cpu_stats":{},"memory_stats":{}}'],
  ['pypi-html', long('<a ')],
  ['pypi-html', '<a href="//[">a-1.zip</a>'],
  ['pypi-json', '{"files":[{}]}'],
  ['cloud-gce', '{"items":{"a":null}}'],
  ['cloud-digitalocean', '{}'],
  ['docker-container', '{"Id":"a"}'],
  ['docker-list', '[{"Id":"a","Labels":null}]'],
  ['docker-image', '{"Id":"a","Config":{"Env":[1]}}'],
  ['docker-list', '[{"Id":"a","Mounts":null}]'],
  ['docker-images', '[{"Id":"a","RepoTags":1}]'],
  ['docker-version', '{"Arch":"constructor"}'],
  ['docker-volume', 'null'],
  ['docker-refusal', '{"message":1}'],
  ['image-file-names', long('\u0301') + long('\u0316')],
  ['docker-login', '{"auths":null}'],
  ['docker-pull', '{"error":{"toString":1}}'],
  ['docker-pull', '{"status":"Downloading","progressDetail":{"current":{"toString":1}}}'],
  ['cosign', '[{}]'],
  ['login-claims', '{"email":"a","email_verified":{"toString":1}}'],
  ['login-device', '{"user_code":"a","interval":{"toString":1}}'],
  ['login-error', '{"error":"a","error_description":1}'],
  ['agent-service', '{}'],
  ['agent-grant', '{'],
  ['audit-log', 'null'],
  ['audit-log', '{"at":1}'],
  ['task-state', '{"format":1,"secretVariables":1}'],
]

fuzz('each kind of message and of record has a sample', () => {
  const read = (samples: Uint8Array[]) =>
    samples.map((each) => decodeCanonical(each) as { type: string; key: string })
  const types = new Set(read(said().messages).map(({ type }) => type))
  assert.equal(types, new Set(Object.keys(messageSchemas)))
  const found = new Set<unknown>(read(said().records).map(({ key }) => kindOf(key)))
  assert.equal(
    Object.entries(kinds).flatMap(([name, kind]) => (found.has(kind) ? [] : name)),
    [],
  )
})

fuzz('what it has found is mended', async () => {
  for (const [name, input] of found) {
    const fuzzer = new Fuzzer(targets.find((each) => each.name === name)!, {
      seed: 1,
      bytesMax: 4096,
    })
    await fuzzer.try(Buffer.from(input))
    assert.equal(kindsOf(fuzzer), [], `${name}: ${input.slice(0, 20)}`)
  }
})

fuzz('it finds a crash, a hang, and a changed prototype', async () => {
  const findsIn = async (read: Parameters<typeof ofText>[2], inputs: number) => {
    const target: Target = ofText('faulty', ['{"a":{"b":1}}'], read)
    const fuzzer = new Fuzzer(target, { seed: 1, bytesMax: 4096 })
    await fuzzer.run(inputs)
    return new Set(kindsOf(fuzzer))
  }
  const spin = () => {
    const used = ({ user, system } = process.threadCpuUsage()) => user + system
    for (const start = used(); used() - start < 105_000;);
  }
  assert.equal(await findsIn((text) => /"b":(\d)/.exec(text)![1], 200), new Set(['crash']))
  assert.equal(await findsIn(spin, 1), new Set(['hang']))
  assert.equal(
    await findsIn(() => Reflect.set(Object.prototype, 'x', 1), 1),
    new Set(['pollution']),
  )
})

fuzz.run()
