/** Tables. */
import type { ComponentChildren } from 'preact'

/** The row of column heads. */
export function Heads({ children }: { children: ComponentChildren }) {
  return (
    <thead>
      <tr>{children}</tr>
    </thead>
  )
}

/** A table without column heads. */
export function Rows({ children, ...table }: { children: ComponentChildren; class?: string }) {
  return (
    <table {...table}>
      <tbody>{children}</tbody>
    </table>
  )
}
