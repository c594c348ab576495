/** Which keys an image needs. `scripts/trial.ts signatures` tries the rest with a real cosign. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readSettings } from '../../../../../node/agent/settings.ts'
import { messagesOf } from '../../../../../node/base/conditions.ts'
import { repositoryOf } from '../../../../../node/tasks/runtime/docker/images/name.ts'
import { NodePolicy } from '../../../../../node/tasks/runtime/policy/node-policy.ts'
import { keysFor } from '../../../../../protocol/placement/fit/policy/image-keys.ts'

const keys = suite('keys of images')
const digest = `sha256:${'a'.repeat(64)}`
const policyOf = (setting: string) => readSettings({ 'image-keys': setting }, {}).policy

// biome-ignore format: a table
const cases: [setting: string, image: string, files: string[] | undefined][] = [
  ['r.example:5000/shop/*=/a', 'r.example:5000/shop/cart:1', ['/a']],
  ['r.example/shop/*=/a,all', `r.example/shop/cart:1@${digest}`, ['/a']],
  ['r.example/shop/*=/a', 'R.example/shop/cart', undefined],
  ['shop/*=/a,all=/b,shop/*=/c=d', 'docker.io/shop/cart', ['/a', '/c=d']],
  ['postgres=none,all=/a', 'postgres:17', []],
  ['all=/a,postgres=none', 'postgres:17', ['/a']],
  ['shop/*=none,shop/*=/a', 'shop/cart', ['/a']],
  ['shop/*=/a,all', 'nginx', []],
  ['all=/a', 'pushed', undefined],
  ['pushed=none,all=/a', 'pushed', []],
]

for (const [setting, image, files] of cases)
  keys(`with ${setting}, ${image} needs ${JSON.stringify(files)}`, () => {
    assert.equal(keysFor(policyOf(setting)['image-keys']!, image), files)
  })

keys('a pattern with a tag, and a key without an absolute path, are refused', () => {
  for (const setting of ['shop/cart:1=/a', 'cart:1=/a', `cart@${digest}=/a`, 'cart=a.pub', 'cart'])
    assert.throws(() => policyOf(setting), /--image-keys: patterns without a tag/, setting)
})

keys(
  'a container that nobody has verified is warned of, also if other images are free',
  async () => {
    const node = new NodePolicy({ policy: policyOf('shop/*=/a,all') })
    for (const value of ['shop/cart', 'nginx'])
      await node.adopt({ allocation: value, task: 'main' }, [{ rule: 'unverified-image', value }])
    assert.match(
      messagesOf(node.conditions()).join('\n'),
      /^a task keeps running.*image-keys.*shop\/cart.*$/,
    )
  },
)

keys('the port of a registry is no tag', () => {
  for (const end of ['', ':1', `@${digest}`, `:1@${digest}`])
    assert.is(repositoryOf(`r.example:5000/cart${end}`), 'r.example:5000/cart')
})

keys.run()
