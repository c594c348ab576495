/**
 * Makes sure that one machine runs one agent for each identity. The lock of the data directory is not enough,
 * because a copy of the directory has a lock of its own. Two agents with one identity would end each other's tasks,
 * as both know the same control groups, containers and pids. So before an agent touches any task, it listens on an
 * abstract Unix socket that is named after the identity. The kernel lets one process do so, and frees the name when
 * that process ends.
 *
 * An agent that finds the name taken asks who has it. The holder proves with a signature that it has the identity,
 * and says where it listens. A second agent on another machine, or in a container with a network of its own, is
 * found by the network (network/duplicate-agents.ts).
 */
import { randomBytes } from 'node:crypto'
import { createConnection, createServer, type Server } from 'node:net'
import { text } from 'node:stream/consumers'
import type { Identity } from './identity.ts'

const questionBytes = 32
/** Signed before the question. No record begins like this, so nobody can get a record signed here. */
const label = Buffer.from('starling identity ')
const answerTimeoutMs = 1000
/** The holder may end between our attempt to take the name and our question, so there is a second attempt. */
const attempts = 2

export interface IdentityLock {
  /** False if something else has the name and has not answered. That may be a frozen agent. */
  readonly isExclusive: boolean
  release(): void
}

/** The agent that has the lock. */
export interface Holder {
  /** HOST:PORT */
  readonly at: string
  readonly pid: number
}

export interface IdentityLockInit {
  readonly identity: Identity
  /** HOST:PORT of this agent. */
  readonly joinedAt: () => string
  /** Called when another agent wanted the lock and was told who has it. */
  readonly onAsked: () => void
}

/** Takes the lock, or finds out who has it. */
export async function lockIdentity(
  init: IdentityLockInit,
): Promise<IdentityLock | { readonly holder: Holder }> {
  const { identity } = init
  // Other systems have no abstract sockets. There, only the network notices a second agent.
  if (process.platform !== 'linux') return { isExclusive: true, release: () => undefined }
  const name = `\0starling/${identity.self}`
  for (let attempt = 0; attempt < attempts; attempt++) {
    const server = await listen(name, init)
    if (server !== undefined) return { isExclusive: true, release: () => void server.close() }
    const holder = await askHolder(name, identity)
    if (holder !== undefined) return { holder }
  }
  // The name is taken by a program that has not got the identity. That must not keep the agent from starting.
  return { isExclusive: false, release: () => undefined }
}

function listen(
  name: string,
  { identity, joinedAt, onAsked }: IdentityLockInit,
): Promise<Server | undefined> {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.setTimeout(answerTimeoutMs, () => socket.destroy())
    socket.once('data', (question: Buffer) => {
      const signed = Buffer.concat([label, question.subarray(0, questionBytes)])
      const signature = Buffer.from(identity.seal.sign(signed))
      const answer = { signature: signature.toString('hex'), at: joinedAt(), pid: process.pid }
      socket.end(JSON.stringify(answer))
      onAsked()
    })
  })
  server.unref()
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined))
    server.listen(name, () => resolve(server))
  })
}

async function askHolder(name: string, { self, seal }: Identity): Promise<Holder | undefined> {
  const question = randomBytes(questionBytes)
  const socket = createConnection(name)
  socket.setTimeout(answerTimeoutMs, () => socket.destroy(new Error('no answer')))
  try {
    socket.write(question)
    const answer = JSON.parse(await text(socket)) as Holder & { signature: string }
    const signed = Buffer.concat([label, question])
    return seal.verify(self, signed, Buffer.from(answer.signature, 'hex')) ? answer : undefined
  } catch {
    return undefined
  }
}
