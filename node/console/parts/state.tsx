/** How a state looks: each has a shape, a colour and a word, so none of these stands alone. */

import type { JSX } from 'preact'
import type { State } from './states.ts'
import { stateNames } from './states.ts'

export { compareStates, type State, states } from './states.ts'

const shapes: { readonly [state in State]: JSX.Element } = {
  healthy: <circle cx="6" cy="6" r="4" fill="currentColor" />,
  working: (
    <path
      d="M6 1.800A4.2 4.2 0 1 1 1.8 6"
      fill="none"
      stroke="currentColor"
      stroke-width="2"
      stroke-linecap="round"
    />
  ),
  waiting: <circle cx="6" cy="6" r="4" fill="none" stroke="currentColor" stroke-width="2" />,
  failing: <path d="M6 .4 11.6 6 6 11.6 .4 6Z" fill="currentColor" />,
  gone: <path d="M2 6h8" stroke="currentColor" stroke-width="2" stroke-linecap="round" />,
}

export function StateShape({ state, label }: { state: State; label?: string }) {
  const turns = state === 'working' ? ' turn' : ''
  return (
    <svg
      viewBox="0 0 12 12"
      class={`st ${state}${turns}`}
      role="img"
      aria-label={label ?? stateNames[state]}
    >
      {shapes[state]}
    </svg>
  )
}

/** The first cell of a row. */
export function StateCell(shape: { state: State; label?: string }) {
  return (
    <td class="shape">
      <StateShape {...shape} />
    </td>
  )
}
