/** Takes a safeguard out of the code as it is loaded, to show that a checker notices. */
import { registerHooks } from 'node:module'

export interface Mutation {
  readonly subjects: readonly string[]
  /** The checker that must fail. */
  readonly checker: string
  readonly edits: readonly (readonly [file: string, from: string, to: string])[]
}

const noProof = [
  'deletions/gate.ts',
  'const shared = this.#next.get(quorum)',
  'const shared = Promise.resolve(undefined)',
] as const

export const mutations: { readonly [name: string]: Mutation } = {
  'backup-proof': {
    subjects: ['backups'],
    checker: 'S14 backups',
    edits: [noProof, ['scheduled/upload.ts', 'await this.#confirmState()', '{}']],
  },
}

/** Must be called before the files are imported. */
export function mutate({ edits }: Mutation): void {
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      for (const [file, from, to] of edits) {
        if (!url.endsWith(`/${file}`)) continue
        const source = String(loaded.source)
        if (!source.includes(from)) throw new Error(`${file} no longer contains: ${from}`)
        loaded.source = source.replace(from, () => to)
      }
      return loaded
    },
  })
}
