/** How people name a volume: by its id, which changes when it moves, or as `JOB[/SLOT][:NAME]`, which does not. */
import type { Volume } from '../api/volumes.ts'
import { CommandFailure } from '../client/failure.ts'

/** The name of a job never means an old copy. */
export function volumesNamed(word: string, all: readonly Volume[]): Volume[] {
  const exact = all.find(({ id }) => id === word)
  if (exact !== undefined) return [exact]
  return all.filter(isCurrent).filter(({ job, slot, name }) => {
    const names = [job, `${job}/${slot}`].flatMap((owner) => [owner, `${owner}:${name}`])
    return names.includes(word)
  })
}

export function isCurrent({ state }: Volume): boolean {
  return state !== 'deleted' && state !== 'left-behind'
}

export function fullNameOf({ job, slot, name }: Volume): string {
  return `${job}/${slot}:${name}`
}

export function requireVolume(word: string, all: readonly Volume[]): Volume {
  const found = volumesNamed(word, all)
  if (found.length === 1) return found[0]!
  if (found.length === 0)
    throw new CommandFailure(`no volume ${word}: \`starling volumes\` lists them`)
  const choices = found.map(
    (each) => `${each.isOfNode ? each.id : fullNameOf(each)} on ${each.node}`,
  )
  throw new CommandFailure(`${word} has ${found.length} volumes: name one of them`, choices)
}
