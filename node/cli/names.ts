/**
 * The names that a user gives, as parts of a path. What the API would refuse is refused here already, in the same
 * words, since a path with an empty name in it leads elsewhere.
 */

import { InvalidArgumentError } from 'commander'
import { idProblem } from '../../protocol/records/job/job-id.ts'
import { pathOf as apiPath } from '../client/requests.ts'
import { folder } from '../http/folder-parameter.ts'

/** The path of a job. An id that ends with `/` is a folder, and the agent says what is in it. */
export function jobPath(id: string): string {
  return checkedPath('jobs', id, idProblem(id.replace(/(.)\/$/, '$1')))
}

export function secretPath(name: string): string {
  return checkedPath('secrets', name, idProblem(name, 'secret'))
}

export function variablePath(name: string): string {
  return checkedPath('variables', name, idProblem(name, 'variable'))
}

/** The path of a node, an allocation, a service or a job that was stopped. */
export function pathOf(
  resource: 'nodes' | 'allocations' | 'services' | 'restores' | 'stopped-jobs' | 'volumes',
  name: string,
): string {
  // URLs leave out `.` and `..`, however they are written.
  const isName = name !== '' && name !== '.' && name !== '..'
  return checkedPath(resource, name, isName ? undefined : `invalid name ${JSON.stringify(name)}`)
}

/** Checks the name of a folder, with or without the `/` at its end. */
export function readFolder(text: string): string {
  if (folder.read(text) !== undefined) return text
  throw new InvalidArgumentError(`${JSON.stringify(text)} ${folder.hint}`)
}

function checkedPath(resource: string, name: string, problem: string | undefined): string {
  if (problem !== undefined) throw new InvalidArgumentError(problem)
  return apiPath(resource, name)
}
