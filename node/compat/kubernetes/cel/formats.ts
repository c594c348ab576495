/** The named formats of Kubernetes' CEL, as in `format.dns1123Label().validate(self)`. */
import { Optional } from '@marcbachmann/cel-js'
import { isLabel } from '../objects/validation.ts'
import { hasFormat } from '../schema/formats.ts'
import { asOpaque, asText, Opaque, type Table } from './values.ts'

type Test = (text: string) => boolean

function of(format: string): Test {
  return (text) => hasFormat(text, format)
}

const names: { readonly [name: string]: Test } = {
  dns1123Label: of('k8s-short-name'),
  dns1123Subdomain: of('k8s-long-name'),
  dns1035Label: (text) => /^[a-z]/.test(text) && hasFormat(text, 'k8s-short-name'),
}

const tests = new Map<string, Test>([
  ...Object.entries(names),
  // A prefix may end with a dash.
  ...Object.entries(names).map(([name, test]): [string, Test] => [
    `${name}Prefix`,
    (text) => test(text.replace(/(?<=.)-$/, 'a')),
  ]),
  ...['uri', 'uuid', 'byte', 'date', 'datetime'].map((name): [string, Test] => [name, of(name)]),
  ['qualifiedName', (text) => isLabel(text, '')],
  ['labelValue', (text) => isLabel('a', text)],
])

export const formatFunctions: Table = {
  ...Object.fromEntries(
    [...tests.keys()].map((name) => [`format.${name}`, () => new Opaque('format', name)]),
  ),
  'format.named': ([name]) =>
    tests.has(asText(name)) ? Optional.of(new Opaque('format', asText(name))) : Optional.none(),
}

export const formatMethods: Table = {
  validate: ([format, text]) => {
    const name = asOpaque('format', format)
    return tests.get(name)!(asText(text))
      ? Optional.none()
      : Optional.of([`must be a valid ${name}`])
  },
}
