/**
 * Turns private names into ordinary ones in the build: `this.#at` becomes `this.$at`. V8's mid-tier compiler makes a
 * call of each store to a private field, and most of an agent's code never gets past that tier.
 *
 * The fields become enumerable, so instances of these classes must not be logged or serialized. Only the directories
 * on the path of every write are rewritten.
 */
import { parseAst } from 'rolldown/parseAst'
import { Visitor } from 'rolldown/utils'

const rewritten = /^(protocol|node\/(agent|base|cluster))\/.*\.ts$/
const leftAlone = /^node\/cluster\/(identity|network\/join)\//

/** `path` is relative to the checkout. Returns null if the file stays as it is. */
export function withPlainNames(code, path) {
  if (!rewritten.test(path) || leftAlone.test(path) || !code.includes('#')) return null
  const starts = []
  let needsPrivacy = false
  const onClass = ({ superClass, body }) => {
    // An ordinary name could override a member of the parent.
    if (superClass && body.body.some(({ key }) => isPrivate(key))) needsPrivacy = true
  }
  new Visitor({
    ClassDeclaration: onClass,
    ClassExpression: onClass,
    BinaryExpression({ left }) {
      if (isPrivate(left)) needsPrivacy = true
    },
    Identifier({ name }) {
      if (name.startsWith('$')) needsPrivacy = true
    },
    PrivateIdentifier: ({ start }) => starts.push(start),
  }).visit(parseAst(code, { lang: 'ts' }))
  if (needsPrivacy || starts.length === 0) return null
  const units = code.split('')
  for (const start of starts) units[start] = '$'
  return units.join('')
}

function isPrivate(node) {
  return node?.type === 'PrivateIdentifier'
}
