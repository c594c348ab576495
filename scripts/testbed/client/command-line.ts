/** The real command line against a real agent, as its user meets it. */
import { spawn } from 'node:child_process'
import { text } from 'node:stream/consumers'
import { program } from '../../cluster/checkout.ts'
import { type LocalAgent, until } from '../../cluster/cluster.ts'

export interface Ended {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

/** Words are split at spaces; `input` is standard input. */
export function starling(agent: LocalAgent, words: string, input = ''): Promise<Ended> {
  return run(words, { STARLING_API: agent.api }, input)
}

/** `sim` and `replay`, which need no agent. */
export function simulated(words: string): Promise<Ended> {
  return run(words, {})
}

export async function run(words: string, given: object, input = ''): Promise<Ended> {
  const { PATH, DOCKER_HOST } = process.env
  const env = { PATH, DOCKER_HOST, ...given }
  const child = spawn(program, words.split(' '), { env })
  // A command may end without reading its input.
  child.stdin.on('error', () => {}).end(input)
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve))
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)])
  return { code: await ended, out, err }
}

/** What it prints; a failure says what it said. */
export async function said(agent: LocalAgent, words: string, input = ''): Promise<string> {
  const { code, out, err } = await starling(agent, words, input)
  if (code !== 0) throw new Error(`starling ${words} ended with ${code}: ${err}`)
  return out
}

/** What it prints once that matches: another agent may hear of what one has seen a moment later. */
export async function says(agent: LocalAgent, words: string, awaited: RegExp): Promise<void> {
  let last = ''
  const matches = async () => {
    const { out, err } = await starling(agent, words)
    last = out + err
    return awaited.test(last)
  }
  try {
    await until(matches, `${words} says ${awaited}`, saysWithinMs, saysEveryMs)
  } catch (error) {
    throw new Error(`${(error as Error).message}; it says: ${last}`)
  }
}

const saysWithinMs = 60_000
/** Each look starts a program, which takes a tenth of a second of CPU. */
const saysEveryMs = 500
