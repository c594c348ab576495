/** Explains why the agent cannot listen on an address, and which flag sets another one. */
import { AgentError } from '../base/errors.ts'

/** Errors that it does not know are returned as they are. */
export function listenFailure(error: unknown, flag: string, address: string): unknown {
  const text = textOf(error)
  if (text.includes('EADDRINUSE'))
    return new AgentError(
      'address-in-use',
      `${address} is already in use; choose another address with ${flag}`,
      error,
    )
  if (/EADDRNOTAVAIL|EACCES|ENOTFOUND|could not listen|No valid addresses/i.test(text))
    return new AgentError(
      'address-unusable',
      `this machine cannot listen on ${address}; choose another address with ${flag}`,
      error,
    )
  return error
}

/** Collects the texts of all nested errors, because libp2p wraps the one of the system. */
function textOf(error: unknown): string {
  if (!(error instanceof Error)) return ''
  const { code, errors = [], cause } = error as Error & { code?: string; errors?: unknown[] }
  return [code, error.message, ...errors.map(textOf), textOf(cause)].join(' ')
}
