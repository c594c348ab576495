/** Asks other agents for files, over streams of the cluster's own network. */

import { createReadStream } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { type Duplex, Readable } from 'node:stream'
import { text as textOf } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { ownersOf, rankOf } from '../../../protocol/base/owner.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { http } from '../../base/http.ts'
import { having, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { passOn } from '../../base/pass-on.ts'
import type { Network } from '../../cluster/network/network.ts'
import { fileType } from '../../http/archive.ts'
import type { Supply } from './arrival.ts'
import { ArtifactFailure, artifactProblems } from './sources/failure.ts'

/** A file that a task, or another node, needs. */
export interface Wanted {
  readonly sha256: string
  /** Undefined for a file that somebody has pushed. */
  readonly source?: string | undefined
  /** So many bytes of it have come already. @default 0 */
  readonly behind?: number
}

/**
 * What the other agent may do for it. `kept`: it sends what it has. `source`: it may also download the file.
 * `anywhere`: it may also ask further agents.
 */
export type Effort = 'kept' | 'source' | 'anywhere'

export interface Cluster {
  readonly self: MemberId
  /** All that are there, this one included. */
  members(): readonly MemberId[]
  nameOf(member: MemberId): string
  openStream(member: MemberId, signal: AbortSignal): Promise<Duplex>
}

export interface AgentLinks {
  readonly network: Pick<Network, 'self' | 'openStream'>
  view(): ClusterView
}

export function clusterOf({ network, view }: AgentLinks): Cluster {
  const present = () =>
    view()
      .nodes()
      .filter(({ state }) => isPresent(state))
  return {
    self: network.self,
    members: () => present().map(({ id }) => id),
    nameOf: (member) => view().node(member)?.body?.name ?? member,
    openStream: (member, signal) => network.openStream(member, signal),
  }
}

/** Whether the member is among the first `count` carers. For most files that takes a few comparisons. */
export function isCarer(
  self: MemberId,
  sha256: string,
  members: readonly MemberId[],
  count: number,
): boolean {
  return rankOf(`${sha256}/`, self, members, count) < count
}

/** A search through many nodes may take this long before the first byte comes. */
const answerMs = 90_000

/**
 * The members in the order in which they care for the file. All members compute the same order, and if one comes or
 * goes, the others keep their places.
 */
export function carersOf(sha256: string, members: readonly MemberId[]): MemberId[] {
  return ownersOf(`${sha256}/`, members)
}

/**
 * Resolves when the other agent begins to send. Rejects with an ArtifactFailure if that agent has tried in vain, and
 * with another error if it cannot be asked, or is of an earlier release.
 */
export async function askPeer(
  cluster: Cluster,
  member: MemberId,
  wanted: Wanted,
  effort: Effort,
  signal: AbortSignal,
): Promise<Supply> {
  const { sha256, source, behind } = wanted
  const from = `node ${cluster.nameOf(member)}`
  const text = JSON.stringify({
    effort,
    asker: cluster.self,
    ...(source !== undefined && { source }),
  })
  const path = `/v1/artifacts/${sha256}/fetch`
  const headers = behind ? { [behindHeader]: `${behind}` } : {}
  const sent = { method: 'POST', path, type: 'application/json', headers, signal }
  const answer = await send(await cluster.openStream(member, signal), sent, Readable.from([text]))
  const other = answer.headers[insteadHeader]
  if (typeof other === 'string') {
    answer.resume()
    return await askPeer(cluster, other, { ...wanted, source: undefined }, 'kept', signal).catch(
      async () => {
        // That one may not have begun yet, or has just gone.
        await sleep(busyMs, undefined, { signal })
        return await askPeer(cluster, member, wanted, effort, signal)
      },
    )
  }
  if (answer.statusCode !== 200) throw await problemIn(answer, from)
  const length = answer.headers[sizeHeader]
  const size = length === undefined ? undefined : Number(length)
  return { size, behind: Number(answer.headers[behindHeader] ?? 0), content: answer, from }
}

export interface GivenFile {
  readonly sha256: string
  readonly path: string
  readonly size: number
}

/** Whether the other agent has the file now. It hears the size first, and need not take what it has no room for. */
export async function givePeer(
  cluster: Cluster,
  member: MemberId,
  { sha256, path: file, size }: GivenFile,
): Promise<boolean> {
  const { signal } = new AbortController()
  try {
    const stream = await cluster.openStream(member, signal)
    const path = `/v1/artifacts/${sha256}?w=1`
    const headers = { 'content-length': `${size}` }
    const asked = { method: 'PUT', path, type: fileType, headers, signal }
    const answer = await send(stream, asked, createReadStream(file))
    // It may answer long before it would have got all.
    stream.destroy()
    return answer.statusCode === 200
  } catch {
    return false
  }
}

interface Sent {
  readonly method: string
  readonly path: string
  readonly type: string
  readonly headers?: { readonly [name: string]: string }
  readonly signal: AbortSignal
  /** How long the answer may take after the body was sent. @default answerMs */
  readonly patienceMs?: number
}

/** Asks another agent over a stream of the cluster's own network. The body is as long as it likes. */
export function send(
  stream: Duplex,
  { method, path, type, headers: further, signal, patienceMs = answerMs }: Sent,
  body: Readable,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const headers = { host: 'starling', 'content-type': type, ...further }
    const request = http.request({
      ...{ method, path, headers, signal },
      createConnection: () => stream,
    })
    const late = () => request.destroy(new Error(`no answer within ${patienceMs / 1000} s`))
    let timer: NodeJS.Timeout | undefined
    request.once('finish', () => {
      timer = setTimeout(late, patienceMs)
    })
    request.once('close', () => clearTimeout(timer)).on('error', reject)
    request.once('response', (answer) => {
      clearTimeout(timer)
      resolve(answer)
    })
    passOn(body, request)
      .catch((error) => request.destroy(error))
      .finally(() => body.destroy())
  })
}

/** Names a member that is to be asked instead. */
export const insteadHeader = 'x-starling-ask'
/** How long a node that has enough readers is left alone. */
const busyMs = 200

/** The code is in a header, as the problems of the API have codes of their own. */
export const problemHeader = 'x-starling-artifact-problem'
/** An answer that comes while the file is still on its way here has no length. */
export const sizeHeader = 'x-starling-size'
/** The content begins behind so many bytes. Agents before this release do not know it, and send the whole file. */
export const behindHeader = 'x-starling-behind'

async function problemIn(answer: IncomingMessage, from: string): Promise<Error> {
  const code = artifactProblems.find((each) => each === answer.headers[problemHeader])
  const detail = detailIn(await textOf(answer)) ?? ''
  if (code !== undefined) return new ArtifactFailure(code, detail)
  return new Error(`${from} cannot send it: ${detail}`)
}

const problemSchema = having({ detail: unlimitedText })

export function detailIn(problem: string): string | undefined {
  return readJson(problem, problemSchema)?.detail
}
