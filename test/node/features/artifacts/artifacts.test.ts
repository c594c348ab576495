/** How nodes get the same file: it is downloaded once, reaches those that cannot reach its source, and is checked. */
import { randomBytes } from 'node:crypto'
import { appendFileSync, chmodSync, readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { askToFetch } from '../../../../node/features/artifacts/needed-files.ts'
import { carersOf } from '../../../../node/features/artifacts/peers.ts'
import { Uploads } from '../../../../node/features/artifacts/uploads.ts'
import { memberNamed } from '../../api/cluster.ts'
import { until } from '../../api/fixture.ts'
import { type Node, type Nodes, type Source, startNodes, startSource } from './nodes.ts'

const artifacts = suite('artifacts')
const names = ['n1', 'n2', 'n3', 'n4', 'n5']
let nodes: Nodes
let source: Source

artifacts.before.each(async () => {
  source = await startSource(randomBytes(3_000_000))
})
artifacts.after.each(async () => {
  await nodes.close()
  source.close()
})

const obtain = (node: Node) => node.artifacts.obtain({ sha256: source.sha256, source: source.url })

async function contentAt(node: Node): Promise<Buffer | undefined> {
  const file = await node.store.find(source.sha256)
  return file && readFileSync(file.path)
}

for (const reaching of names)
  artifacts(`all get a file that only ${reaching} can download, and it does so once`, async () => {
    nodes = await startNodes(names, [reaching])
    await Promise.all(nodes.all.map(obtain))
    for (const node of nodes.all) assert.ok(source.content.equals((await contentAt(node))!))
    assert.is(source.requests, 1)
  })

artifacts('a node that needs it alone gets it through one that reaches the source', async () => {
  nodes = await startNodes(names, ['n4'])
  await obtain(nodes.all[0]!)
  assert.ok(source.content.equals((await contentAt(nodes.all[0]!))!))
  await Promise.all(nodes.all.map(obtain))
  assert.is(source.requests, 1, 'what is in the cluster is not downloaded again')
})

artifacts('a node gets it before a task comes there, or says why it cannot', async () => {
  nodes = await startNodes(names, ['n4'])
  const { sha256, url } = source
  // The file passes through its carer and through n4, so the node that asks has to be another one.
  const [carer] = carersOf(sha256, names.map(memberNamed))
  const [first, second] = [nodes.all[carer === memberNamed('n1') ? 2 : 0]!, nodes.all[1]!]
  const fetch = (wanted: object) =>
    askToFetch(first.cluster, memberNamed('n2'), [{ sha256, destination: 'a', ...wanted }])
  await fetch({}).then(
    () => assert.unreachable(),
    ({ message }) => assert.match(message, /n2 cannot get the files: /),
  )
  await fetch({ source: url })
  assert.ok(source.content.equals((await contentAt(second))!))
  assert.is(await contentAt(first), undefined)
})

artifacts('the others get it while it comes', async () => {
  nodes = await startNodes(names, names)
  const half = Promise.withResolvers<void>()
  source.answer = async (response, content) => {
    response.writeHead(200, { 'content-length': content.length })
    response.write(content.subarray(0, 1_500_000))
    await half.promise
    response.end(content.subarray(1_500_000))
  }
  const all = Promise.all(nodes.all.map(obtain))
  const [node] = nodes.all
  const received = async () => {
    const { content } = await node!.artifacts.supply(
      { sha256: source.sha256 },
      'kept',
      new AbortController().signal,
    )
    let length = 0
    for await (const bytes of content) {
      length += bytes.length
      if (length === 1_500_000) half.resolve()
    }
    return length
  }
  let length: number | undefined
  while (length === undefined) length = await received().catch(() => sleep(5, undefined))
  assert.is(length, source.content.length)
  await all
  assert.is(source.requests, 1)
})

artifacts('a download that stands still ends when nobody wants the file any more', async () => {
  nodes = await startNodes(['n1'], ['n1'])
  const { artifacts: own } = nodes.all[0]!
  const closed = Promise.withResolvers<void>()
  source.answer = (response, content) => {
    response.once('close', closed.resolve).write(content.subarray(0, 1000))
  }
  const stop = new AbortController()
  const obtained = own.obtain({ sha256: source.sha256, source: source.url }, stop.signal)
  await until(async () => (await own.arriving()).size > 0, 'the file begins to arrive')
  stop.abort()
  assert.is(await obtained.catch((error) => error.name), 'AbortError')
  await closed.promise
})

artifacts('a wrong file is refused with both checksums, and leaves nothing', async () => {
  nodes = await startNodes(names, names)
  source.answer = (response, content) => response.end(content.subarray(1))
  const failures = await Promise.all(nodes.all.map((node) => obtain(node).catch(String)))
  for (const failure of failures)
    assert.match(
      failure as string,
      new RegExp(`has the SHA-256 [0-9a-f]{64}, and not ${source.sha256}`),
    )
  for (const node of nodes.all) assert.is(await contentAt(node), undefined)
  assert.is(source.requests, 1)
})

artifacts('a node without room says so, and ends the stream that it does not read', async () => {
  nodes = await startNodes(['n1'], ['n1'])
  let hasEnded = false
  source.answer = (response, content) => {
    response.once('close', () => {
      hasEnded = true
    })
    response.writeHead(200, { 'content-length': 2 ** 50 })
    response.write(content)
  }
  const failure = await obtain(nodes.all[0]!).catch(String)
  assert.match(failure as string, /too little disk space for 1073741824 MiB/)
  await until(() => hasEnded, 'the stream has ended')
})

artifacts('why there is no file is said in a sentence', async () => {
  nodes = await startNodes(names, ['n2'])
  const failure = async (wanted: { sha256: string; source?: string }) =>
    String(await nodes.all[0]!.artifacts.obtain(wanted).catch(({ message }) => message))
  const { sha256, url } = source
  assert.match(
    await failure({ sha256 }),
    /^no node has the file .*: `starling push FILE` uploads it/,
  )
  source.answer = (response) => response.writeHead(404).end()
  assert.match(
    await failure({ sha256, source: url }),
    /^there is no http.*file\.bin \(status 404\): correct the source in the job$/,
  )
  const nowhere = { sha256: 'a'.repeat(64), source: 'http://127.0.0.1:1/file' }
  assert.match(
    await failure(nowhere),
    /^127\.0\.0\.1:1 cannot be reached: ECONNREFUSED, and 4 other/,
  )
})

/** Sends at most so many bytes of what is asked for, and then breaks off. */
function breakAfter(most: number, canResume: boolean, sent: number[]): Source['answer'] {
  return (response, content) => {
    const [, begin = 0] =
      (canResume && /^bytes=(\d+)-$/.exec(response.req.headers.range ?? '')) || []
    const from = Number(begin)
    sent.push(from)
    const headers = { 'content-length': content.length - from }
    const range = `bytes ${from}-${content.length - 1}/${content.length}`
    response.writeHead(
      from > 0 ? 206 : 200,
      from > 0 ? { ...headers, 'content-range': range } : headers,
    )
    const part = content.subarray(from, from + most)
    if (from + most >= content.length) response.end(part)
    else response.write(part, () => response.destroy())
  }
}

for (const reaching of ['n1', 'n3'])
  artifacts(
    `a server that breaks off goes on where it was, and only ${reaching} hears it`,
    async () => {
      nodes = await startNodes(['n1', 'n2', 'n3'], [reaching])
      const sent: number[] = []
      source.answer = breakAfter(500_000, true, sent)
      await Promise.all(nodes.all.map(obtain))
      for (const node of nodes.all) assert.ok(source.content.equals((await contentAt(node))!))
      assert.ok(sent.length <= 8, `${sent}`)
      assert.equal(
        sent,
        [...sent].sort((a, b) => a - b),
        'nothing is sent twice',
      )
    },
  )

artifacts('a server that cannot go on sends the file again', async () => {
  nodes = await startNodes(['n1'], ['n1'])
  const sent: number[] = []
  const broken = breakAfter(100_000, false, sent)
  source.answer = (response, content) => {
    source.answer = undefined
    broken!(response, content)
  }
  await obtain(nodes.all[0]!)
  assert.ok(source.content.equals((await contentAt(nodes.all[0]!))!))
  assert.is(source.requests, 2)
})

artifacts('the carer of a file may be gone, and the next one takes its place', async () => {
  nodes = await startNodes(names, names)
  const members = names.map(memberNamed)
  const [first] = carersOf(source.sha256, members)
  nodes.cluster.dialers.delete(first!)
  const others = nodes.all.filter(({ name }) => memberNamed(name) !== first)
  await Promise.all(others.map(obtain))
  for (const node of others) assert.ok(await contentAt(node))
  const kept = carersOf(
    source.sha256,
    members.filter((member) => member !== first),
  )
  assert.equal(kept, carersOf(source.sha256, members).slice(1), 'the others keep their places')
})

artifacts('of many nodes each sends the file to a few', async () => {
  const many = Array.from({ length: 12 }, (_, i) => `m${i}`)
  nodes = await startNodes(many, many)
  await Promise.all(nodes.all.map(obtain))
  for (const node of nodes.all) assert.ok(await contentAt(node))
  assert.is(source.requests, 1)
  const [uploads, done] = [new Uploads(), new AbortController()]
  const admitted = many.map((member) => uploads.admit('abc', member, done.signal))
  assert.equal(admitted.slice(0, 2), [undefined, undefined])
  for (const instead of admitted.slice(2)) assert.ok(many.slice(0, 2).includes(instead!))
  done.abort()
  assert.is(uploads.admit('abc', 'm9', new AbortController().signal), undefined)
})

artifacts('a file that a task has changed is got again', async () => {
  nodes = await startNodes(['n1'], ['n1'])
  const [node] = nodes.all
  await obtain(node!)
  const { path } = (await node!.store.find(source.sha256))!
  chmodSync(path, 0o600)
  appendFileSync(path, 'x')
  await obtain(node!)
  assert.ok(source.content.equals((await contentAt(node!))!))
})

artifacts('a pushed file is given to other nodes, and any node gets it from them', async () => {
  nodes = await startNodes(names, [])
  const { sha256, content } = source
  const [first] = nodes.all
  const supply = { size: content.length, content: Readable.from([content]), from: 'the client' }
  await first!.artifacts.accept(sha256, supply)
  assert.is(await first!.artifacts.spread(sha256, 3), 3)
  const kept = await Promise.all(nodes.all.map(contentAt))
  assert.is(kept.filter(Boolean).length, 3)
  nodes.cluster.dialers.delete(memberNamed(first!.name))
  for (const node of nodes.all.slice(1)) await node.artifacts.obtain({ sha256 })
  assert.is(source.requests, 0)
})

artifacts.run()
