/** What the instances write, and a terminal into one of them: at the foot of the page, opened by its name. */

import { useRef } from 'preact/hooks'
import type { Allocation } from '../../api/allocations.ts'
import type { Job } from '../../api/jobs.ts'
import { address, setQuery } from '../data/address.ts'
import { may } from '../data/caller.ts'
import { LogView } from '../log/view.tsx'
import { Icon } from '../parts/icon.tsx'
import type { Instance } from './instances.ts'
import { TerminalPanel } from './terminal.tsx'

interface DockProps {
  readonly job: Job
  readonly instances: readonly Instance[]
  readonly chosen: Instance | undefined
  /** What the page says has failed. It may not be among the instances any more. */
  readonly failed: Allocation | undefined
}

export function Dock({ job, instances, chosen, failed }: DockProps) {
  const panels = may('operate') ? ['Log', 'Terminal'] : ['Log']
  const asked = address.value.query.get('panel')
  const open = panels.find((word) => word.toLowerCase() === asked)
  // The shell goes on while somebody looks at the log, and ends when the dock is closed.
  const hasTerminal = useRef(false)
  hasTerminal.current = open === 'Terminal' || (open !== undefined && hasTerminal.current)
  return (
    <section class={open ? 'dock open' : 'dock'} aria-label="Logs and terminal">
      <div class="tabs-of-dock">
        {panels.map((word) => (
          <button
            key={word}
            type="button"
            aria-expanded={word === open}
            onClick={() => setQuery({ panel: word.toLowerCase() })}
          >
            {word === 'Log' ? 'Logs' : word}
          </button>
        ))}
        {open && (
          <button
            type="button"
            class="close"
            aria-label="Close"
            onClick={() => setQuery({ panel: '' })}
          >
            <Icon name="close" />
          </button>
        )}
      </div>
      {open === 'Log' && (
        <LogView
          job={job.id}
          count={job.count}
          instance={chosen && { name: chosen.name, allocation: chosen.allocation?.id }}
          isSystem={job.type === 'system'}
          failed={failed?.id}
        />
      )}
      {hasTerminal.current && (
        <div class="terminal" hidden={open !== 'Terminal'}>
          <TerminalPanel chosen={chosen} instances={instances} />
        </div>
      )}
    </section>
  )
}
