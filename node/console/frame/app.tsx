/** The frame around every page, and the page that the address asks for. */

import { useEffect } from 'preact/hooks'
import { duration } from '../../client/units.ts'
import { address } from '../data/address.ts'
import { caller } from '../data/caller.ts'
import { needsToken } from '../data/client.ts'
import { cluster, jobs, nodes } from '../data/cluster.ts'
import { holdsWork } from '../data/drafts.ts'
import { instead } from '../data/instead.ts'
import { staleMs } from '../data/link.ts'
import { useLive } from '../data/live.ts'
import { linkAt, nextAgent, otherAgents } from '../data/next-agent.ts'
import { Button } from '../parts/controls.tsx'
import { PageTitle } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { Sidebar, Tabs } from './navigation.tsx'
import { CurrentPage } from './pages.tsx'
import { placeOf } from './places.ts'
import { TokenForm } from './token-form.tsx'
import { TopBar } from './top-bar.tsx'

export function App() {
  useLive(caller)
  useLive(cluster)
  useLive(nodes)
  useLive(jobs)
  useLive(otherAgents)
  const age = staleMs.value
  const { Notice } = instead.value ?? {}
  const { page, id } = address.value
  const title = id || (placeOf(page)?.word ?? 'Not found')
  useEffect(caller.refresh, [needsToken.value])
  useEffect(() => {
    document.title = `${title} · Starling`
    scrollTo(0, 0)
  }, [page, id])
  return (
    <div class={age === undefined ? 'app' : 'app stale'}>
      <Button class="btn skip" onClick={focusContent}>
        Skip to content
      </Button>
      <Sidebar />
      <main id="content" tabIndex={-1}>
        <TopBar />
        {needsToken.value ? (
          <TokenForm />
        ) : (
          <>
            {Notice && <Notice />}
            {age !== undefined && <Stale ageMs={age} />}
            <div class="page">
              <PageTitle.Provider value={title}>
                <CurrentPage />
              </PageTitle.Provider>
            </div>
          </>
        )}
      </main>
      <Tabs />
    </div>
  )
}

function focusContent(): void {
  document.getElementById('content')?.focus()
}

function Stale({ ageMs }: { ageMs: number }) {
  const next = nextAgent.value
  return (
    <div class="old" role="status">
      <StateShape state="waiting" />
      <span>
        <b>Last updated {duration(ageMs)} ago.</b> {cluster.value.value?.name ?? 'The agent'} is not
        responding.
        {next && holdsWork() && ' Copy your unsaved changes before you switch.'}
      </span>
      {next && (
        <a class="btn" href={linkAt(next)}>
          Switch to {next.node}
        </a>
      )}
    </div>
  )
}
