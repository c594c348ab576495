/** Decodes the files that people save: UTF-8 or UTF-16, with any line ends. Other encodings are never guessed. */

export class EncodingError extends Error {
  override name = 'EncodingError'
  readonly encoding: string
  readonly line: number

  constructor(encoding: string, line: number) {
    super(`line ${line} is not valid ${encoding}: save the file as UTF-8`)
    this.encoding = encoding
    this.line = line
  }
}

const utf8 = new TextDecoder('UTF-8', { fatal: true })

/** Returns the text without a byte order mark. Throws an EncodingError. */
export function decodeText(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes)
  let text: string
  try {
    text = (encoding === 'UTF-8' ? utf8 : new TextDecoder(encoding, { fatal: true })).decode(bytes)
  } catch {
    const lossy = new TextDecoder(encoding).decode(bytes)
    throw new EncodingError(encoding, lineAt(lossy, lossy.indexOf('\ufffd')))
  }
  // UTF-32 and many binary files begin like UTF-16.
  if (encoding !== 'UTF-8' && text.includes('\0')) throw new EncodingError('UTF-8', 1)
  return /\n./s.test(text) ? text : text.replace(/\r(?!\n)/g, '\n')
}

/** Without a byte order mark, UTF-16 shows in the zero bytes of its first two characters. */
function encodingOf([a, b, c, d]: Uint8Array): string {
  if ((a === 0xff && b === 0xfe) || (b === 0 && d === 0)) return 'UTF-16LE'
  if ((a === 0xfe && b === 0xff) || (a === 0 && c === 0)) return 'UTF-16BE'
  return 'UTF-8'
}

export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split(/\r\n?|\n/).length
}
