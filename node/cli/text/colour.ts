/**
 * Colours for a person at a terminal, never in a pipe or a file. Node tells whether the terminal has colours, and takes
 * NO_COLOR, FORCE_COLOR and TERM into account.
 */
const codes = { bold: 1, red: 31, green: 32, yellow: 33, grey: 90 } as const

export type Colour = keyof typeof codes

export function paint(
  text: string,
  colour: Colour | undefined,
  coloured = process.stdout.isTTY === true && process.stdout.hasColors(),
): string {
  if (colour === undefined || !coloured) return text
  return `\u001b[${codes[colour]}m${text}\u001b[0m`
}

/** The colours of the states of nodes, jobs, allocations and slots. Any other state has none. */
const colourOf: { readonly [state: string]: Colour } = {
  alive: 'green',
  running: 'green',
  placed: 'green',
  pending: 'yellow',
  starting: 'yellow',
  stopping: 'yellow',
  placing: 'yellow',
  waiting: 'yellow',
  'backing-off': 'yellow',
  degraded: 'yellow',
  suspect: 'yellow',
  draining: 'yellow',
  down: 'red',
  failed: 'red',
  lost: 'red',
  reverted: 'red',
  paused: 'yellow',
  'awaiting-promotion': 'yellow',
  successful: 'green',
  replaced: 'grey',
  ready: 'green',
  scheduled: 'green',
  queued: 'grey',
  cancelled: 'grey',
  skipped: 'grey',
  complete: 'grey',
  left: 'grey',
}

/** The API calls a deployment `reverted` after a rollback. */
export function stateName(state: string): string {
  return state === 'reverted' ? 'rolled-back' : state
}

/** The cell of a state in a table. `text` is what is shown, where that is more than the state. */
export function stateCell(state: string, text = stateName(state)) {
  return { text, colour: colourOf[state] }
}
