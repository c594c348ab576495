/** Finds apps by their service ports. It reads again only the documents that have changed. */

import { remembered } from '../../../../protocol/base/remembered.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { TermIndex } from '../../../../protocol/placement/state/job-index.ts'
import { attempt } from '../../../base/attempt.ts'
import { forEachInSlices } from '../../../base/slices.ts'
import { DocumentFeed } from '../../shared/document-feed.ts'
import type { App } from '../schema/app.ts'
import { portsOf } from '../translate/app.ts'
import { type Content, nameOf, storedAs } from './documents.ts'

const prefix = nameOf('app', '')
export const portIndexOf = remembered((view: ClusterView) => new PortIndex(view))

class PortIndex {
  readonly #view: ClusterView
  readonly #feed = new DocumentFeed()
  /** These are names of documents. */
  readonly #indexed = new Set<string>()
  readonly #due = new Set<string>()
  readonly #apps = new TermIndex((ports: readonly number[]) => ports.map(String))

  constructor(view: ClusterView) {
    this.#view = view
  }

  /** Does in slices what the next `ownerOf` would have to do at once. */
  catchUp(): Promise<void> {
    return forEachInSlices(this.#collect(), (name) => this.#refresh(name))
  }

  /** Of several apps it returns the last. The app may have been stopped. */
  ownerOf(port: number): string | undefined {
    for (const name of this.#collect()) this.#refresh(name)
    return this.#apps.idsWith(String(port)).at(-1)
  }

  #collect(): ReadonlySet<string> {
    for (const name of this.#feed.take(this.#view, this.#indexed))
      if (name.startsWith(prefix)) this.#due.add(name)
    return this.#due
  }

  #refresh(name: string): void {
    const id = name.slice(prefix.length)
    const app = storedAs<Content<App>>(this.#view, 'app', id)?.content.definition
    this.#due.delete(name)
    if (app === undefined) this.#indexed.delete(name)
    else this.#indexed.add(name)
    this.#apps.note(id, app && servicePortsOf(app))
  }
}

/** Another member may have stored fields of any type, and that must not fail the writes of other apps. */
function servicePortsOf(app: App): number[] {
  return attempt(() => portsOf(app).map(({ service }) => service)) ?? []
}
