/** What we read ourselves of a provider's answers. The library reads its discovery, its keys and its tokens. */
import { isPlainObject } from '../../../../protocol/base/schema.ts'

/**
 * Google and Azure begin a login of a device with the words of a draft of RFC 8628, which the library refuses. Returns
 * such an answer in the words of the standard, and undefined for any other answer.
 */
export function inStandardWords(said: unknown): object | undefined {
  if (!isPlainObject(said) || said.user_code === undefined) return undefined
  const standard: { [field: string]: unknown } = {
    verification_uri: said.verification_url,
    ...said,
  }
  for (const name of ['interval', 'expires_in'])
    if (typeof said[name] === 'string') standard[name] = Number(said[name])
  return standard
}

/** The library copies the provider's description into its error, even if that is no text. */
export function whyOf(error: Error & { error?: unknown; error_description?: unknown }): string {
  const cause = error.cause instanceof Error ? error.cause.message : undefined
  const reasons = [error.error_description, error.error, cause]
  return reasons.find((each) => typeof each === 'string') ?? error.message
}
