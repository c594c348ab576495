/** Writes JSON as YAML. The `yaml` package would take a tenth of the console's size limit. */

/** Any other text is quoted. These words would be read as booleans or null. */
const plain = /^(?!(true|false|yes|no|on|off|y|n|null)$)[a-z/][\w./-]*$/i

export function toYaml(value: unknown): string {
  if (typeof value === 'string' && plain.test(value)) return value
  if (!isBlock(value)) return JSON.stringify(value)
  const lines = Array.isArray(value)
    ? value.map((each) => `- ${indented(each)}`)
    : Object.entries(value).map(
        ([key, each]) => `${toYaml(key)}:${isBlock(each) ? '\n  ' : ' '}${indented(each)}`,
      )
  return lines.join('\n')
}

function indented(value: unknown): string {
  return toYaml(value).replaceAll('\n', '\n  ')
}

function isBlock(value: unknown): value is object {
  return typeof value === 'object' && value !== null && Object.keys(value).length > 0
}
