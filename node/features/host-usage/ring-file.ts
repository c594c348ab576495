/**
 * Seven days of host samples in a file of at most 158 KiB. The time of a sample decides its position, so the file needs
 * no index, no pruning and no memory. A row has four 32-bit numbers: seconds, hundredths of load, memory and disk.
 */
import { constants, open, readFile } from 'node:fs/promises'
import type { HostSample } from '../../api/host-usage.ts'

export const intervalMs = 60_000
const rows = 7 * 24 * 60
const rowBytes = 16

function positionOf(at: number): number {
  return (Math.floor(at / intervalMs) % rows) * rowBytes
}

export async function writeSample(
  path: string,
  { at, load, memory, disk }: HostSample,
): Promise<void> {
  const row = Buffer.alloc(rowBytes)
  for (const [i, value] of [Math.floor(at / 1000), Math.round(load * 100), memory, disk].entries())
    row.writeUInt32LE(Math.min(value, 2 ** 32 - 1), 4 * i)
  const file = await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600)
  try {
    await file.write(row, 0, rowBytes, positionOf(at))
  } finally {
    await file.close()
  }
}

/** The oldest first. A row whose time does not match its position is empty or damaged. */
export async function readSamples(path: string, since: number, now: number): Promise<HostSample[]> {
  const bytes = await readFile(path).catch((error) => {
    if (error.code !== 'ENOENT') throw error
    return Buffer.alloc(0)
  })
  const from = Math.max(since, now - rows * intervalMs)
  const samples: HostSample[] = []
  for (let position = 0; position + rowBytes <= bytes.length; position += rowBytes) {
    const field = (i: number): number => bytes.readUInt32LE(position + 4 * i)
    const at = field(0) * 1000
    if (at >= from && at <= now && positionOf(at) === position)
      samples.push({ at, load: field(1) / 100, memory: field(2), disk: field(3) })
  }
  return samples.sort((a, b) => a.at - b.at)
}
