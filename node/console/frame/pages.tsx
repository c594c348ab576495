/** The page that the address asks for. */
import type { ComponentChildren } from 'preact'
import { useEffect, useErrorBoundary, useState } from 'preact/hooks'
import { address, linkTo } from '../data/address.ts'
import { Button } from '../parts/controls.tsx'
import { Opening } from '../parts/section.tsx'
import { type PageComponent, placeOf, places } from './places.ts'

const loaded = new Map<string, PageComponent>()
for (const { page, component } of places) if (component) loaded.set(page, component)

export function CurrentPage() {
  const { page, id } = address.value
  const place = placeOf(page)
  const [, redraw] = useState(0)
  const [missing, setMissing] = useState('')
  useEffect(() => {
    if (place?.load === undefined || loaded.has(page)) return
    setMissing('')
    const show = (component: PageComponent) => {
      loaded.set(page, component)
      redraw((count) => count + 1)
    }
    place.load().then(show, () => setMissing(page))
  }, [page, place])
  const Page = loaded.get(page)
  if (Page !== undefined)
    return (
      <Guard key={`${page}/${id}`}>
        <Page id={id} />
      </Guard>
    )
  if (page === 'more') return <MorePages />
  if (place !== undefined) return missing === page ? <Unfit /> : null
  return (
    <Opening more={<a href={linkTo('')}>Go to the overview</a>}>There is no page “{page}”.</Opening>
  )
}

/** Whatever an agent tells, a page that cannot show it leaves the way to the others open. */
function Guard({ children }: { children: ComponentChildren }) {
  const [error] = useErrorBoundary()
  return error === undefined ? children : <Unfit />
}

/** An agent that has got a new version has other pages than those that were loaded before, and tells other things. */
function Unfit() {
  return (
    <Opening
      more="The agent may have been upgraded."
      actions={
        <Button class="btn main" onClick={() => location.reload()}>
          Reload
        </Button>
      }
    >
      This page failed to load.
    </Opening>
  )
}

/** On a phone, the pages that have no tab, and those that only buttons lead to, for which there is no room. */
function MorePages() {
  return (
    <>
      <Opening />
      <ul class="more-pages">
        {places
          .filter(({ icon, page }) => icon === undefined && page !== 'more')
          .map(({ page, word }) => (
            <li key={page}>
              <a href={linkTo(page)}>{word}</a>
            </li>
          ))}
      </ul>
    </>
  )
}
