/** Buttons, drop-down lists and error messages. */
import type { ComponentChildren, ComponentProps } from 'preact'

/** It does not submit its form. */
export function Button(props: ComponentProps<'button'>) {
  return <button type="button" class="btn" {...props} />
}

interface SelectProps {
  readonly id?: string
  readonly label?: string
  readonly class?: string
  readonly value: string | undefined
  readonly options: readonly (readonly [value: string, text: string])[]
  onChange(value: string): void
}

export function Select({ label, options, onChange, ...select }: SelectProps) {
  return (
    <select
      aria-label={label}
      onChange={({ currentTarget }) => onChange(currentTarget.value)}
      {...select}
    >
      {options.map(([value, text]) => (
        <option key={value} value={value}>
          {text}
        </option>
      ))}
    </select>
  )
}

/** Shows nothing without a message. */
export function Alert({ children }: { children: ComponentChildren }) {
  if (!children) return null
  return (
    <small class="failing" role="alert">
      {children}
    </small>
  )
}
