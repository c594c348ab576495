/** What is wrong with a machine at a moment, the worst last. The report's map has a colour for each. */
export const conditions = [
  'up',
  'drained',
  'slow',
  'clock off',
  'disk full',
  'flooded',
  'lossy',
  'deaf',
  'frozen',
  'cut off',
  'agent down',
  'off',
  'not there',
] as const
export type Condition = (typeof conditions)[number]
