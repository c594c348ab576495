/** Answers the packets that clients send, from the names of the cluster. */
import { type Alias, Answers, type Demanded } from './answers.ts'
import { type Query, rcodes, readQuery } from './query.ts'
import { writeRefusal, writeReply, writeUnknownVersion } from './reply.ts'
import type { ZoneTable } from './zone.ts'

export class Responder {
  readonly #answers: Answers

  constructor(table: ZoneTable) {
    this.#answers = new Answers(table)
  }

  demandOf(query: Query, folder: string): Demanded | undefined {
    return this.#answers.demandOf(query, folder)
  }

  /**
   * Returns the reply, undefined for what gets none, or the query if others have to be asked. `folder` is that of whose
   * resolver was asked.
   */
  answer(
    bytes: Buffer,
    folder: string,
    isUdp: boolean,
  ): Buffer | (Query & Partial<Alias>) | undefined {
    const query = readQuery(bytes)
    if (query === undefined) return undefined
    if (typeof query === 'number') return writeRefusal(bytes, query)
    const asked = { bytes, query, isUdp }
    if (query.edns !== undefined && query.edns.version > 0)
      return writeUnknownVersion(asked, query.edns)
    const found = this.#answers.find(query, folder)
    if (found === 'elsewhere') return query
    if (found === 'no such name') return writeReply(asked, [], rcodes.noSuchName)
    if ('alias' in found) return { ...query, ...found }
    return writeReply(asked, found, rcodes.none)
  }
}
