/**
 * The messages of Mesos' API v1, in the form that they have in JSON: an enum is its name, bytes are base64, and a
 * number of 64 bits is a number. A field that was not sent is absent, even if it is a list or has a default.
 */
export type * from './types/executor.ts'
export type * from './types/parties.ts'
export type * from './types/resources.ts'
export type * from './types/scheduler.ts'
export type * from './types/statuses.ts'
export type * from './types/tasks.ts'
export type * from './types/values.ts'
