/** Asks a person before a command does what cannot be undone. */
import { createInterface } from 'node:readline/promises'
import { CommandFailure } from '../client/failure.ts'

interface Terminal {
  readonly input: NodeJS.ReadableStream & { readonly isTTY?: boolean }
  readonly output: NodeJS.WritableStream & { readonly isTTY?: boolean }
}

/**
 * Shows the plan and asks whether to go on; resolves with true only where the answer is yes. Where there is no
 * terminal nobody can be asked, and the command fails with the option that takes the place of an answer.
 */
export async function isConfirmed(
  plan: string,
  question: string,
  { input, output } = ownTerminal(),
): Promise<boolean> {
  if (!canAsk({ input, output }))
    throw new CommandFailure(
      'cannot ask for confirmation without a terminal: add --yes to continue',
      plan.trimEnd().split('\n'),
    )
  output.write(plan)
  const terminal = createInterface({ input, output })
  // Ctrl-C and Ctrl-D close the terminal without an answer.
  const closed = new Promise<string>((resolve) => terminal.once('close', () => resolve('')))
  const answer = await Promise.race([terminal.question(`${question} [y/N] `), closed])
  terminal.close()
  return /^\s*y(es)?\s*$/i.test(answer)
}

/** Like `isConfirmed`, but the command fails unless the answer is yes. */
export async function requireConsent(plan: string, question: string): Promise<void> {
  if (!(await isConfirmed(plan, question))) throw new CommandFailure('nothing was changed')
}

/** A question needs a terminal on which it is shown and answered. */
export function canAsk({ input, output } = ownTerminal()): boolean {
  return input.isTTY === true && output.isTTY === true
}

function ownTerminal(): Terminal {
  return { input: process.stdin, output: process.stderr }
}
