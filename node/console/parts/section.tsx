/** A part of a page: a hairline, a name, a quiet word beside it, and a link to more on the right. */

import { type ComponentChildren, createContext } from 'preact'
import { useContext } from 'preact/hooks'

interface SectionProps {
  readonly title: string
  readonly note?: ComponentChildren
  readonly more?: ComponentChildren
  readonly children: ComponentChildren
}

export function Section({ title, note, more, children }: SectionProps) {
  return (
    <section aria-label={title}>
      <div class="head">
        <h2>{title}</h2>
        {typeof note === 'string' ? <span class="quiet small">{note}</span> : note}
        {more && <span class="more">{more}</span>}
      </div>
      {children}
    </section>
  )
}

/** The name of the object in the address, or else that of the page. */
export const PageTitle = createContext('')

interface OpeningProps {
  /** Replaces the `PageTitle`. */
  readonly title?: string | undefined
  /** The status in one line. */
  readonly children?: ComponentChildren
  readonly more?: ComponentChildren
  /** Buttons: the likely next step is the filled one. */
  readonly actions?: ComponentChildren
}

export function Opening({ title, children, more, actions }: OpeningProps) {
  const usual = useContext(PageTitle)
  return (
    <div class="say">
      <div>
        <h1>{title ?? usual}</h1>
        {children && <div class="summary">{children}</div>}
        {more && <p>{more}</p>}
      </div>
      {actions && <div class="do">{actions}</div>}
    </div>
  )
}
