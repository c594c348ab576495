/** Where alerts go. The list is one encrypted document, because a URL is often a password. */
import { type Infer, list, literal, refine, text } from '../../../protocol/base/schema.ts'
import type { Backend } from '../../api/backend.ts'
import { SealedDocument } from '../../api/sealed-document.ts'
import { having } from '../../base/json/shapes.ts'

export const receiversMax = 8
/** The documents of open-alerts.ts. */
export const openPrefix = 'alerts:open:'
export const receiverTypes = ['slack', 'ntfy', 'alertmanager', 'heartbeat'] as const

export const receiverName = text({
  max: 63,
  pattern: /^[a-z][a-z0-9-]*$/,
  hint: 'must be lower-case letters, digits and -, and begin with a letter',
})

export const receiverFields = {
  type: literal(...receiverTypes),
  url: refine(text({ max: 2048 }), (url, path, complain) => {
    if (!/^https?:$/.test(URL.parse(url)?.protocol ?? ''))
      complain(path, 'must be a URL that begins with https:// or http://')
  }),
}

const receiverSchema = having({ name: receiverName, ...receiverFields })

export type Receiver = Infer<typeof receiverSchema>
export type Receivers = SealedDocument<Receiver[]>

export function receiversOf(backend: Backend): Receivers {
  return new SealedDocument(backend, 'alerts:receivers', list(receiverSchema, receiversMax))
}
