/**
 * Starts a program. If the agent has no descriptors left, Node.js returns a child without its streams, and whoever uses
 * one throws before he listens for the error, which then ends the agent. Such a child gets streams that are at their
 * end, so it fails just as one whose program is missing.
 */
import { type ChildProcess, spawn as spawnChild } from 'node:child_process'
import { Duplex } from 'node:stream'

export const spawn = ((...words: Parameters<typeof spawnChild>): ChildProcess => {
  const child = spawnChild(...words)
  if (child.stdio !== undefined) return child
  const stdio = Array.from({ length: Math.max(3, words[2]?.stdio?.length ?? 0) }, ended)
  const [stdin, stdout, stderr] = stdio
  return Object.assign(child, { stdio, stdin, stdout, stderr }).on('error', () => undefined)
}) as typeof spawnChild

function ended(): Duplex {
  const stream = new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() })
  stream.push(null)
  return stream
}
