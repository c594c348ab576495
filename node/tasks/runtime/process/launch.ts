/**
 * Starts a command in such a way that it goes on without the agent, and that its exit code is not lost. A wrapper,
 * a few lines of `/bin/sh`, leads a session and process group of its own, runs the command, and writes the exit
 * code to a file.
 *
 * Signals: with `stopSignalTo: all` the wrapper gets the stop signal too, and it must go on until the command
 * has ended. It must not ignore the signal, because the command would inherit that. So it has handlers that do
 * nothing: exec resets them, and the command gets the default. The command runs in the foreground, because a shell
 * starts background commands with SIGINT ignored. A machine that shuts down sends SIGTERM to every process. The wrapper
 * notes that beside the exit code, because a program that then ends with 0 has not done its work.
 *
 * The gate: before it becomes the command, the process sends its pid through a socket (fd 3) and waits there for an
 * answer. Meanwhile the agent writes the state file and puts the process into its control groups. So no command
 * runs without its limits or unknown to a later agent. If the agent dies before it answers, the socket closes, and
 * nothing runs. The exit code goes to fd 4, which the agent has opened, so that a task of another user needs no
 * access to the directory. The command itself gets neither of the two.
 *
 * If a signal ends the command, some shells write "Terminated" or "Killed". So the wrapper has another standard error
 * than the command, or its words would be in the log of the task.
 *
 * The variables of the script have a prefix, because a shell exports a variable that the task's environment has
 * too.
 *
 * Where a spare shell is ready, that becomes the wrapper (spare-shell.ts).
 *
 * Rejected: the agent as parent, with which the exit code is lost; a supervisor in Node.js, which takes 40 MB a
 * task.
 */
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import { spawnDetached } from '../clean-start.ts'
import { RuntimeFailure } from '../runtime.ts'
import { invocationOf, type Surroundings } from './invocation.ts'
import type { ReadyShell } from './spare-shell.ts'

const wrapperScript = `trap : HUP INT QUIT PIPE ALRM USR1 USR2
trap 'starling_note=" interrupted"' TERM
exec 5>&2 2>/dev/null
(
  read -r starling_pid starling_rest </proc/self/stat
  echo "$starling_pid" >&3
  read -r starling_rest <&3 || exit 125
  exec 2>&5 3>&- 4>&- 5>&-
  exec "$@"
)
code=$?
echo $code$starling_note >&4
exit $code`

/** A shell starts within milliseconds, but not on a machine that swaps. */
const gateTimeoutMs = 20_000

export interface Launch extends Surroundings {
  readonly command: readonly string[]
  /** The caller opens them, and closes them afterwards. */
  readonly files: { readonly [of in 'stdout' | 'stderr' | 'exit']: OpenFile }
  /** It becomes the wrapper. Without one, a new process does. */
  readonly shell: ReadyShell | undefined
}

interface OpenFile {
  readonly path: string
  readonly fd: number
}

export interface Launched {
  readonly wrapper: ChildProcess & { readonly pid: number }
  /** The process that becomes the command, once it waits for `open`. */
  readonly commandPid: Promise<number>
  /** Lets the command begin. From then on it runs even if the agent dies. */
  open(): void
  /** Ends the start. The command never runs. */
  abandon(): void
}

export async function launch(options: Launch): Promise<Launched> {
  const wrapper = startWrapper(options)
  const gate = wrapper.stdio[3] as Socket
  gate.on('error', () => {})
  const commandPid = firstLine(wrapper, gate).catch((error: Error) => {
    gate.destroy()
    if (wrapper.pid !== undefined) wrapper.kill('SIGKILL')
    throw new RuntimeFailure('start-failed', `could not be started: ${error.message}`, true, error)
  })
  // Without a pid the wrapper could not be started, and this throws the reason.
  if (wrapper.pid === undefined) await commandPid
  // The caller may not wait for it yet when it fails.
  commandPid.catch(() => undefined)
  return {
    wrapper: wrapper as Launched['wrapper'],
    commandPid,
    open: () => {
      gate.end('go\n')
      gate.unref()
    },
    abandon: () => gate.destroy(),
  }
}

function startWrapper(options: Launch): ChildProcess {
  const { files, shell } = options
  const { stdout, stderr, exit } = files
  const wrapped = ['/bin/sh', '-c', wrapperScript, 'starling', ...options.command]
  const { command, env, directory, user } = invocationOf(wrapped, options)
  if (shell !== undefined) {
    const paths = { stdout: stdout.path, stderr: stderr.path, exit: exit.path }
    shell.become({ command, env, directory, ...paths })
    return shell.process
  }
  return spawnDetached(command, {
    cwd: directory,
    env: { ...env },
    stdio: ['ignore', stdout.fd, stderr.fd, 'pipe', exit.fd],
    ...(user && { uid: user.uid, gid: user.gid }),
  })
}

function firstLine(wrapper: ChildProcess, gate: Socket): Promise<number> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('the shell did not start')), gateTimeoutMs)
    wrapper.once('error', reject)
    wrapper.once('exit', () => reject(new Error('the shell exited immediately')))
    gate.once('data', (line: Buffer) => resolve(Number.parseInt(line.toString('latin1'), 10)))
    wrapper.once('error', () => clearTimeout(timer))
    wrapper.once('exit', () => clearTimeout(timer))
    gate.once('data', () => clearTimeout(timer))
  })
}
