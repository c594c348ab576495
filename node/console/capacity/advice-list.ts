/** What could be better, as the agent says. It costs a question to all agents, so it is asked seldom. */
import type { Advice } from '../../features/advice/advice.ts'
import { ask } from '../data/client.ts'
import { live } from '../data/live.ts'

export const advice = live(async () => (await ask<{ items: Advice[] }>('/v1/advice')).items, {
  on: ['job-changed', 'clock-changed'],
  everyMs: 60_000,
})
