/**
 * The `template` blocks of a task as `files`. Starling evaluates the same syntax, but gets its values from
 * placeholders. So each call that asks Nomad, Consul or Vault is rewritten.
 */
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import { parseTemplate, trimmed } from '../../../protocol/records/template/parse.ts'
import {
  type Action,
  type Piece,
  scan,
  stringOf,
  TemplateError,
} from '../../../protocol/records/template/scan.ts'
import type { Field } from '../shared/field.ts'
import { pruned, toName } from '../shared/values.ts'
import { blocks } from './blocks.ts'
import { isOfNomad, runtimeValue, type TaskPlace } from './runtime-values.ts'
import { innerPathOf } from './task-directory.ts'

export interface TaskFile {
  /** Relative to the directory of the task in Nomad. */
  readonly path: string
  readonly text: string
  readonly template?: boolean
  readonly env?: boolean | undefined
  readonly executable?: boolean
  readonly onChange?: string
  readonly signal?: string
}

/** Returns the names of the variables that templates with `env = true` set. */
export function variablesOfTemplates(task: Field): string[] {
  return blocks(task, 'template')
    .filter((template) => template.get('env')?.flag())
    .flatMap((template) => [
      ...(template.get('data')?.text() ?? '').matchAll(/(?:^|\}\})[ \t]*(\w+)[ \t]*=/gm),
    ])
    .map(([, name]) => name!)
}

export function readsVault(task: Field): boolean {
  return blocks(task, 'template').some((each) =>
    /\bsecret\s+["`]/.test(each.get('data')?.text() ?? ''),
  )
}

export function filesOf(task: Field, place: TaskPlace): (TaskFile & { field: Field })[] {
  return blocks(task, 'template').flatMap((field) => {
    const data = field.get('data')
    if (data === undefined)
      return field.refuse('Write the text of this template into `files`.') ?? []
    if (data.text()?.includes('\r\n'))
      data.remark('The lines end in CRLF, as in Nomad. A shell cannot run such a script.')
    const mode = field.get('change_mode')?.oneOf('restart', 'signal', 'noop', 'script') ?? 'restart'
    const env = field.get('env')?.flag() || undefined
    const rewriter = new Rewriter(data, place, mode !== 'restart' && !env)
    const { text, template } = rewriter.rewrite([
      field.get('left_delimiter')?.text() ?? '{{',
      field.get('right_delimiter')?.text() ?? '}}',
    ])
    const file = {
      template: template || undefined,
      env,
      executable: isExecutable(field.get('perms')),
      ...reactionOf(field, mode, rewriter.mayChange),
    }
    const path = innerPathOf(field.get('destination') ?? field, place)
    return [{ field, path, text, ...pruned(file) } as TaskFile & { field: Field }]
  })
}

function isExecutable(perms: Field | undefined): true | undefined {
  const mode = Number.parseInt(
    perms?.as('a mode such as 644', (it) => /^[0-7]{3,4}$/.exec(it)?.[0]) ?? '644',
    8,
  )
  if (![0o644, 0o755].includes(mode))
    perms!.remark('The file gets the mode 644, or 755 if it is executable.')
  return (mode & 0o111) !== 0 || undefined
}

function reactionOf(template: Field, mode: string, mayChange: boolean) {
  const signal = template.get('change_signal')?.text()?.toUpperCase()
  if (!mayChange) return template.get('change_script')?.accept()
  if (mode === 'script')
    return template
      .get('change_mode')!
      .refuse('Write `onChange: signal` or `restart` instead of a script.')
  if (mode === 'signal') return { onChange: 'signal', signal }
  return { onChange: mode === 'noop' ? 'nothing' : 'restart' }
}

const placeholder = /((?<!\\)\{starling\.[^{}]*\})/

class Rewriter {
  /** It has a variable, a secret or a list of instances. */
  mayChange = false
  readonly #data: Field
  readonly #place: TaskPlace
  /** Whether the task reads the file again when it changes. */
  readonly #isLive: boolean
  #isVirtual = false
  #hasPairs = false
  /** What is cut out of the fields of its secrets, which are plain maps here. */
  readonly #wrappers = new Set<RegExp>()

  constructor(data: Field, place: TaskPlace, isLive: boolean) {
    this.#data = data
    this.#place = place
    this.#isLive = isLive
  }

  rewrite(delimiters: [string, string]): { text: string; template: boolean } {
    const written = withoutPlaceholders(this.#data.text() ?? '')
    try {
      const pieces = scan(written, delimiters.includes('') ? undefined : delimiters).map((piece) =>
        typeof piece === 'string' ? piece : { ...piece, tokens: this.#calls(piece.tokens) },
      )
      const plain = trimmed(pieces).map(plainTextOf)
      if (!plain.includes(undefined)) return { text: plain.join(''), template: false }
      const text = pieces.map((piece) => this.#print(piece)).join('')
      const parsed = parseTemplate(text)
      if (!('problem' in parsed)) return { text, template: true }
      this.#refuse(`Starling cannot evaluate this template, in ${parsed.problem}.`)
      return { text, template: false }
    } catch (error) {
      if (!(error instanceof TemplateError)) throw error
      this.#refuse(`Starling cannot read this template, in ${error.message}.`)
      return { text: written, template: false }
    }
  }

  #calls(tokens: readonly string[]): string[] {
    const rewritten: string[] = []
    for (let i = 0; i < tokens.length; i++) {
      const args: string[] = []
      const isName = /^[a-z]/.test(tokens[i]!)
      while (isName && stringOf(tokens[i + 1 + args.length]) !== undefined)
        args.push(stringOf(tokens[i + 1 + args.length])!)
      const isWhole = /^[|)]/.test(tokens[i + 1 + args.length] ?? '|')
      const call = args.length > 0 && isWhole ? this.#call(tokens[i]!, args) : undefined
      if (call === undefined && tokens[i] === 'service')
        this.#refuse('The name of a service must be one string here.')
      rewritten.push(call ?? tokens[i]!)
      if (call !== undefined) i += args.length
    }
    return rewritten
  }

  /** Returns undefined for a call that stays as it is. */
  #call(name: string, [first = '', second]: readonly string[]): string | undefined {
    switch (name) {
      case 'env':
      case 'mustEnv':
      case 'envOrDefault':
        return expressionOf(this.#variable(first, second))
      case 'service':
      case 'nomadService':
        return this.#service(first, second)
      case 'key':
      case 'keyOrDefault':
        return this.#document(
          'var',
          first,
          second === undefined ? '' : `, such as ${JSON.stringify(second)}`,
        )
      case 'ls':
      case 'safeLs':
      case 'tree':
      case 'safeTree': {
        this.#hasPairs = true
        const kind = /ls$/i.test(name) ? 'ls' : 'tree'
        const form = ', as a JSON object of the keys below it'
        return `(keyPairs (parseJSON ${this.#document('var', first, form, kind)}))`
      }
      case 'nomadVar':
        this.#wrappers.add(/(?<=.)\.Value$/)
        return `(parseJSON ${this.#document('secret', first, ', as a JSON object of its items')})`
      case 'secret':
        if (second !== undefined || /\/(static-)?(creds|sts|issue)\//.test(first))
          this.#refuse(`Vault generates ${first}, and Starling only stores secrets.`)
        this.#wrappers.add(/\.Data(\.data)?(?=\.|$)/)
        return `(parseJSON ${this.#document('secret', first, ', as a JSON object of its data')})`
      default:
        return undefined
    }
  }

  #variable(name: string, fallback: string | undefined): string {
    const place = this.#place
    const value = place.env.get(name) ?? runtimeValue(name, place, this.#data)
    if (value === undefined && place.fromTemplates.includes(name))
      this.#refuse(`Another template sets ${name}. Write its source here, too.`)
    else if (value === undefined && fallback === undefined)
      this.#data.remark(`${name} has no value here, so it is left empty.`, isOfNomad(name))
    return value ?? fallback ?? ''
  }

  /** A query is `[TAG.]NAME`. */
  #service(query: string, filter: string | undefined): string {
    const [, tag, written] = /^(?:([^@|~]+)\.)?([\w-]+)(?:\|passing)?$/.exec(query) ?? []
    if (written === undefined || (filter ?? 'passing') !== 'passing')
      this.#refuse(`Starling lists the healthy instances of a service, and cannot answer ${query}.`)
    const name = JSON.stringify(toName(written ?? query))
    if (this.#isLive) {
      this.mayChange = true
      this.#wrappers.add(/(?<=\.)Service(?=Meta\b)/)
      return tag === undefined ? `service ${name}` : `service ${name} ${JSON.stringify(tag)}`
    }
    if (tag !== undefined)
      this.#refuse(
        `The one address of ${written} leads to all instances, also without the tag ${tag}.`,
      )
    this.#data.remark(
      `The template gets one load-balanced address for ${written} instead of each instance, so the task needs no ` +
        'restart when they move. It starts only once that service exists.',
    )
    this.#isVirtual = true
    return `virtualService ${name}`
  }

  #document(kind: 'var' | 'secret', path: string, form: string, suffix = ''): string {
    const parts = `${path}/${suffix}`
      .split('/')
      .filter(Boolean)
      .map((part) => toName(part).replace(/-+/g, '-'))
    const name = `${this.#place.folder}${toName(parts.join('-').slice(-62))}`
    const command = kind === 'var' ? `vars set ${name}=VALUE` : `secret set ${name}`
    this.#data.remark(`The job waits until \`starling ${command}\` has set ${path}${form}.`)
    this.mayChange = true
    return `{starling.${kind}.${name}}`
  }

  #print(piece: Piece): string {
    // With other delimiters, a text may have these.
    if (typeof piece === 'string') return piece.replaceAll('{{', '{{ "{{" }}')
    const tokens = piece.tokens.map((token) => (/^[.$)]/.test(token) ? this.#field(token) : token))
    return actionOf({ ...piece, tokens })
  }

  #field(token: string): string {
    const field = [...this.#wrappers].reduce((rest, wrapper) => rest.replace(wrapper, ''), token)
    const unknown =
      /\.(Tuples|Keys|Values|Metadata|Parent|NodeAddress|NodeMeta|Datacenter|AllocID|JobID)\b/
    const [, name] =
      unknown.exec(field) ??
      (this.#hasPairs ? /\.(Path|Flags|Session|\w+Index)\b/.exec(field) : null) ??
      (this.#isVirtual ? /\.(ID|Node|Tags|ServiceMeta)\b/.exec(field) : null) ??
      []
    if (name !== undefined) this.#refuse(`The template has no field ${name} here.`)
    return field || '.'
  }

  #refuse(text: string): void {
    this.#data.remark(text, true)
  }
}

function actionOf({ tokens, trimsBefore, trimsAfter }: Action): string {
  const inside = tokens.join(' ').replace(/^$/, '/* */')
  return `{{${trimsBefore ? '-' : ''} ${inside} ${trimsAfter ? '-' : ''}}}`
}

/** `value` may have placeholders, which a string in a template may have, too. */
function expressionOf(value: string): string {
  const parts = value.split(placeholder).filter(Boolean)
  return parts.length === 1 && placeholder.test(value) ? value : JSON.stringify(value)
}

/** Returns undefined for an action that has to be evaluated. */
function plainTextOf(piece: Piece): string | undefined {
  if (typeof piece === 'string') return piece
  const [token = '""', ...others] = piece.tokens
  if (others.length > 0) return undefined
  return token.startsWith('{') ? token : stringOf(token)
}
