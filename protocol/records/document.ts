/**
 * The documents of doors: what a client of a foreign API has to get back word for word, such as the manifest of a
 * Deployment. The core reads only those of service-documents.ts, and the security level of a folder.
 *
 * A document whose name is the id of a job belongs to that job, and goes and comes back with it. Every other name
 * has a `:`, which no id of a job has.
 */
import { limits } from '../base/limits.ts'
import { type Infer, object, optional, text } from '../base/schema.ts'

const open = { keepUnknown: true }
const content = text({ max: limits.documentLength, pattern: /^[ -~]*$/, hint: 'must be ASCII' })

/** Whether the document with this name is that of a job, whose id it has. */
export function belongsToJob(name: string): boolean {
  return !name.includes(':')
}

/**
 * Whether a conflict keeps the lost version of this document. Others may hold passwords in clear. That of a Kubernetes
 * Secret is sealed, and the data of a ConfigMap is no secret.
 */
export function isKeptInConflict(name: string): boolean {
  return /^k8s:(secrets|configmaps):/.test(name)
}

export const documentName = text({
  min: 1,
  max: limits.documentNameLength,
  pattern: /^[!-$&-~]+$/,
  hint: 'must be ASCII without spaces and without %',
})

/** The body of a document's record. */
export const documentSchema = object(
  {
    text: content,
    /** The name of the cluster key with which the agent has sealed the text. Left out if the text is in clear. */
    key: optional(text({ min: 1, max: 64 })),
  },
  open,
)

export type DocumentBody = Infer<typeof documentSchema>
