/** The fields of a form that is made from the options of a package. */

import type { PackageOption } from '../../features/packages/package.ts'
import type { ListedPackage } from '../../features/packages/routes.ts'
import type { Options } from './order.ts'

interface OptionFieldsProps {
  readonly found: ListedPackage
  readonly values: Options
  readonly onChange: (values: Options) => void
}

export function OptionFields({ found, values, onChange }: OptionFieldsProps) {
  return Object.entries(found.options).map(([name, option]) => (
    <label key={name} for={`option-${name}`}>
      <span>
        {name}{' '}
        <small class="quiet">
          {(name === 'version' && found.versions?.join(', ')) || noteOn(option)}
        </small>
      </span>
      <Field
        id={`option-${name}`}
        option={option}
        value={values[name]!}
        onChange={(value) => onChange({ ...values, [name]: value })}
      />
    </label>
  ))
}

function noteOn({ description, type, max }: PackageOption): string {
  return type === 'integer' && max !== undefined ? `${description}; ${max} at most` : description
}

interface FieldProps {
  readonly id: string
  readonly option: PackageOption
  readonly value: Options[string]
  readonly onChange: (value: Options[string]) => void
}

function Field({ id, option: { type, min, max }, value, onChange }: FieldProps) {
  if (type === 'boolean')
    return (
      <input
        id={id}
        type="checkbox"
        checked={value === true}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
    )
  if (type === 'text')
    return (
      <input
        id={id}
        autocomplete="off"
        value={String(value)}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    )
  // What is no number is sent as it is, and the agent says what it has to be.
  return (
    <input
      id={id}
      type="number"
      {...{ min, max }}
      value={String(value)}
      onInput={({ currentTarget: { value, valueAsNumber } }) =>
        onChange(Number.isNaN(valueAsNumber) ? value : valueAsNumber)
      }
    />
  )
}
