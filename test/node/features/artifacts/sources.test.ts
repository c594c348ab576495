/** Which address a source has, by what the machine's own Maven, pip and npm are set to. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { digestOfSource } from '../../../../node/features/artifacts/sources/digest.ts'
import { fileIn } from '../../../../node/features/artifacts/sources/pypi.ts'
import { fileNameOf, locate } from '../../../../node/features/artifacts/sources/sources.ts'
import { startSource } from './nodes.ts'

const sources = suite('sources')
const home = mkdtempSync(join(tmpdir(), 'starling-sources-'))
sources.after(() => rmSync(home, { recursive: true }))

const jar = 'org/postgresql/postgresql/42.7.4/postgresql-42.7.4.jar'
const maven = 'maven:org.postgresql:postgresql:42.7.4'
const mirror = (url: string, of: string, id = 'm') =>
  `<mirror><id>${id}</id><url>${url}</url><mirrorOf>${of}</mirrorOf></mirror>`
const scoped = 'npm:@acme/tool@1.2.3'
/** 'me:it&self' */
const basic = 'Basic bWU6aXQmc2VsZg=='

interface Case {
  readonly source: string
  readonly file?: string
  readonly text?: string
  readonly env?: { readonly [name: string]: string }
  readonly url: string
  readonly authorization?: string
}

const cases: { readonly [what: string]: Case } = {
  'a URL': { source: 'https://example.com/a?b=c', url: 'https://example.com/a?b=c' },
  'a jar': { source: maven, url: `https://repo.maven.apache.org/maven2/${jar}` },
  'a jar of another kind': {
    source: 'maven:org.apache.hadoop:hadoop-hdfs:test-jar:tests:3.5.0',
    url: 'https://repo.maven.apache.org/maven2/org/apache/hadoop/hadoop-hdfs/3.5.0/hadoop-hdfs-3.5.0-tests.jar',
  },
  'a jar by a mirror with a password': {
    source: maven,
    file: '.m2/settings.xml',
    text: `<?xml version="1.0"?><settings xmlns="http://maven.apache.org/SETTINGS/1.2.0">
      <mirrors><!-- ${mirror('https://old/', '*')} -->${mirror('https://repo/all', '*')}</mirrors><servers>
      <server><id>m</id><username>me</username><password>\${env.WORD}&amp;self</password></server>
      </servers></settings>`,
    env: { WORD: 'it' },
    url: `https://repo/all/${jar}`,
    authorization: basic,
  },
  'a jar beside a mirror for others': {
    source: maven,
    file: '.m2/settings.xml',
    text: `<settings><mirrors>${mirror('https://repo/', '*,!central')}
      ${mirror('https://snapshots/', 'snapshots')}</mirrors></settings>`,
    url: `https://repo.maven.apache.org/maven2/${jar}`,
  },
  'a package of conda': {
    source: 'conda:conda-forge/linux-64/redis-server-8.8.0-h9a70dda_0.conda',
    url: 'https://conda.anaconda.org/conda-forge/linux-64/redis-server-8.8.0-h9a70dda_0.conda',
  },
  'a package of conda by a mirror': {
    source: 'conda:conda-forge/noarch/tzdata-2026c-h151e31d_0.conda',
    file: '.condarc',
    text: 'channels: [conda-forge]\nchannel_alias: "https://conda.example/all"  # ours\n',
    url: 'https://conda.example/all/conda-forge/noarch/tzdata-2026c-h151e31d_0.conda',
  },
  'an npm package': {
    source: 'npm:yauzl@3.4.0',
    url: 'https://registry.npmjs.org/yauzl/-/yauzl-3.4.0.tgz',
  },
  'a package of a scope with a registry and a token': {
    source: scoped,
    file: '.npmrc',
    text: `registry=https://all/
      @acme:registry = https://own/npm
      //own/npm/:_authToken=\${TOKEN}`,
    env: { TOKEN: 'secret' },
    url: 'https://own/npm/@acme/tool/-/tool-1.2.3.tgz',
    authorization: 'Bearer secret',
  },
  'the registry that the environment names': {
    source: 'npm:yauzl@3.4.0',
    file: '.npmrc',
    text: 'registry=https://all/\n',
    env: { NPM_CONFIG_REGISTRY: 'https://this' },
    url: 'https://this/yauzl/-/yauzl-3.4.0.tgz',
  },
}

for (const [what, { source, file, text = '', env = {}, url, authorization }] of Object.entries(
  cases,
))
  sources(what, async () => {
    if (file !== undefined) {
      mkdirSync(dirname(join(home, file)), { recursive: true })
      writeFileSync(join(home, file), text)
    }
    const found = await locate(source, undefined, { env, home })
    if (file !== undefined) rmSync(join(home, file))
    assert.is(found.url, url)
    assert.is(found.headers?.authorization, authorization)
  })

const [wheel, source] = ['a'.repeat(64), 'b'.repeat(64)]
const files = { 'tool_x-1.0-py3-none-any.whl': wheel, 'tool_x-1.0.tar.gz': source }
const pages = {
  'application/vnd.pypi.simple.v1+json': JSON.stringify({
    files: Object.entries(files).map(([filename, sha256]) => {
      return { filename, url: `../../files/${filename}`, hashes: { sha256 } }
    }),
  }),
  'text/html': Object.entries(files)
    .map(([name, sha256]) => `<a href="../../files/${name}#sha256=${sha256}">${name}</a><br>`)
    .join('\n'),
}

for (const [type, page] of Object.entries(pages))
  sources(`a Python package, from an index that answers with ${type}`, async () => {
    const asked: (string | undefined)[] = []
    const server = createServer(({ url }, answer) => {
      asked.push(url)
      answer.writeHead(200, { 'content-type': type }).end(page)
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const machine = { env: { PIP_INDEX_URL: `${base}/simple` }, home }
    const find = async (sha256?: string) => {
      const { url } = await locate('pypi:Tool.X==1.0', sha256, machine)
      return url.replace(/#.*/, '').replace(`${base}/files/`, '')
    }
    assert.is(await find(source), 'tool_x-1.0.tar.gz', 'the checksum says which file is meant')
    assert.is(await find(), 'tool_x-1.0-py3-none-any.whl')
    const other = await find('c'.repeat(64)).catch(String)
    assert.match(other, /has no file with the SHA-256 c+ on PyPI/)
    assert.equal(new Set(asked), new Set(['/simple/tool-x/']))
    server.closeAllConnections()
    server.close()
  })

sources('a file in HDFS comes by way of the active name node, and of no proxy', async () => {
  const dataNode = await startSource(Buffer.from('a model'))
  const nameNode = await startSource(Buffer.alloc(0))
  const asked: unknown[] = []
  nameNode.answer = (response) => {
    asked.push(response.req.url)
    response.writeHead(307, { location: dataNode.url }).end()
  }
  const port = Number(new URL(nameNode.url).port)
  const active = { host: '127.0.0.1', port, listen: 9870, healthy: true }
  const endpoints = [
    { ...active, port: 1, healthy: false },
    { ...active, port: 1, listen: 8020 },
    active,
  ]
  const findService = async (name: string) => (name === 'shop/files' ? { endpoints } : undefined)
  const machine = { env: { http_proxy: 'http://127.0.0.1:1' }, home, findService }
  const read = (source: string) =>
    digestOfSource(source, machine).then(({ sha256 }) => sha256, String)
  try {
    assert.is(await read('hdfs://files.shop:8020/a/b?op=DELETE'), dataNode.sha256)
    assert.equal(asked, ['/webhdfs/v1/a/b%3Fop%3DDELETE?op=OPEN'])
    assert.match(await read('hdfs://files/a'), /there is no service files: /)
    endpoints.pop()
    assert.match(await read('hdfs://files.shop/a'), /shop.files has no active name node/)
  } finally {
    nameNode.close()
    dataNode.close()
  }
})

sources('a server that wants no range at all, or leads to no URL, has refused', async () => {
  const server = await startSource(Buffer.alloc(0))
  try {
    for (const status of [416, 302]) {
      server.answer = (response) => void response.writeHead(status, { location: '//[' }).end()
      const failure = await digestOfSource(server.url, { env: {}, home }).catch(String)
      assert.match(String(failure), `with status ${status}`)
    }
  } finally {
    server.close()
  }
})

sources('the name of the file follows from the source', () => {
  assert.is(fileNameOf(maven), 'postgresql-42.7.4.jar')
  assert.is(fileNameOf('hdfs://hdfs/models/a#1.zip'), 'a#1.zip')
  assert.is(fileNameOf(scoped), 'acme-tool-1.2.3.tgz')
  assert.is(fileNameOf('https://example.com/a/tool.tar.gz?token=1'), 'tool.tar.gz')
  assert.is(fileNameOf('https://example.com/'), 'download')
})

sources('npm logins are found as npm finds them', async () => {
  const logins = [
    ['//own/:_authToken="T=="', 'Bearer T=='],
    ['//own/:_authToken=far\n//own/a/npm:_auth="bWU6aXQmc2VsZg=="', basic],
    [`//own/a/:username=me\n//own/a/:_password=${btoa('it&self')}`, basic],
    ['//own/b/:_authToken=T\n//own:8443/:_authToken=T\n_authToken=T', undefined],
  ]
  const env = { NPM_CONFIG_USERCONFIG: join(home, 'logins') }
  for (const [text, expected] of logins) {
    writeFileSync(env.NPM_CONFIG_USERCONFIG, `registry=https://own/a/npm\n${text}`)
    assert.is((await locate(scoped, undefined, { env, home })).headers?.authorization, expected)
  }
})

sources(
  'a private index gets a User-Agent and its password, and no other server gets that',
  async () => {
    const index = await startSource(Buffer.alloc(0))
    const { origin, host } = new URL(index.url)
    let link = ''
    index.answer = (response) => {
      const { url, headers } = response.req
      if (headers.authorization !== basic || !headers['user-agent']?.startsWith('starling/'))
        response.writeHead(403).end()
      else if (url === '/simple/b/') response.writeHead(302, { location: `${origin}/x/y/b/` }).end()
      else response.end(`<a href="${link}">b-1-py3-none-any.whl</a>`)
    }
    const base = `http://me:it%26self@${host}`
    const links = {
      '../f/b.whl': `${base}/x/y/f/b.whl`,
      [`${origin}/b.whl`]: `${base}/b.whl`,
      'http://127.0.0.1:1/b.whl': 'http://127.0.0.1:1/b.whl',
    }
    try {
      for (link of Object.keys(links)) {
        const { url } = await locate('pypi:b==1', undefined, {
          env: { PIP_INDEX_URL: `${base}/simple` },
          home,
        })
        assert.is(url, links[link])
      }
    } finally {
      index.close()
    }
  },
)

sources('a Python version is never guessed', () => {
  const native = (python: string) => `${python}-manylinux1_x86_64.manylinux1_aarch64`
  const choose = (...tags: string[]) => {
    const text = tags.map((tag, i) => `<a href="${i}#sha256=${wheel}">b-1-${tag}.whl</a>`).join('')
    return new URL(fileIn({ url: 'https://a/', type: 'html', text }, '1', undefined)!).pathname
  }
  const both = [native('cp310-cp310'), native('cp312-cp312')]
  assert.throws(() => choose(...both), /sha256: cp310-cp310 a+, cp312-cp312 a+$/)
  assert.is(choose(...both, native('cp39-abi3')), '/2')
  assert.is(choose(...both, 'py3-none-any'), '/2')
  assert.is(choose('py3-none-any', both[0]!), '/1')
})

sources.run()
