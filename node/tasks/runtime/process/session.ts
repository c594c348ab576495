/**
 * Runs a command for somebody who talks with it, beside a task and with its environment, directory, user and limits.
 *
 * The command begins when it is in the control groups of the task, which the agent says through a socket (fd 3). The
 * socket closes if the agent dies. Then a guard, which waits for that, kills the command. The guard is no child of
 * the command, because a program may wait for all of its children.
 *
 * The terminal is that of `script` (util-linux). Rejected: a native module, with which all tasks that start meanwhile
 * inherit the terminal, and which blocks the whole agent when a program does not read what is typed.
 */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { constants } from 'node:os'
import type { Readable } from 'node:stream'
import { spawn } from '../../../base/spawn.ts'
import type { TerminalSize } from '../../../base/terminal-size.ts'
import type { Cgroup } from '../cgroup.ts'
import { spawnDetached } from '../clean-start.ts'
import { defaultPath, requireProgram, type User } from '../command.ts'
import { readProcess } from '../process-identity.ts'
import { RuntimeFailure } from '../runtime.ts'
import { endSession, type Session, sessionMarker } from '../session.ts'
import { invocationOf, type Surroundings } from './invocation.ts'

interface Beside extends Surroundings {
  readonly user: User | null
  readonly cgroup: Cgroup
}

const guard = `read -r starling_go <&3 || exit 125
( { read -r starling_go <&3; kill -s KILL -- "-$$"; } </dev/null >/dev/null 2>&1 & )
`
const plainScript = `${guard}exec 3>&-
exec "$@"`
/** What runs inside of the terminal first says through the socket which one that is. */
const terminalScript = `${guard}SHELL=/bin/sh exec script -qefc "$1" /dev/null`

/** Resolves with the exit code once nothing of the command runs any more, and all of its output is written. */
export async function converse(session: Session, beside: Beside): Promise<number> {
  const { env, directory, cgroup } = beside
  const path = env.PATH ?? defaultPath
  await requireProgram(session.command[0]!, path, directory)
  if (session.terminal) await requireTerminal(path, directory)
  const marker = sessionMarker()
  const { command, user, ...place } = invocationOf(['/bin/sh', '-c', ...scriptOf(session, env)], {
    ...beside,
    env: { ...(session.terminal && { TERM: 'xterm' }), ...env, ...marker },
  })
  const child = spawnDetached(command, {
    cwd: place.directory,
    env: { ...place.env },
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
    ...(user && { uid: user.uid, gid: user.gid }),
  })
  await once(child, 'spawn').catch(({ message }: Error) => {
    throw new RuntimeFailure('exec-failed', `could not be run: ${message}`, true)
  })
  const pid = child.pid!
  const first = readProcess(pid)
  const gate = child.stdio[3] as Socket
  gate.on('error', () => undefined)
  const end = () => {
    gate.destroy()
    return endSession(marker, first)
  }
  session.signal.addEventListener('abort', end, { once: true })
  const hasEnded = exitOf(child)
  const isWritten = passOn(child, session)
  followSize(session, gate, beside.user)
  // This fails only if the task has just ended, and the command is killed with it.
  await cgroup.join(pid).catch(() => undefined)
  if (session.signal.aborted) await end()
  else gate.write('go\n')
  const code = await hasEnded
  session.signal.removeEventListener('abort', end)
  await end()
  await isWritten
  return code
}

async function requireTerminal(path: string, directory: string): Promise<void> {
  await requireProgram('script', path, directory).catch(() => {
    const message =
      'this node has no terminals, as `script` of util-linux is missing; run the command without a terminal'
    throw new RuntimeFailure('terminal-missing', message, true)
  })
}

function scriptOf({ command, terminal }: Session, env: Surroundings['env']): string[] {
  if (terminal === undefined) return [plainScript, 'starling', ...command]
  const { columns, rows } = terminal.size
  const shell = env.SHELL === undefined ? '' : `SHELL=${quote(env.SHELL)}; `
  const begin = `${shell}stty columns ${columns} rows ${rows}; tty >&3; exec 3>&-; exec`
  return [terminalScript, 'starling', [begin, ...command.map(quote)].join(' ')]
}

/** `script` takes the command as a text for a shell. Between single quotes, a shell changes nothing. */
function quote(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`
}

/** If a signal has ended the command, the exit code is 128 plus its number, as in a shell. */
function exitOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    child.once('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal!]))
  })
}

async function passOn(child: ChildProcess, session: Session): Promise<void> {
  const stdin = child.stdin!
  stdin.on('error', () => undefined)
  // What the command does not want to read must not hold up the client.
  stdin.once('close', () => session.stdin.resume())
  session.stdin.pipe(stdin)
  await Promise.all([
    copy(child.stdout!, (bytes) => session.write('stdout', bytes)),
    copy(child.stderr!, (bytes) => session.write('stderr', bytes)),
  ])
}

/** Ends without an error when the client has gone, as there is nobody left to tell. */
async function copy(from: Readable, write: (bytes: Uint8Array) => Promise<void>): Promise<void> {
  try {
    for await (const bytes of from) await write(bytes as Uint8Array)
  } catch {
    from.destroy()
  }
}

function followSize({ terminal }: Session, gate: Socket, user: User | null): void {
  if (terminal === undefined) return
  gate.once('data', (line: Buffer) => {
    const device = line.toString().trim()
    if (!/^\/dev\/pts\/[0-9]+$/.test(device)) return
    const apply = (size: TerminalSize) => setSize(device, size, user)
    terminal.on('resize', apply)
    apply(terminal.size)
  })
}

/** The kernel tells the program in the foreground. */
function setSize(device: string, { columns, rows }: TerminalSize, user: User | null): void {
  const size = ['columns', String(columns), 'rows', String(rows)]
  const options = { stdio: 'ignore', ...(user && { uid: user.uid, gid: user.gid }) } as const
  spawn('stty', ['-F', device, ...size], options).on('error', () => undefined)
}
