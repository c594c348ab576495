/**
 * Reads the elements and the text of Maven's files and EC2's answers. Attributes are left out. The parser never loads
 * a DTD or expands the entities that one declares. Load this file with `import()`, so that an idle agent goes without.
 */
import { parseXml as parseDocument, XmlElement, XmlError, XmlText } from '@rgrove/parse-xml'

export interface Element {
  readonly name: string
  readonly text: string
  readonly children: readonly Element[]
}

/** The message gives a position and quotes no text, because `settings.xml` has passwords. */
export class InvalidXml extends Error {
  override name = 'InvalidXml'
}

/** The configuration of a Maven plugin reaches about 15 levels. */
const depthMax = 100

/** Returns the root element. Throws `InvalidXml`. */
export function parseXml(source: string): Element {
  // Templates often leave a blank line before the declaration. The parser takes quadratic time for carriage returns.
  const text = source.replace(/^\s+(?=<\?xml)/, '').replace(/\r\n?/g, '\n')
  try {
    // Maven accepts the entities of HTML, which occur in the names of developers. They stay as they are written.
    return elementOf(parseDocument(text, { ignoreUndefinedEntities: true }).root!, 1)
  } catch (error) {
    if (error instanceof XmlError)
      throw new InvalidXml(`syntax error at line ${error.line}, column ${error.column}`)
    // The parser is recursive, and has no limit but the stack.
    throw error instanceof RangeError ? tooDeep() : error
  }
}

function elementOf({ name, children: nodes }: XmlElement, depth: number): Element {
  if (depth > depthMax) throw tooDeep()
  let text = ''
  const children: Element[] = []
  for (const node of nodes) {
    if (node instanceof XmlText) text += node.text
    else if (node instanceof XmlElement) children.push(elementOf(node, depth + 1))
  }
  return { name, text, children }
}

function tooDeep(): InvalidXml {
  return new InvalidXml(`elements are nested more than ${depthMax} levels deep`)
}

export function childOf(element: Element | undefined, ...path: string[]): Element | undefined {
  const [name, ...rest] = path
  const found = element?.children.find((each) => each.name === name)
  return rest.length === 0 ? found : childOf(found, ...rest)
}

/** The text of a child. Undefined if it is empty or not there. */
export function textOf(element: Element | undefined, ...path: string[]): string | undefined {
  return childOf(element, ...path)?.text.trim() || undefined
}
