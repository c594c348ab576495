/** Which lines of a log are shown: of which instances, since when, and with which text. */
import { address, setQuery } from '../data/address.ts'
import { Button, Select } from '../parts/controls.tsx'

const spans = { '': 'Last lines', '5m': '5 minutes', '1h': '1 hour', '1d': '1 day' }

interface LogToolsProps {
  /** The name of the one instance that can be shown alone. */
  readonly only: string | undefined
  /** Whether what has failed can be shown alone. */
  readonly hasFailed: boolean
  readonly since: string
  readonly setSince: (since: string) => void
  readonly sought: string
  readonly setSought: (text: string) => void
  readonly isPaused: boolean
  readonly pause: (isPaused: boolean) => void
  /** How the reading goes. */
  readonly say: string
}

export function LogTools(props: LogToolsProps) {
  const { only, hasFailed, since, setSince, sought, setSought, isPaused, pause, say } = props
  return (
    <div class="log-tools">
      <select
        aria-label="Log source"
        value={address.value.query.get('only') ?? 'all'}
        onChange={({ currentTarget: { value } }) =>
          setQuery({ only: value === 'all' ? '' : value })
        }
      >
        <option value="all">All instances</option>
        {only && <option value="one">{only}</option>}
        {hasFailed && <option value="failed">Failed instance</option>}
      </select>
      <Select label="Log range" value={since} options={Object.entries(spans)} onChange={setSince} />
      <input
        type="search"
        placeholder="Filter"
        aria-label="Filter lines"
        value={sought}
        onInput={({ currentTarget }) => setSought(currentTarget.value)}
      />
      <Button
        class={isPaused ? 'btn main' : 'btn'}
        aria-pressed={isPaused}
        onClick={() => pause(!isPaused)}
      >
        {isPaused ? 'Follow' : 'Pause'}
      </Button>
      <span class="quiet small" role="status">
        {say}
      </span>
    </div>
  )
}
