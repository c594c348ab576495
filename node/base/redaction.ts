/** Finds secrets in a text, also if they are encoded for a URL, in JSON or in Base64. */
import { attempt } from './attempt.ts'

/**
 * The tokens of tasks, access tokens, and JSON Web Tokens such as those of service accounts. The lookahead keeps the
 * search linear.
 */
const tokens = /task:[^\s:]+:[^\s:]+:[\w-]{32,}|stl_[\w.-]+|eyJ(?:(?!eyJ)[\w-])*\.[\w-]+\.[\w-]+/g
/** A shorter part of a Base64 text would match by chance. */
const base64PartMin = 6
/** Encoders differ in which characters they escape, and how. So a line is searched after decoding. */
const encodings: readonly Encoding[] = [
  { escapes: /%[0-7][\da-f]|%[c-f][\da-f](?:%[89ab][\da-f]){1,3}/gi, decode: decodeURIComponent },
  {
    escapes: /\+|%[0-7][\da-f]|%[c-f][\da-f](?:%[89ab][\da-f]){1,3}/gi,
    decode: (escaped) => (escaped === '+' ? ' ' : decodeURIComponent(escaped)),
  },
  { escapes: /\\u[\da-f]{4}|\\./gi, decode: (escaped) => JSON.parse(`"${escaped}"`) },
]

interface Encoding {
  readonly escapes: RegExp
  /** Throws if the escape sequence is malformed. */
  decode(escaped: string): string
}

interface Decoded {
  readonly text: string
  /** For each character and for the end, its position in the original line. */
  readonly positions: readonly number[]
}

/** Replaces the forms and all tokens. All are found before any is replaced, because they can overlap. */
export function redact(text: string, forms: readonly string[], mark: string): string {
  const hidden = new Uint8Array(text.length)
  const hide = (line: string, positionOf: (at: number) => number): void => {
    for (const form of forms)
      for (let at = line.indexOf(form); at >= 0; at = line.indexOf(form, at + 1))
        hidden.fill(1, positionOf(at), positionOf(at + form.length))
  }
  hide(text, (at) => at)
  for (const decoded of encodings.map((encoding) => decodeLine(text, encoding)))
    if (decoded.text !== text) hide(decoded.text, (at) => decoded.positions[at]!)
  for (const match of text.matchAll(tokens))
    hidden.fill(1, match.index, match.index + match[0].length)
  let result = ''
  for (let i = 0; i < text.length; i++) {
    if (!hidden[i]) result += text[i]
    else if (!hidden[i - 1]) result += mark
  }
  return result
}

function decodeLine(line: string, { escapes, decode }: Encoding): Decoded {
  const positions: number[] = []
  let next = 0
  const text = line.replace(escapes, (escaped: string, at: number) => {
    const plain = attempt(() => decode(escaped)) ?? escaped
    while (next < at) positions.push(next++)
    for (let i = 0; i < plain.length; i++) positions.push(at)
    next = at + escaped.length
    return plain
  })
  while (next <= line.length) positions.push(next++)
  return { text, positions }
}

/** Returns the texts that give the secret away. Some may be empty, and `redact` must not get those. */
export function formsOf(secret: string): string[] {
  const base64 = [
    Buffer.from(secret).toString('base64').replaceAll('=', ''),
    ...base64PartsOf(secret.trim()),
  ]
  return [
    secret,
    ...secret.split(/[\r\n]+/).map((line) => line.trim()),
    ...base64,
    ...base64.map((form) => form.replaceAll('+', '-').replaceAll('/', '_')),
  ]
}

/** Inside a longer value, such as `user:password`, a secret has one of three alignments. */
function base64PartsOf(secret: string): string[] {
  const parts = [0, 1, 2].map((offset) => {
    const bytes = Buffer.from(' '.repeat(offset) + secret)
    const [start, end] = [Math.ceil((offset * 4) / 3), Math.floor((bytes.length * 4) / 3)]
    return bytes.toString('base64').slice(start, end)
  })
  return parts.filter((part) => part.length >= base64PartMin)
}
