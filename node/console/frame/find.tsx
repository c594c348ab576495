/** The way to the search: a button above each page, and Ctrl K, or Cmd K on a Mac. */
import type { ComponentType } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { linkTo } from '../data/address.ts'
import { Icon } from '../parts/icon.tsx'
import { places } from './places.ts'

/** What a page shows besides what its name says. */
const topics: { readonly [page: string]: string } = {
  events: 'timeline history',
  routes: 'ingress certificates',
  secrets: 'variables',
  volumes: 'snapshots',
}

const pages = places.map(({ page, word }) => ({
  kind: 'Page',
  name: word,
  words: topics[page] ?? '',
  link: linkTo(page),
}))

const key = navigator.userAgent.includes('Mac') ? '⌘' : 'Ctrl'

type Search = ComponentType<{ pages: typeof pages; onClose: () => void }>

export function Find() {
  const [isOpen, setOpen] = useState(false)
  const [found, setFound] = useState<{ Search: Search }>()
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (event.key.toLowerCase() !== 'k' || !(event.ctrlKey || event.metaKey)) return
      event.preventDefault()
      setOpen(true)
    }
    addEventListener('keydown', onKey, { capture: true })
    return () => removeEventListener('keydown', onKey, { capture: true })
  }, [])
  useEffect(() => {
    if (isOpen && found === undefined) void import('../search/search.tsx').then(setFound)
  }, [isOpen, found])
  return (
    <>
      <button type="button" class="find" onClick={() => setOpen(true)}>
        <Icon name="find" />
        <span>Search</span>
        <kbd>{key} K</kbd>
      </button>
      {isOpen && found && <found.Search pages={pages} onClose={() => setOpen(false)} />}
    </>
  )
}
