/** Sets a secret. The value goes to the agent, which seals it, and is nowhere else. */

import { useState } from 'preact/hooks'
import { pathOf } from '../../client/requests.ts'
import { ask } from '../data/client.ts'
import { Action } from '../parts/action.tsx'
import { TextField } from '../parts/text-field.tsx'

export function SecretForm({ onSet }: { onSet: () => void }) {
  const [name, setName] = useState('')
  const [value, setValue] = useState('')
  const [done, setDone] = useState('')
  const isIncomplete = name.trim() === '' || value === ''
  const set = async () => {
    await ask(pathOf('secrets', name.trim()), { method: 'PUT', body: { value } })
    setDone(name.trim())
    setName('')
    setValue('')
    onSet()
  }
  return (
    <form class="set-secret" onSubmit={(event) => event.preventDefault()}>
      <TextField label="Name" example="shop/db" value={name} onChange={setName} />
      <label>
        Value
        <input
          type="password"
          autocomplete="new-password"
          value={value}
          onInput={({ currentTarget }) => setValue(currentTarget.value)}
        />
      </label>
      <span class="buttons">
        <Action disabled={isIncomplete} run={set}>
          Set
        </Action>
        {isIncomplete && <small class="quiet">needs a name and a value</small>}
      </span>
      {done !== '' && <p role="status">{done} is set. Use it in a task:</p>}
      <pre class="cmd">
        {`env:\n  DB_PASSWORD: { secret: ${done || name.trim() || 'shop/db'} }`}
      </pre>
      <p class="quiet">
        For a multi-line value: <code>starling secret set NAME --file FILE</code>
      </p>
    </form>
  )
}
