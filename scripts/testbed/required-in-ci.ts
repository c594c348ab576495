/** Makes a missing requirement an error in CI, where tests must not be skipped. */

/** For what CI must have. With `STARLING_TEST_CI=1` the obstacle fails the file instead of skipping its tests. */
export function requiredInCi(obstacle: string | undefined): string | undefined {
  if (obstacle !== undefined && process.env.STARLING_TEST_CI === '1')
    throw new Error(`CI must not skip these tests: ${obstacle}`)
  return obstacle
}
