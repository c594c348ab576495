/**
 * The arguments of a task's commands, and `$NAME` in them. No shell runs a command, so Starling fills its own
 * variables into plain arguments: `$PORT_HTTP` and `${PORT_HTTP}` mean `{starling.port.http}`. It never fills anything
 * into a script, and never a variable of the job's own `env`, which may be secret.
 */
import { join } from '../../base/schema.ts'
import { isFillable, type OwnValues, variableOf } from '../../records/job/placeholder.ts'
import type { TaskSpec } from '../../records/job/task.ts'

export interface Text {
  readonly path: string
  readonly text: string
}

export interface VariableUse {
  /** The path of the argument in its task. */
  readonly path: string
  /** As it is written, such as `${PORT_HTTP}`. */
  readonly found: string
  readonly name: string
}

const bracketed = /(?<![{$%#])[{$%#]*\{\s*starling[.:_-][^{}\s]*\s*\}+/gi
const variable = /\$(?:(\w+)|\{(\w+)\}|\((\w+)\))/g
/** An argument is usually a word. If it contains blanks, quotes or brackets, it is written in some language. */
const signsOfProgram = /[\s"'`$;|<>(){}\\]/
const interpreter = /(^|\/)(\w*sh|su|[gmn]?awk|perl|python|ruby|node|lua)[\d.]*$/
const optionBeforeProgram = /^-(\w*[ceE]|-eval|-command)$/

/** The commands of a task. Each has the program first, and then its arguments. */
export function linesOf({ process, docker, checks }: TaskSpec): Text[][] {
  return [
    textsOf(process?.command, 'process.command'),
    [...textsOf(docker?.entrypoint, 'docker.entrypoint'), ...textsOf(docker?.args, 'docker.args')],
    ...checks.map(({ command }, i) => textsOf(command, `checks[${i}].command`)),
  ]
}

export function textsOf(value: unknown, path: string): Text[] {
  if (typeof value === 'string') return [{ path, text: value }]
  if (Array.isArray(value)) return value.flatMap((each, i) => textsOf(each, `${path}[${i}]`))
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, each]) => textsOf(each, join(path, name)))
}

/** Returns the task with each argument of its commands as `change` makes it. */
export function mapArguments(task: TaskSpec, change: (argument: Text) => string): TaskSpec {
  const map = (line: readonly string[], path: string) => textsOf(line, path).map(change)
  const { process: program, docker, checks } = task
  return {
    ...task,
    ...(program && { process: { ...program, command: map(program.command, 'process.command') } }),
    ...(docker && {
      docker: {
        ...docker,
        args: map(docker.args, 'docker.args'),
        ...(docker.entrypoint && { entrypoint: map(docker.entrypoint, 'docker.entrypoint') }),
      },
    }),
    checks: checks.map((check, i) => ({
      ...check,
      ...(check.command && { command: map(check.command, `checks[${i}].command`) }),
    })),
  }
}

/** Whether an argument is the text of a program, such as the script of `sh -c`, `perl -e` or awk. */
export function isProgram(line: readonly Text[], i: number): boolean {
  const word = line[i]!.text.replace(bracketed, '').replace(variable, '')
  if (signsOfProgram.test(word)) return true
  const option = line[i - 1]?.text === '--' ? i - 2 : i - 1
  return (
    optionBeforeProgram.test(line[option]?.text ?? '') &&
    line.slice(0, option).some(({ text }) => interpreter.test(text))
  )
}

/** Returns the variables in plain arguments. A task that follows the rules of Kubernetes or Compose has none. */
export function variablesInArguments(task: TaskSpec): VariableUse[] {
  if (hasOtherRules(task)) return []
  const plain = linesOf(task).flatMap((line) =>
    line.filter(({ text }, i) => text.includes('$') && !isProgram(line, i)),
  )
  return plain.flatMap(usesIn)
}

function hasOtherRules({ docker, withoutEnv = [] }: TaskSpec): boolean {
  return docker?.expand === true || withoutEnv.includes('own')
}

function usesIn({ path, text }: Text): VariableUse[] {
  return [...text.matchAll(variable)].map(([found]) => ({ path, found, name: nameIn(found) }))
}

function nameIn(found: string): string {
  return found.replace(/\W/g, '')
}

/** Returns the one of `names` that the variable stands for. A variable of the job's own `env` stands for none. */
export function placeholderFor(
  { name }: Pick<VariableUse, 'name'>,
  { env }: TaskSpec,
  names: readonly string[],
): string | undefined {
  return Object.hasOwn(env, name) ? undefined : names.find((each) => variableOf(each) === name)
}

/** `$(NAME)` belongs to Kubernetes. The placeholder of a service has the port, and its variable does not. */
export function canBeFilledIn({ found }: Pick<VariableUse, 'found'>, placeholder: string): boolean {
  return !found.startsWith('$(') && !placeholder.startsWith('service.')
}

/** Fills `values` into the variables in plain arguments. A variable without a harmless value stays as it is. */
export function fillInVariables(task: TaskSpec, values: OwnValues): TaskSpec {
  const paths = new Set(variablesInArguments(task).map(({ path }) => path))
  if (paths.size === 0) return task
  const names = Object.keys(values).filter((name) => isFillable(values[name]))
  const fill = (found: string): string => {
    const name = placeholderFor({ name: nameIn(found) }, task, names)
    return name !== undefined && canBeFilledIn({ found }, name) ? values[name]! : found
  }
  return mapArguments(task, ({ path, text }) =>
    paths.has(path) ? text.replace(variable, fill) : text,
  )
}

export interface UnfilledVariable extends VariableUse {
  /** `env`: the job sets it itself. `place`: it is Starling's own, but does not stand in a plain argument. */
  readonly cause: 'env' | 'place'
}

/**
 * Returns the variables that the first release filled in, and that now reach the program as they are written. Scripts
 * are left out, because an interpreter reads its environment. `names` are the placeholders that the task may have.
 */
export function unfilledVariables(task: TaskSpec, names: readonly string[]): UnfilledVariable[] {
  if (hasOtherRules(task)) return []
  const plain = new Set(variablesInArguments(task).map(({ path }) => path))
  const isInterpreter = (word: string): boolean => interpreter.test(word)
  const others = linesOf(task).flatMap((line) =>
    line.some(({ text }) => text.split(' ').some(isInterpreter))
      ? line.filter(({ path }) => plain.has(path))
      : line,
  )
  const texts = [...others, ...textsOf(task.docker?.directory, 'docker.directory')]
  return texts.flatMap(usesIn).flatMap((use): UnfilledVariable[] => {
    if (use.found.startsWith('$(')) return []
    if (Object.hasOwn(task.env, use.name)) return [{ ...use, cause: 'env' }]
    const isLeft = !plain.has(use.path) && placeholderFor(use, task, names) !== undefined
    return isLeft ? [{ ...use, cause: 'place' }] : []
  })
}
