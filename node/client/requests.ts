/** Builds the paths of API requests, and reads lists page by page. */
import type { Page } from '../http/page.ts'

export type Query = { readonly [name: string]: string | number | boolean | undefined }

/** The `/` in an id becomes `%2F`: `pathOf('jobs', 'shop/cart', 'why')` is `/v1/jobs/shop%2Fcart/why`. */
export function pathOf(resource: string, id: string, ...more: readonly string[]): string {
  return ['/v1', resource, encodeURIComponent(id), ...more].join('/')
}

/** Adds the parameters that are defined. They replace those of the same name in the path. */
export function withQuery(path: string, query: Query): string {
  const [bare = '', ...given] = path.split('?')
  const parameters = new URLSearchParams(given.join('?'))
  for (const [name, value] of Object.entries(query))
    if (value !== undefined) parameters.set(name, String(value))
  return parameters.size === 0 ? bare : `${bare}?${parameters}`
}

export async function listAll<T>(
  path: string,
  getPage: (path: string) => Promise<Page<T>>,
): Promise<T[]> {
  const items: T[] = []
  let cursor: string | undefined
  do {
    const page = await getPage(withQuery(path, { cursor }))
    items.push(...page.items)
    cursor = page.cursor
  } while (cursor !== undefined)
  return items
}
