/** The commands that somebody with an empty cluster needs. They have to work as they stand. */

/** Where the console was opened, as a browser tells it. */
export interface Place {
  readonly origin: string
  readonly host: string
}

/** Without an address the program asks the agent at the usual port of this machine. */
export function runCommand({ origin, host }: Place): string {
  const isUsual = /^http:\/\/(127\.0\.0\.1|localhost):4600$/.test(origin)
  const api = isUsual ? '' : ` --api ${origin.startsWith('http:') ? host : origin}`
  return `starling run --example service > web.yaml\nstarling run web.yaml${api}`
}

export const usualPeerPort = 4601

/** An agent that listens on the loopback interface cannot be reached from another machine. */
export function hearsOthers(address: string): boolean {
  return !/^(127\.|::1$|localhost$|$)/.test(address)
}
