import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AgentError } from '../../../../node/base/errors.ts'
import { apiToken, newClusterKey } from '../../../../node/cluster/identity/cluster-key.ts'
import {
  formatKeyring,
  formerLimit,
  formerMax,
  keysMax,
  newKeyring,
  parseKeyring,
  readKeyring,
  writeKeyring,
} from '../../../../node/cluster/identity/keyring.ts'

const keyrings = suite('keyring')

async function inFolder(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'starling-keyring-'))
  try {
    await run(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** `code: message` of its failure. */
function said(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'none',
    (error: AgentError) => `${error.code}: ${error.message}`,
  )
}

keyrings('a key file is written and read, in two notations', () =>
  inFolder(async (folder) => {
    const keyring = newKeyring()
    const file = join(folder, 'cluster.key')
    await writeKeyring(file, keyring)
    assert.equal(await readKeyring(file), keyring)
    assert.is(statSync(file).mode & 0o777, 0o600)
    assert.is(await readKeyring(join(folder, 'none')), undefined)
    assert.equal(parseKeyring(Buffer.from(keyring.keys[0]).toString('base64url')), keyring)
    assert.equal(parseKeyring(`\r\n${formatKeyring(keyring).toUpperCase()}\r\n`), keyring)
  }),
)

keyrings('a key file that cannot be read or written says which file, and why', () =>
  inFolder(async (folder) => {
    const read = await said(readKeyring(folder))
    assert.ok(read.startsWith(`key-invalid: the key file ${folder} cannot be read: EISDIR`), read)
    writeFileSync(join(folder, 'file'), '')
    const file = join(folder, 'file/cluster.key')
    const written = await said(writeKeyring(file, newKeyring()))
    assert.ok(written.startsWith(`data-unusable: the key cannot be written to ${file}: `), written)
  }),
)

keyrings('what stands in place of the key is named', () =>
  inFolder(async (folder) => {
    const file = join(folder, 'cluster.key')
    for (const [content, expected] of [
      ['\n', 'it is empty'],
      [`${apiToken(newClusterKey())}\n`, 'looks like an API token'],
      ['secret', '64 hexadecimal digits are expected'],
    ] as const) {
      writeFileSync(file, content)
      assert.match(await said(readKeyring(file)), expected)
    }
  }),
)

const [one, two] = ['a'.repeat(64), 'b'.repeat(64)]

for (const [what, content] of [
  ['nothing', ''],
  ['only the header', '# Starling cluster key\n'],
  ['63 digits', 'a'.repeat(63)],
  ['no digits', 'g'.repeat(64)],
  ['two keys without the name of the cluster', `${one}\n${two}`],
  ['a name alone', 'cluster 0123456789ab'],
  ['a second key that is none', `cluster 0123456789ab\n${one}\n${'b'.repeat(63)}`],
  ['a former key that is none', `${one}\nformer ${'b'.repeat(63)}`],
  ['nine former keys', `${one}\n${`former ${two}\n`.repeat(9)}`],
  ['five keys', `cluster 0123456789ab\n${`${one}\n`.repeat(5)}`],
] as const)
  keyrings(`no key file: ${what}`, () => {
    assert.is(parseKeyring(content), undefined)
  })

keyrings('further former keys are comments for older agents, and fit into a handover', () => {
  const keysOf = (length: number) => Array.from({ length }, () => newClusterKey())
  const text = formatKeyring({
    ...newKeyring(),
    keys: keysOf(keysMax),
    former: keysOf(formerLimit),
  })
  assert.is(formatKeyring(parseKeyring(text)!), text)
  assert.is(parseKeyring(text.replace(/^#.*/gm, ''))!.former.length, formerMax)
  assert.ok(text.length <= 4096)
})

keyrings.run()
