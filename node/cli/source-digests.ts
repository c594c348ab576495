/** Downloads sources to learn their checksums, a few at a time. */

import PQueue from 'p-queue'
import { expectedBy } from '../../protocol/input/artifact-forms.ts'
import type { Service } from '../api/services.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { digestOfSource } from '../features/artifacts/sources/digest.ts'
import { shown } from '../features/artifacts/sources/download.ts'
import { thisMachine } from '../features/artifacts/sources/sources.ts'
import { pathOf } from './names.ts'

export interface Found {
  readonly source: string
  readonly sha256: string
  readonly bytes: number
}

const atOnce = 8
/** A source that never ends would keep the command busy for ever. */
const bytesMax = 2 ** 40

/** Each source is downloaded once. An agent is asked only for sources in HDFS. */
export async function digestsOf(
  artifacts: readonly { readonly source: string; readonly sha256: string | undefined }[],
  client: () => Client,
): Promise<Found[]> {
  const findService = (name: string): Promise<Service> =>
    client().get<Service>(pathOf('services', name))
  const machine = { ...thisMachine, findService }
  const downloads = [...Map.groupBy(artifacts, ({ source }) => source)].map(
    ([source, same]) =>
      async () => {
        const expected = same.flatMap(({ sha256 }) => expectedBy(sha256) ?? [])
        const digest = await digestOfSource(source, machine, { bytesMax, expected }).catch(
          (error: Error) => {
            const name = /^https?:/.test(source) && URL.canParse(source) ? shown(source) : source
            throw new CommandFailure(`${name}: ${error.message}`)
          },
        )
        return { source, ...digest }
      },
  )
  const queue = new PQueue({ concurrency: atOnce })
  return await queue.addAll(downloads).finally(() => queue.clear())
}
