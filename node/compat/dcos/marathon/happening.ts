/** An event of Marathon, before it is known who gets it. */
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { everything } from '../../../api/auth/caller.ts'
import { Site } from '../store/site.ts'

export interface Happening {
  readonly eventType: string
  /** Returns the fields for a client with these rights, or undefined if the event is not for it. */
  fieldsFor(sees: (id: string) => boolean): object | undefined
}

export function about(id: string, eventType: string, fields: object): Happening {
  return { eventType, fieldsFor: (sees) => (sees(id) ? fields : undefined) }
}

export function wholeSite(view: ClusterView): Site {
  return new Site(view, { name: '', ...everything })
}
