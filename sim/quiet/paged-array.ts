/** An array in pages, so that gaps take little memory and growth copies nothing. */

export type PagedArray<V> = ((V | undefined)[] | undefined)[]

const pageBits = 7
const pageLength = 1 << pageBits

export function itemAt<V>(pages: PagedArray<V>, index: number): V | undefined {
  const page = index >>> pageBits
  return page < pages.length ? pages[page]?.[index & (pageLength - 1)] : undefined
}

export function setItem<V>(pages: PagedArray<V>, index: number, value: V): void {
  const page = index >>> pageBits
  while (pages.length <= page) pages.push(undefined)
  pages[page] ??= new Array<V | undefined>(pageLength).fill(undefined)
  pages[page][index & (pageLength - 1)] = value
}
