/** Prints one line for each step of the trial. */

export async function step(what: string, body: () => Promise<unknown>): Promise<void> {
  const startedAt = performance.now()
  const result = await body()
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1)
  const figure = typeof result === 'number' ? Math.round(result) : result
  process.stdout.write(
    `ok ${seconds.padStart(6)} s  ${what}${figure === undefined ? '' : `: ${figure}`}\n`,
  )
}
