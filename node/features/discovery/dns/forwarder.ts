/**
 * Asks the resolvers of this machine for names that are none of the cluster's. The query is passed on as it is, over a
 * socket of its own, which hears only the resolver that was asked.
 */

import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { readFile } from 'node:fs/promises'
import { connect, isIP } from 'node:net'
import type { AddressRange } from '../../../../protocol/discovery/address-range.ts'
import { readFrames, toFrame } from './frames.ts'
import { rcodes } from './query.ts'

/** More are not answered. Their clients ask again. */
const openMax = 1000
const timeoutMs = 2000
const resolversMax = 3
const searchedMax = 3
/** A resolver that did not answer is asked last for so long, so that not every name takes seconds. */
const silenceMs = 30_000
/** A resolver that answers one of these cannot help. The next one is asked then, as by glibc. */
const helplessCodes: readonly number[] = [rcodes.failed, rcodes.notImplemented, rcodes.refused]

export interface ResolverFiles {
  /** The resolvers of the machine. */
  readonly file: string
  /** Those that systemd-resolved asks, where that is the resolver of the machine. */
  readonly resolved: string
}

const usualFiles = { file: '/etc/resolv.conf', resolved: '/run/systemd/resolve/resolv.conf' }
const resolvedAddress = '127.0.0.53'

export class Forwarder {
  readonly #range: AddressRange
  readonly #files: ResolverFiles
  readonly #port: number
  #open = 0
  /** Until when each resolver is asked last. */
  readonly #silent = new Map<string, number>()

  constructor(range: AddressRange, files: ResolverFiles = usualFiles, port = 53) {
    this.#range = range
    this.#files = files
    this.#port = port
  }

  searchList(): Promise<string[]> {
    return searchListOf(this.#files)
  }

  /** Resolves with the answer, or with undefined if there is none. */
  async ask(query: Buffer, isUdp: boolean): Promise<Buffer | undefined> {
    if (this.#open >= openMax) return undefined
    this.#open++
    try {
      let helpless: Buffer | undefined
      for (const resolver of await this.#resolvers()) {
        const answer = await (isUdp ? askByUdp : askByTcp)(query, resolver, this.#port)
        if (answer === undefined) this.#silent.set(resolver, performance.now() + silenceMs)
        else this.#silent.delete(resolver)
        if (answer !== undefined && !helplessCodes.includes(answer[3]! & 15)) return answer
        helpless ??= answer
      }
      return helpless
    } finally {
      this.#open--
    }
  }

  async #resolvers(): Promise<string[]> {
    for (const [resolver, until] of this.#silent)
      if (until <= performance.now()) this.#silent.delete(resolver)
    const isSilent = (each: string) => Number(this.#silent.has(each))
    return (await resolversOf(this.#files, this.#range)).sort((a, b) => isSilent(a) - isSilent(b))
  }
}

/** What the machine puts behind a name without a dot, in the order in which it tries them. */
export async function searchListOf({ file }: ResolverFiles): Promise<string[]> {
  const lines = [...(await textOf(file)).matchAll(/^[ \t]*(?:search|domain)[ \t](.*)/gm)]
  const domains = (lines.at(-1)?.[1] ?? '').split(/\s+/).map((each) => each.replace(/\.$/, ''))
  return domains.filter((each) => each !== '').slice(0, searchedMax)
}

/**
 * The machine itself may use the resolvers that we serve. To ask them would go round in circles. So would
 * systemd-resolved if it asks us, and then we ask those that it asks besides.
 */
export async function resolversOf(
  { file, resolved }: ResolverFiles,
  range: AddressRange,
): Promise<string[]> {
  const isOurs = (address: string): boolean => isIP(address) === 4 && range.includes(address)
  const usual = await resolversIn(file)
  const behind = usual.includes(resolvedAddress) ? await resolversIn(resolved) : []
  const wanted = behind.some(isOurs) ? behind : usual
  return wanted.filter((each) => !isOurs(each)).slice(0, resolversMax)
}

async function resolversIn(file: string): Promise<string[]> {
  const found = [...(await textOf(file)).matchAll(/^[ \t]*nameserver\s+(\S+)/gm)].map(
    ([, address]) => address!,
  )
  return found.filter((each) => isIP(each) > 0)
}

async function textOf(file: string): Promise<string> {
  return await readFile(file, 'utf8').catch(() => '')
}

/** The id of the query is a new one, so that nobody can guess it. */
function askByUdp(query: Buffer, resolver: string, port: number): Promise<Buffer | undefined> {
  const own = Buffer.from(query)
  own.writeUInt16BE(randomInt(65_536))
  return new Promise((resolve) => {
    const socket = createSocket(isIP(resolver) === 6 ? 'udp6' : 'udp4')
    const end = (answer?: Buffer) => {
      clearTimeout(timer)
      socket.removeAllListeners('message').close()
      resolve(answer)
    }
    const timer = setTimeout(end, timeoutMs)
    socket.once('error', () => end())
    socket.on('message', (answer) => {
      if (answer.length < 12 || answer.readUInt16BE() !== own.readUInt16BE()) return
      query.copy(answer, 0, 0, 2)
      end(answer)
    })
    // Without a route to the resolver, the callback gets an error, which the types of Node.js do not know.
    socket.connect(port, resolver, (error?: Error) => (error ? end() : socket.send(own)))
  })
}

function askByTcp(query: Buffer, resolver: string, port: number): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const socket = connect(port, resolver)
    socket.setTimeout(timeoutMs, () => socket.destroy())
    socket.on('error', () => socket.destroy())
    socket.once('close', () => resolve(undefined))
    readFrames(socket, (answer) => {
      resolve(answer)
      socket.destroy()
    })
    socket.write(toFrame(query))
  })
}
