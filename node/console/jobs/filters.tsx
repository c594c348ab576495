/** What the list of jobs is narrowed by: a text, a state and a type. */

import { counted, whole } from '../../client/units.ts'
import { setQuery } from '../data/address.ts'
import { Button, Select } from '../parts/controls.tsx'
import { Icon } from '../parts/icon.tsx'
import { StateShape } from '../parts/state.tsx'
import { stateNames, states } from '../parts/states.ts'
import type { Filter, Listing } from './folders.ts'

const types = ['service', 'batch', 'system'] as const

export function Filters({ filter, listing }: { filter: Filter; listing: Listing }) {
  const { text, state, type, withEnded } = filter
  const shown = states.filter((each) => listing.counts[each] > 0 || each === state)
  return (
    <search class="job-filters">
      <label class="field">
        <Icon name="find" />
        <input
          type="search"
          aria-label="Filter by name, label or status"
          placeholder="Filter jobs"
          value={text}
          onInput={({ currentTarget }) => setQuery({ text: currentTarget.value })}
        />
      </label>
      <Select
        label="Job type"
        value={type ?? ''}
        options={[['', 'All types'], ...types.map((each) => [each, each] as const)]}
        onChange={(type) => setQuery({ type })}
      />
      <div class="choices">
        {shown.map((each) => (
          <button
            key={each}
            type="button"
            aria-pressed={each === state}
            onClick={() => setQuery({ state: each === state ? '' : each })}
          >
            <StateShape state={each} /> {whole(listing.counts[each])} {stateNames[each]}
          </button>
        ))}
      </div>
      {listing.ended > 0 && (
        <Button
          class="plain link quiet"
          onClick={() => setQuery({ ended: withEnded ? '' : 'true' })}
        >
          {withEnded ? 'Hide' : 'Show'} {counted(listing.ended, 'finished run')}
        </Button>
      )}
    </search>
  )
}
