/**
 * Reads the part of HCL2 that job files use: blocks, attributes, lists, objects, texts, here-documents, `var.NAME`,
 * `local.NAME` and calls with one argument. Other expressions are skipped, and their fields get a note. Blocks of one
 * type become a list of maps, each with its label under the key `label`. The syntax is that of
 * github.com/hashicorp/hcl, hclsyntax.
 */
import { UnreadableFile } from '../shared/conversion.ts'
import { childrenOf, Field, type Origin, type Value } from '../shared/field.ts'

export interface HclSource extends Pick<Origin, 'file' | 'directory'> {
  readonly text: string
  /** Returns the value of a name such as `var.image`, or of a call such as `file("a.conf")`, if it has one. */
  readonly lookUp: (expression: string) => Field | undefined
}

const depthMax = 64
const blanks = /(?:[ \t\r]+|\/\*[\s\S]*?\*\/|(?:#|\/\/)[^\n]*)*/y
/** HCL1 allowed dots in names, and Nomad still does. */
const identifier = /[A-Za-z_][\w.-]*/y
/**
 * A text may have expressions in it, and those may have texts. Each sign fits only one branch, or else a quote that is
 * not closed would take twice as long for each `$${`.
 */
const quoted =
  /"(?:\\.|\$\$\{|%%\{|[$%]\{(?:"(?:\\.|[^"\\\n])*"|[^"}])*\}|[^"\\\n$%]|\$(?!\$?\{)|%(?!%?\{))*"/y
const hereDocument = /<<(-?)([\w-]+)[ \t]*\r?\n((?:[^\n]*\n)*?)[ \t]*\2[ \t]*(?=\r?\n|$)/y
const literal = /-?\d+(\.\d+)?(?![\w.])|(true|false|null)(?![\w.-])/y
const reference =
  /(?:var|local)\.[\w.-]+|uuidv4\(\)|(?:\w{1,16}\(){1,4}(?:"[^"\n]*"|[\w.-]+)\){1,4}/y
/** Nomad reads these without quotes, too. */
const runtimeName = /(?:attr|node|meta)\.[\w.-]+|NOMAD_[\w-]+/y
const escapes: { readonly [letter: string]: string } = { n: '\n', r: '\r', t: '\t' }

/** Throws an UnreadableFile if the text is no HCL. */
export function readHcl(source: HclSource): Field {
  return new HclReader(source).document()
}

class HclReader {
  readonly #source: HclSource
  #at = 0
  #line = 1

  constructor(source: HclSource) {
    this.#source = source
  }

  document(): Field {
    const document = this.#body(this.#origin(''), new Map(), 0)
    return this.#at < this.#source.text.length ? this.#fail('this } closes nothing') : document
  }

  #body(origin: Origin, entries: Map<string, Field>, depth: number): Field {
    while (!['}', ''].includes(this.#next(true))) {
      const name =
        this.#take(identifier) ??
        this.#take(quoted)?.slice(1, -1) ??
        this.#fail('a name is expected')
      const path = origin.path === '' ? name : `${origin.path}.${name}`
      const isAttribute = this.#next() === '=' || this.#next() === ':'
      if (isAttribute) this.#take(/./y)
      const field = isAttribute ? this.#expression(path, depth + 1) : this.#block(path, depth + 1)
      if (name === 'dynamic' && !isAttribute)
        field.refuse(
          'Starling does not expand dynamic blocks. Write the blocks, or convert what `nomad job run -output` prints.',
        )
      const earlier = entries.get(name)?.isList ? childrenOf(entries.get(name)!) : []
      entries.set(
        name,
        isAttribute ? field : new Field({ ...field.origin, path }, [...earlier, field]),
      )
      if (this.#next() === ',') this.#take(/./y)
    }
    return new Field(origin, entries)
  }

  #block(path: string, depth: number): Field {
    const label = this.#take(quoted)?.slice(1, -1) ?? this.#take(identifier)
    const origin = this.#origin(label === undefined ? path : `${path}.${label}`)
    const entries = new Map(label === undefined ? [] : [['label', new Field(origin, label)]])
    if (this.#next() !== '{') this.#fail('= or { is expected')
    return this.#braced(origin, entries, depth)
  }

  #braced(origin: Origin, entries: Map<string, Field>, depth: number): Field {
    if (depth > depthMax) this.#fail('the file is nested too deeply')
    this.#take(/./y)
    const body = this.#body(origin, entries, depth)
    return this.#take(/\}/y) === undefined
      ? this.#fail(`the { of line ${origin.line} is not closed`)
      : body
  }

  #expression(path: string, depth: number): Field {
    this.#next()
    const [origin, start] = [this.#origin(path), this.#at]
    const field = this.#term(origin, depth)
    if (field !== undefined && /^[\n,}\])]?$/.test(this.#next())) return field
    ;[this.#at, this.#line] = [start, origin.line]
    this.#skipExpression()
    const written = this.#source.text.slice(start, this.#at).trim()
    return written === ''
      ? this.#fail('a value is expected')
      : unknown(new Field(origin, null), written)
  }

  #term(origin: Origin, depth: number): Field | undefined {
    if (depth > depthMax) this.#fail('the file is nested too deeply')
    if (this.#take(/(?=[[{]\s*for\s)/y) !== undefined) return undefined
    if (this.#next() === '{') return this.#braced(origin, new Map(), depth)
    if (this.#next() === '[') return this.#list(origin, depth)
    const text = this.#take(quoted)?.slice(1, -1)
    if (text !== undefined) return this.#template(origin, text, true)
    const [, dash, , lines] = this.#hereDocument() ?? []
    if (lines !== undefined) return this.#template(origin, dash ? dedented(lines) : lines, false)
    const word = this.#take(literal)
    if (word !== undefined) return new Field(origin, word === 'null' ? null : word)
    const name = this.#take(runtimeName)
    if (name !== undefined) return new Field(origin, `\${${name}}`)
    const found = this.#source.lookUp(this.#take(reference) ?? '')?.copy()
    return found && new Field(origin, found.value, found.notes)
  }

  #list(origin: Origin, depth: number): Field {
    const items: Field[] = []
    this.#take(/./y)
    while (this.#next(true) !== ']') {
      items.push(this.#expression(`${origin.path}[${items.length}]`, depth + 1))
      if (this.#next(true) === ',') this.#take(/./y)
      else if (this.#next() !== ']') this.#fail(', or ] is expected')
    }
    this.#take(/./y)
    return new Field(origin, items)
  }

  /** Names that only a node of Nomad knows, such as `${NOMAD_PORT_http}`, stay in the text. */
  #template(origin: Origin, written: string, hasEscapes: boolean): Field {
    const unknowns: string[] = []
    const parts = /\\(?:u([\da-f]{4})|(.))|([$%])\3\{|[$%]\{([^{}]*)\}/gi
    const text = written.replace(parts, (all, code, letter, sign, inside) => {
      if (all.startsWith('\\'))
        return hasEscapes
          ? code
            ? String.fromCharCode(Number.parseInt(code, 16))
            : (escapes[letter] ?? letter)
          : all
      if (sign !== undefined) return `${sign}{`
      const value: Value | undefined = this.#source.lookUp(inside.trim())?.value
      if (typeof value === 'string') return value
      if (!/^\$\{\s*(?!var\.|local\.)[\w.-]+\s*\}$/.test(all)) unknowns.push(all)
      return all
    })
    return unknowns.reduce(unknown, new Field(origin, text))
  }

  /** Goes on to the end of the line, of the item or of the block, whatever is in brackets and quotes before that. */
  #skipExpression(): void {
    for (let open = 0, next = this.#next(); next !== ''; next = this.#next()) {
      if (open === 0 && /[\n,}\])]/.test(next)) return
      open += Number(/[{[(]/.test(next)) - Number(/[}\])]/.test(next))
      this.#take(quoted) ??
        this.#hereDocument() ??
        this.#take(/[^"]/y) ??
        this.#fail('this quote is not closed')
    }
  }

  /** One that has no end is refused at once, because each further one would search the rest of the file again. */
  #hereDocument(): RegExpExecArray | undefined {
    const found = this.#match(hereDocument)
    const name = found ? undefined : this.#match(/<<-?([\w-]+)(?=[ \t]*\r?\n)/y)?.[1]
    if (name !== undefined) this.#fail(`no line with ${name} ends this heredoc`)
    if (found === undefined && this.#source.text.startsWith('<<', this.#at))
      this.#fail('a heredoc begins with <<NAME at the end of its line')
    return found
  }

  /** Skips blanks and comments, and returns the next character, or an empty text at the end. */
  #next(skipsLines = false): string {
    const { text } = this.#source
    for (;;) {
      if (' \t\r/#'.includes(text.charAt(this.#at))) this.#take(blanks)
      if (text.startsWith('/*', this.#at)) this.#fail('this comment is not closed')
      if (!skipsLines || text[this.#at] !== '\n') return text.charAt(this.#at)
      this.#take(/\n/y)
    }
  }

  #take(form: RegExp): string | undefined {
    return this.#match(form)?.[0]
  }

  #match(form: RegExp): RegExpExecArray | undefined {
    form.lastIndex = this.#at
    const found = form.exec(this.#source.text) ?? undefined
    for (const end = this.#at + (found?.[0].length ?? 0); this.#at < end; this.#at++)
      if (this.#source.text[this.#at] === '\n') this.#line++
    return found
  }

  #origin(path: string): Origin {
    const { file, directory } = this.#source
    return { file, directory, path, line: this.#line }
  }

  #fail(why: string): never {
    throw new UnreadableFile(`${this.#source.file}:${this.#line}: ${why}`)
  }
}

function unknown(field: Field, written: string): Field {
  const [, variable] = /^(?:\$\{\s*)?var\.([\w-]+)\s*\}?$/.exec(written) ?? []
  const text =
    variable === undefined
      ? `Starling does not compute ${written.slice(0, 60)}. Write the value, or convert ` +
        `what \`nomad job run -output\` prints.`
      : `The variable ${variable} has no value. Give it one with --var ${variable}=VALUE.`
  field.remark(text, true)
  return field
}

function dedented(text: string): string {
  const indents = text.match(/^[ \t]*(?=\S)/gm) ?? []
  const least = indents.reduce((min, { length }) => Math.min(min, length), text.length)
  return text.replace(new RegExp(`^[ \\t]{0,${least}}`, 'gm'), '')
}
