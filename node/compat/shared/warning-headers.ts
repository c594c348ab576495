/** Sends the notes of a translation as `Warning` headers, in the form that the DC/OS and Mesos APIs have. */
import type { FastifyReply } from 'fastify'
import type { Note } from './conversion.ts'

/** Clients take 8 KiB of headers at least: 20 × 350 B. */
export const warningsMax = 20

/** The bodies of these APIs have no place for warnings, and strict clients refuse fields that they do not know. */
export function warn({ reply }: { readonly reply: FastifyReply }, notes: readonly Note[]): void {
  const lines = notes.map(({ path, text }) => `${pathText(path)}: ${text}`)
  const earlier = [reply.getHeader('warning') ?? []].flat().map(String)
  const room = warningsMax - earlier.length
  if (room < 0) return
  const rest = lines.length - room
  if (rest > 0) lines.splice(room, rest, `There are ${rest} more warnings.`)
  const plain = (line: string) => line.slice(0, 340).replace(/[^ !#-[\]-~]/g, '?')
  if (lines.length > 0)
    reply.header('warning', [...earlier, ...lines.map((line) => `299 - "${plain(line)}"`)])
}

/** Marathon writes `/container/volumes(0)` for `container.volumes[0]`. */
export function pathText(path: string): string {
  return `/${path.replaceAll('.', '/').replace(/\[(\d+)\]/g, '($1)')}`
}
