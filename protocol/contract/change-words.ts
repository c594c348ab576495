/** Reads the changes of a what-if as people write them in a command line, such as `5:like=n3` after `--add`. */

import { parseAmount } from '../base/quantity.ts'
import { check } from '../base/schema.ts'
import { optionsSchema } from '../records/rebalance.ts'
import { addedNodesMax, type Change } from './what-if.ts'

/** What is wrong with the words, for whoever wrote them. */
export class WrongWords extends Error {
  override name = 'WrongWords'
}

/** A job to deploy comes from a file, which only the caller can read. */
export type WordedChange = Exclude<Change['type'], 'deploy'>

export function parseChange(type: WordedChange, words: string): Change {
  switch (type) {
    case 'kill':
    case 'power-off':
    case 'drain':
      return { type, nodes: namesOf(words) }
    case 'add':
      return parseAdd(words)
    case 'scale':
      return parseScale(words)
    case 'stop':
      return { type, job: words }
    case 'rebalance':
      return parseRebalance(words)
  }
}

function namesOf(words: string): string[] {
  const names = words.split(',')
  if (names.includes('')) throw new WrongWords(`${words} has an empty name`)
  if (new Set(names).size < names.length) throw new WrongWords(`${words} names a node twice`)
  return names
}

/** Parses `all`, or words such as `spread,affinity,stop-first`. */
function parseRebalance(words: string): Change {
  const given = new Set(words.split(','))
  const [stopFirst, moveVolumes] = [given.delete('stop-first'), given.delete('move-volumes')]
  const only = given.delete('all') && given.size === 0 ? undefined : [...given]
  const options = check(optionsSchema, { only, stopFirst, moveVolumes })
  if (options.ok) return { type: 'rebalance', ...options.value }
  throw new WrongWords(
    `${words} is neither all nor some of spread,affinity,load; stop-first and move-volumes may follow`,
  )
}

function parseScale(words: string): Change {
  const [, job, count] = /^([^=]+)=([0-9]{1,5})$/.exec(words) ?? []
  if (job === undefined) throw new WrongWords(`${words} is not JOB=COUNT`)
  return { type: 'scale', job, count: Number(count) }
}

/** Parses words such as `5:cpu=16000,memory=65536,zone=a`. */
function parseAdd(words: string): Change {
  const [, digits, fields] = /^([0-9]+):(.+)$/.exec(words) ?? []
  if (digits === undefined || fields === undefined)
    throw new WrongWords(`${words} is neither COUNT:like=NODE nor COUNT:cpu=MILLICORES,memory=MIB`)
  const count = Number(digits)
  if (count < 1 || count > addedNodesMax)
    throw new WrongWords(`the count must be from 1 to ${addedNodesMax}`)
  const [, like] = /^like=([^,]+)$/.exec(fields) ?? []
  if (like !== undefined) return { type: 'add', count, like, labels: {} }
  return { type: 'add', count, ...parseMachine(fields) }
}

const sizes = ['cpu', 'memory', 'disk', 'gpu'] as const
/** What a new machine has if nothing is said about it: a disk that is large enough, and no GPU. */
const usual = { disk: 1_000_000, gpu: 0 }

type Machine = Pick<Extract<Change, { type: 'add' }>, 'capacity' | 'labels'>

export function parseMachine(fields: string): Machine {
  const given: { [size: string]: number } = {}
  const labels: { [key: string]: string } = {}
  for (const field of fields.split(',')) {
    const [, key, value] = /^([\w./-]{1,63})=(.{1,256})$/.exec(field) ?? []
    if (key === undefined || value === undefined) throw new WrongWords(`${field} is not KEY=VALUE`)
    if (!(sizes as readonly string[]).includes(key)) labels[key] = value
    else if (key !== 'gpu') given[key] = amountOf(key, value)
    else if (/^[0-9]{1,10}$/.test(value)) given[key] = Number(value)
    else throw new WrongWords(`${key} must be a whole number, not ${value}`)
  }
  const { cpu, memory, disk = usual.disk, gpu = usual.gpu } = given
  if (cpu === undefined || memory === undefined)
    throw new WrongWords('cpu (millicores) and memory (MiB) are needed')
  return { capacity: { cpu, memory, disk, gpu }, labels }
}

function amountOf(key: string, text: string): number {
  const amount = parseAmount(key === 'cpu' ? 'millicores' : 'MiB', text)
  if (typeof amount === 'number') return amount
  throw new WrongWords(`${key}=${text} ${amount.problem}`)
}
