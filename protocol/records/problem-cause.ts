/** The causes of API problems. A problem has one where its code is too coarse for a client to decide what to do. */

export const problemCauses = {
  starting: { meaning: 'The agent is starting. Try again later.', facts: [] },
  closing: {
    meaning: 'The agent is shutting down, and has not begun the request. Ask another.',
    facts: [],
  },
  'starting-or-leaving': {
    meaning: '`/readyz` fails because the agent is starting or leaving.',
    facts: [],
  },
  'unknown-route': {
    meaning: 'The agent has no such path. It may run an earlier release.',
    facts: [],
  },
  'never-ran': {
    meaning: 'There are no logs, because the job or the instance has not run yet.',
    facts: ['job', 'slot'],
  },
  'may-be-stored': {
    meaning: 'The disk failed during this write. It may take effect if the agent restarts.',
    facts: [],
  },
  'token-exposed': {
    meaning: 'The token was sent over the network without TLS. Revoke it.',
    facts: [],
  },
} as const

export interface ProblemCause {
  readonly code: keyof typeof problemCauses
  readonly job?: string
  readonly slot?: number
}
