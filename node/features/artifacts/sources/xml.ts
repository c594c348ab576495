/** Reads the plain XML of Maven's files: elements and text. Attributes mean nothing there, and are left out. */

export interface Element {
  readonly name: string
  text: string
  readonly children: Element[]
}

const entities: { readonly [name: string]: string } = {
  ...{ amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" },
}

/**
 * These are comments and declarations, CDATA, closing and opening tags, and the text between them. What is not closed
 * ends with the text. Otherwise its end would be looked for again from each later sign.
 */
const tokens = new RegExp(
  [
    /<!--[\s\S]*?(?:-->|$)|<[?!](?!\[CDATA\[)[^>]*>?/,
    /<!\[CDATA\[([\s\S]*?)(?:\]\]>|$)/,
    /<\/([^\s>]+)[^>]*>?/,
    /<([^\s/>]+)([^>]*)>?/,
    /([^<]+)/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
)

/** The root element. What is not closed in order is read as far as it goes. */
export function parseXml(source: string): Element {
  const root: Element = { name: '', text: '', children: [] }
  const open = [root]
  for (const [, cdata, closed, opened, attributes, text] of source.matchAll(tokens)) {
    const current = open.at(-1)!
    if (cdata !== undefined) current.text += cdata
    else if (text !== undefined) current.text += decode(text)
    else if (closed !== undefined && open.length > 1) open.pop()
    else if (opened !== undefined) {
      const element: Element = { name: opened, text: '', children: [] }
      current.children.push(element)
      if (!attributes!.endsWith('/')) open.push(element)
    }
  }
  return root.children[0] ?? root
}

function decode(text: string): string {
  return text.replace(/&(amp|lt|gt|quot|apos);/g, (_, name: string) => entities[name]!)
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
