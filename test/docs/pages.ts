/** Reads the Markdown pages of the checkout. */
import { globSync, readFileSync } from 'node:fs'

export const pages = globSync(['*.md', '{docs,node,protocol,sim,test,scripts}/**/*.md']).sort()

const fence = /^( *)```(\w*)\n(.*?)^\1```$/gms

/** The code blocks of a page that are in this language. */
export function blocksIn(page: string, language: string): string[] {
  return [...readFileSync(page, 'utf8').matchAll(fence)]
    .filter((match) => match[2] === language)
    .map(([, indent, , text]) => text!.replace(new RegExp(`^${indent}`, 'gm'), ''))
}

/** The text of a page without its code blocks. */
export function proseOf(page: string): string {
  return readFileSync(page, 'utf8').replace(fence, '')
}

export function linksIn(page: string): string[] {
  const text = proseOf(page).replace(/`[^`\n]*`/g, '')
  return [...text.matchAll(/\]\(([^)\s]+)\)|\ssrc="([^"]+)"/g)].map(
    (match) => match[1] ?? match[2]!,
  )
}

/** The anchors that GitHub gives to the headings. */
export function anchorsIn(page: string): Set<string> {
  const anchors = new Set<string>()
  for (const [, heading] of proseOf(page).matchAll(/^#+ (.*)$/gm)) {
    const anchor = heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-')
    let unique = anchor
    for (let i = 1; anchors.has(unique); i++) unique = `${anchor}-${i}`
    anchors.add(unique)
  }
  return anchors
}
