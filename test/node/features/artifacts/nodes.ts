/** Several nodes in one process that get files from each other, with real stores and the real API between them. */
import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Artifacts } from '../../../../node/features/artifacts/artifacts.ts'
import { neededFilesRoute } from '../../../../node/features/artifacts/needed-files.ts'
import type { Cluster } from '../../../../node/features/artifacts/peers.ts'
import { artifactRoutes } from '../../../../node/features/artifacts/routes.ts'
import { ArtifactStore } from '../../../../node/features/artifacts/store.ts'
import { memberNamed, nameOf, TestCluster } from '../../api/cluster.ts'
import { type Running, serve } from '../../api/fixture.ts'

export interface Node {
  readonly name: string
  readonly store: ArtifactStore
  readonly cluster: Cluster
  readonly artifacts: Artifacts
}

export interface Nodes {
  readonly cluster: TestCluster
  readonly all: readonly Node[]
  close(): Promise<void>
}

/** Only those of `reaching` get an answer from servers. */
export async function startNodes(
  names: readonly string[],
  reaching: readonly string[],
): Promise<Nodes> {
  const cluster = new TestCluster(names)
  const directory = mkdtempSync(join(tmpdir(), 'starling-artifacts-'))
  const apis: Running[] = []
  const all: Node[] = []
  for (const name of names) {
    const store = new ArtifactStore(join(directory, name))
    const env = reaching.includes(name) ? {} : { http_proxy: 'http://127.0.0.1:1' }
    const links = {
      self: memberNamed(name),
      members: () =>
        cluster
          .view(name)
          .nodes()
          .filter(({ state }) => state === 'alive')
          .map(({ id }) => id),
      nameOf,
      openStream: async (member: string) => {
        const open = cluster.dialers.get(member)
        if (open === undefined) throw new Error('connection refused')
        return await open()
      },
    }
    const artifacts = new Artifacts(store, links, { env, home: directory })
    const needed = neededFilesRoute({
      fetchAll: async (files) => {
        for (const file of files) await artifacts.obtain(file)
      },
    })
    const routes = [...artifactRoutes(artifacts), needed]
    apis.push(await serve(cluster, name, { routes }))
    all.push({ name, store, artifacts, cluster: links })
  }
  const close = async () => {
    await Promise.all(apis.map((api) => api.close()))
    rmSync(directory, { recursive: true })
  }
  return { cluster, all, close }
}

export interface Source {
  readonly url: string
  readonly sha256: string
  readonly content: Buffer
  /** How often the file was asked for. */
  requests: number
  /** Answers in place of the server while it is set. */
  answer: ((response: ServerResponse, content: Buffer) => void) | undefined
  close(): void
}

/** A server with one file. */
export async function startSource(content: Buffer): Promise<Source> {
  const server = createServer((_request, response) => {
    source.requests++
    if (source.answer !== undefined) return source.answer(response, content)
    response.writeHead(200, { 'content-length': content.length }).end(content)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const source: Source = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/file.bin`,
    sha256: createHash('sha256').update(content).digest('hex'),
    content,
    requests: 0,
    answer: undefined,
    close: () => {
      server.closeAllConnections()
      server.close()
    },
  }
  return source
}
