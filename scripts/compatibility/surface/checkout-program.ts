/**
 * Runs the command lines of a checkout in this process, which costs far less than a process for each. It evaluates the
 * entry of the program anew each time, so it knows no more of a release than `scripts/starling` does.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

export interface Ended {
  readonly exit: number
  readonly out: string
  readonly err: string
}

export class CheckoutProgram {
  readonly checkout: string
  #runs = 0

  constructor(checkout: string) {
    this.checkout = checkout
    // Each run adds a listener.
    process.stdout.setMaxListeners(0)
  }

  /** Words are split at spaces. Only one line may run at a time. */
  async run(line: string): Promise<Ended> {
    const words = line.split(' ')
    const main = ['sim', 'replay'].includes(words[0]!) ? 'sim/main.ts' : 'node/main.ts'
    process.argv = [process.execPath, join(this.checkout, main), ...words]
    const [out, err] = [capture(process.stdout), capture(process.stderr)]
    try {
      await import(`${this.#urlOf(main)}?run=${this.#runs++}`)
      return { exit: Number(process.exitCode ?? 0), out: out.text, err: err.text }
    } finally {
      out.end()
      err.end()
      process.exitCode = 0
    }
  }

  load<T>(path: string): Promise<T> {
    return import(this.#urlOf(path))
  }

  #urlOf(path: string): string {
    return pathToFileURL(join(this.checkout, path)).href
  }
}

function capture(stream: NodeJS.WriteStream): { text: string; end(): void } {
  const { write } = stream
  const captured = { text: '', end: () => Object.assign(stream, { write }) }
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    captured.text += Buffer.from(chunk).toString()
    const done = rest.at(-1)
    if (typeof done === 'function') done()
    return true
  }
  return captured
}
