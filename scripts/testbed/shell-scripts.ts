/** Runs the scripts of scripts/testbed: what tests need of the machine around them. */
import { spawnSync } from 'node:child_process'

export function testbed(
  name: string,
  args: readonly string[],
  timeoutMs: number,
  env: NodeJS.ProcessEnv = {},
): void {
  const file = new URL(`./${name}`, import.meta.url).pathname
  const { status, stderr, error } = spawnSync(file, args, {
    timeout: timeoutMs,
    encoding: 'utf8',
    env: { ...process.env, ...env },
    // Its daemons must not hold a pipe of ours open.
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  if (status !== 0)
    throw new Error(stderr?.trim() || error?.message || `${name} ended with ${status}`)
}

/** Why this user cannot make a network namespace, or undefined. */
export function whyNoNamespace(): string | undefined {
  try {
    testbed('sealed.sh', ['true'], 10_000)
    return undefined
  } catch (error) {
    return `no network namespace can be made: ${(error as Error).message}`
  }
}
