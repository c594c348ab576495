/** A field with a label, for a short text such as a name. */
export interface TextFieldProps {
  label: string
  example: string
  value: string
  onChange: (value: string) => void
}

export function TextField({ label, example, value, onChange }: TextFieldProps) {
  return (
    <label>
      {label}
      <input
        placeholder={example}
        autocomplete="off"
        spellcheck={false}
        value={value}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    </label>
  )
}
