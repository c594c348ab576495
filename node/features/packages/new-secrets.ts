/** The secrets that a package gets when it is installed. The command line and the console make them in the same way. */

/** Returns 144 random bits, in signs that need no quotes in a URL or a file of settings. */
export function randomSecret(): string {
  const random = crypto.getRandomValues(new Uint8Array(18))
  return btoa(String.fromCharCode(...random))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
}

/** Returns the job for a plan. The secrets will be there before the job is, so it is planned as if it needed none. */
export function asIfSet<Job extends object>(job: Job, secrets: readonly string[]): Job {
  const filled = (text: string, name: string) =>
    text.replaceAll(`{starling.secret.${name}}`, 'random')
  return JSON.parse(JSON.stringify(job), (_, value) => {
    if (typeof value === 'string') return secrets.reduce(filled, value)
    return secrets.includes(value?.secret) ? 'random' : value
  })
}
