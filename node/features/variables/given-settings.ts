/**
 * The settings that each allocation of this node was given at its first start (protocol/placement/job/settings.ts). Its
 * tasks start with them again for as long as it is there, also after a restart of the agent or of the machine, when the
 * job has other settings:
 * ```
 * <dataDir>/settings/<allocation>.json
 * ```
 * Secrets stay sealed there.
 */

import { mkdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { AllocationId } from '../../../protocol/base/id.ts'
import { optional, refine } from '../../../protocol/base/schema.ts'
import type { GivenValue, GivenValues } from '../../../protocol/contract/effect.ts'
import { sealedSchema } from '../../../protocol/records/secret.ts'
import { readNote, writeNote } from '../../base/json/note-file.ts'
import { having, mapOf, unlimitedText } from '../../base/json/shapes.ts'
import type { Secrets } from '../../tasks/secrets/secrets.ts'

const nothing: GivenValues = {}

export const givenSchema = mapOf(
  refine(
    having({ value: optional(unlimitedText), sealed: optional(sealedSchema) }),
    (given, path, complain) => {
      if ((given.value ?? given.sealed) === undefined) complain(path, 'must have a value')
    },
  ),
)

export class GivenSettings {
  readonly #directory: string
  readonly #secrets: Pick<Secrets, 'renewed'>
  readonly #known = new Map<AllocationId, GivenValues>()

  constructor(dataDir: string, secrets: Pick<Secrets, 'renewed'>) {
    this.#directory = join(dataDir, 'settings')
    this.#secrets = secrets
  }

  /** Returns what the allocation was given. That is `offered` if it has not been given anything before. */
  of(allocation: AllocationId, offered: GivenValues = nothing): GivenValues {
    const known = this.#known.get(allocation) ?? this.#read(allocation)
    const given = known === nothing ? offered : known
    this.#known.set(allocation, given)
    if (given !== known) this.#write(allocation, given)
    return given
  }

  async remove(allocation: AllocationId): Promise<void> {
    this.#known.delete(allocation)
    await rm(this.#pathOf(allocation), { force: true })
  }

  #pathOf(allocation: AllocationId): string {
    return join(this.#directory, `${allocation}.json`)
  }

  #write(allocation: AllocationId, given: GivenValues): void {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
    writeNote(this.#pathOf(allocation), given)
  }

  /** A key of the cluster that was replaced since then opens nothing here afterwards. */
  #read(allocation: AllocationId): GivenValues {
    const written = readNote(this.#pathOf(allocation), givenSchema) as GivenValues | undefined
    if (written === undefined) return nothing
    const renewed = Object.fromEntries(
      Object.entries(written).map(([name, value]) => [name, this.#renewed(name, value)]),
    )
    if (JSON.stringify(renewed) !== JSON.stringify(written)) this.#write(allocation, renewed)
    return renewed
  }

  #renewed(name: string, value: GivenValue): GivenValue {
    if ('value' in value) return value
    return { sealed: this.#secrets.renewed(name.replace(/^secret\./, ''), value.sealed) }
  }
}
