/** Reads the settings files of other programs. One that is missing or cannot be read says nothing. */
import { readFileSync } from 'node:fs'
import { attempt } from '../../../base/attempt.ts'
import type { Environment } from './download.ts'

export function readSettings(...paths: (string | undefined)[]): string[] {
  return paths.flatMap((path) => {
    if (path === undefined || path === '') return []
    return attempt(() => readFileSync(path, 'utf8')) ?? []
  })
}

/** The value of `name = value` in a file with one setting a line. */
export function valueIn(text: string, name: string): string | undefined {
  for (const line of text.split('\n')) {
    const [key = '', ...rest] = line.split('=')
    const value = rest.join('=').trim()
    if (key.trim() === name && value !== '') return value
  }
  return undefined
}

/** Fills in variables, as npm does with `${NAME}` and Maven with `${env.NAME}`. */
export function fillVariables(text: string, env: Environment): string {
  return text.replace(/\$\{(?:env\.)?([A-Za-z_][A-Za-z0-9_]*)\}/g, (all, name) => env[name] ?? all)
}

/** The address with exactly one slash at its end. */
export function asDirectory(url: string): string {
  return `${url.replace(/(?<!\/)\/+$/, '')}/`
}
