/** The five states that anything can be in, from the worst to the best, as lists are sorted. */
export const states = ['failing', 'waiting', 'working', 'gone', 'healthy'] as const
export type State = (typeof states)[number]

export const stateNames: { readonly [state in State]: string } = {
  failing: 'failing',
  waiting: 'pending',
  working: 'in progress',
  gone: 'inactive',
  healthy: 'healthy',
}

export function compareStates(a: State, b: State): number {
  return states.indexOf(a) - states.indexOf(b)
}
