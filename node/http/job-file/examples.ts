/** Job files to start from. Each is in `examples/`, and runs as it is. */
import { readFileSync } from 'node:fs'

export const exampleNames = [
  'service',
  'batch',
  'system',
  'secret',
  'canary',
  'dispatch',
  'schedule',
  'chain',
]

export function exampleNamed(name: string): string {
  return readFileSync(new URL(`./examples/${name}.yaml`, import.meta.url), 'utf8')
}
