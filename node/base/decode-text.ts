/** Returns the text of a file that a person has saved: UTF-8, or the UTF-16 that `>` of Windows PowerShell writes. */
export function decodeText(bytes: Buffer): string {
  return bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8')
}
