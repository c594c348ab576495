/** Reads `.env` and the files that `env_file` names, by the rules of Docker Compose. */
import { UnreadableFile } from '../../shared/conversion.ts'
import { interpolate, type Variables } from './interpolate.ts'

/** A name, and a value in single quotes, in double quotes or without any. Quoted ones may have several lines. */
const key = /(?:export[ \t]+)?([\w.[\]-]+)[ \t]*/.source
const value = /'((?:\\.|[^'\\])*)'|"((?:\\.|[^"\\])*)"|(?!['" \t])([^\n]*)/.source
const assignment = new RegExp(`${key}(?:[=:][ \\t]*(?:${value})|(?=\\n|$))`, 'sy')
const blank = /(?:\s+|#[^\n]*)*/y
const escapes: { readonly [letter: string]: string } = {
  ...{ n: '\n', r: '\r', t: '\t' },
  ...{ '"': '"', '\\': '\\', $: '$$' },
}

/**
 * Values may name the variables of `known`, and those of earlier lines. A name without a value takes that of `known`.
 * Throws an UnreadableFile at the first line that is no assignment. `onUnset` is told of each value that uses an
 * unset variable, as a password with a `$` does. The message leaves out that name, because it may be part of a secret.
 */
export function readEnvFile(
  file: string,
  content: string,
  known: Variables,
  onUnset: (message: string) => void = () => undefined,
): Map<string, string> {
  const text = content.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n')
  const found = new Map<string, string>()
  const variables = { get: (name: string) => known.get(name) ?? found.get(name) }
  for (let at = skipBlank(text, 0); at < text.length; at = skipBlank(text, assignment.lastIndex)) {
    const fail = (why: string): never => {
      throw new UnreadableFile(`${file}:${text.slice(0, at).split('\n').length}: ${why}`)
    }
    const filled = (written: string) => {
      const { text, unset, problem } = interpolate(written, variables)
      if (unset.length > 0)
        onUnset(
          `${name} in ${file} uses a variable that is not set. Single quotes keep a $ as it is.`,
        )
      return problem === undefined ? text : fail(problem)
    }
    assignment.lastIndex = at
    const [, name, single, double, plain] =
      assignment.exec(text) ?? fail('each line must be NAME=value, and each quote must be closed')
    if (single !== undefined) found.set(name!, single.replaceAll("\\'", "'"))
    else if (double !== undefined)
      found.set(name!, filled(double.replace(/\\(.)/g, (all, letter) => escapes[letter] ?? all)))
    else if (plain !== undefined) found.set(name!, filled(plain.split(' #')[0]!.trimEnd()))
    else if (known.has(name!)) found.set(name!, known.get(name!)!)
  }
  return found
}

function skipBlank(text: string, from: number): number {
  blank.lastIndex = from
  blank.exec(text)
  return blank.lastIndex
}

/** Reads a file with `format: raw`, in which quotes and dollar signs mean nothing. */
export function readRawEnvFile(content: string): Map<string, string> {
  const lines = content.matchAll(/^[ \t]*([^#=\s]+)=(.*?)\r?$/gm)
  return new Map([...lines].map(([, name, value]) => [name!, value!]))
}
