/** A shell beside a task of one instance. It stays with that instance, whichever is chosen on the page meanwhile. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { Button, Select } from '../parts/controls.tsx'
import { shellWanted } from '../terminal/shell-wanted.ts'
import { type Instance, successorOf } from './instances.ts'

interface TerminalPanelProps {
  readonly instances: readonly Instance[]
  readonly chosen: Instance | undefined
}

export function TerminalPanel({ instances, chosen }: TerminalPanelProps) {
  const [opened, setOpened] = useState(chosen)
  const [task, setTask] = useState('')
  const [isRead, setRead] = useState(false)
  const allocation = opened?.allocation
  const isWaiting = allocation?.state !== 'running'
  useEffect(() => {
    if (isWaiting) setOpened(chosen)
  }, [isWaiting, chosen?.id, chosen?.allocation?.state])
  if (allocation?.state !== 'running')
    return <p class="lines quiet">A terminal needs a running instance.</p>
  const { id, tasks, node } = allocation
  const frame = useRef<HTMLIFrameElement>(null)
  const next = successorOf(opened, instances)
  // The terminal asks with this event before it opens another shell beside the same instance.
  useEffect(() => {
    const element = frame.current
    const goOn = (event: Event) => {
      if (next === undefined) return
      event.preventDefault()
      setOpened(next)
    }
    element?.addEventListener(shellWanted, goOn)
    return () => element?.removeEventListener(shellWanted, goOn)
  }, [next?.id, opened?.id, task, isRead])
  const isOther = chosen?.allocation?.state === 'running' && chosen.id !== opened?.id
  const place = new URLSearchParams({ allocation: id, ...(task !== '' && { task }) })
  if (isRead) place.set('reader', '')
  return (
    <>
      <div class="log-tools">
        <span>
          Instance {opened!.name} on {node}
        </span>
        {tasks.length > 1 && (
          <Select
            label="Task"
            value={task}
            options={tasks.map(({ name }, i) => [i === 0 ? '' : name, name])}
            onChange={setTask}
          />
        )}
        {isOther && (
          <Button onClick={() => setOpened(chosen)}>Switch to instance {chosen.name}</Button>
        )}
        <label class="small">
          <input
            type="checkbox"
            checked={isRead}
            onChange={({ currentTarget }) => setRead(currentTarget.checked)}
          />{' '}
          Screen reader mode
        </label>
        <span class="quiet small">Shift+Esc leaves the terminal.</span>
      </div>
      <iframe ref={frame} key={String(place)} title="Terminal" src={`./terminal.html#${place}`} />
    </>
  )
}
