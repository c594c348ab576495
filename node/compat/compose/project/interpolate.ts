/** Fills variables into a text, as https://compose-spec.io describes under "Interpolation". */

export type Variables = ReadonlyMap<string, string>

export interface Interpolated {
  readonly text: string
  /** Variables without a value or a default. They stand for an empty text. */
  readonly unset: readonly string[]
  /** Why the text cannot be used, for a person. */
  readonly problem?: string
}

/** Defaults within defaults. Nobody writes more than three. */
const depthMax = 32

/** Knows `$$`, `$NAME`, `${NAME}`, and the forms with `-`, `+` and `?`, each with and without a colon. */
export function interpolate(written: string, variables: Pick<Variables, 'get'>): Interpolated {
  const unset: string[] = []
  let problem: string | undefined
  const fail = (why: string) => {
    problem ??= why
    return ''
  }
  const lookUp = (name: string) => {
    const value = variables.get(name)
    if (value === undefined) unset.push(name)
    return value ?? ''
  }
  const braced = (inside: string, depth: number): string => {
    const [, name, colon, sign, rest = ''] =
      /^([a-z_]\w*)(?:(:?)([-+?])(.*))?$/is.exec(inside) ?? []
    if (name === undefined || depth > depthMax) return fail(malformed(`\${${inside}}`))
    if (sign === undefined) return lookUp(name)
    const value = variables.get(name)
    const isSet = value !== undefined && (colon === '' || value !== '')
    if (sign === '+') return isSet ? fill(rest, depth + 1) : ''
    if (isSet) return value
    if (sign === '-') return fill(rest, depth + 1)
    const why = rest === '' ? '' : ` (${fill(rest, depth + 1)})`
    return fail(`The variable ${name} needs a value${why}. Set it in the environment or in .env.`)
  }
  const fill = (text: string, depth: number): string => {
    const form = /\$(?:(\$)|([a-z_]\w*)|\{)/gi
    let [filled, at] = ['', 0]
    for (let found = form.exec(text); found !== null; found = form.exec(text)) {
      const [, dollar, name] = found
      filled += text.slice(at, found.index)
      if (dollar === undefined && name === undefined) {
        const end = closingBrace(text, form.lastIndex)
        if (end < 0) return fail(malformed(text.slice(found.index)))
        filled += braced(text.slice(form.lastIndex, end), depth)
        form.lastIndex = end + 1
      } else filled += dollar ?? lookUp(name!)
      at = form.lastIndex
    }
    return filled + text.slice(at)
  }
  const text = fill(written, 0)
  return { text, unset, ...(problem !== undefined && { problem }) }
}

function malformed(form: string): string {
  return `${form} is not valid variable syntax. Write $$ to pass a dollar sign to the container.`
}

function closingBrace(text: string, from: number): number {
  for (let [at, open] = [from, 1]; at < text.length; at++) {
    if (text[at] === '{') open++
    if (text[at] === '}' && --open === 0) return at
  }
  return -1
}
