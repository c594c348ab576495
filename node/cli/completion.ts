/** `completion`: a script for the shell, made from the verbs and options that the program has. */
import { setTimeout as delay } from 'node:timers/promises'
import { Argument, type Command } from 'commander'
import { type CommonOptions, clientOf, print } from './command.ts'
import { simulatorCommands } from './help/help.ts'

interface Verb {
  readonly name: string
  readonly description: string
  readonly flags: readonly { readonly flag: string; readonly description: string }[]
  /** The values that its arguments can have, where there is a fixed choice. */
  readonly choices: readonly string[]
  /** Whether its arguments name something that an agent knows. */
  readonly takesNames?: boolean
}

const shells = { bash, zsh, fish }

/** `starling sim` and `starling replay` are another program. A test compares this list with its usage. */
const simulatorVerbs: readonly Verb[] = [
  {
    name: 'sim',
    description: simulatorCommands.sim,
    flags: [
      { flag: '--scenario', description: 'of the library, or a YAML file' },
      { flag: '--members', description: 'the number of machines' },
      { flag: '--seconds', description: 'simulated seconds' },
      { flag: '--seed', description: 'the random seed' },
      { flag: '--seeds', description: 'the number of seeds' },
      { flag: '--workers', description: 'seeds to run in parallel' },
      { flag: '--shard-holders', description: 'nodes that hold the allocations of a job' },
      { flag: '--trace', description: 'machines and tasks of a recorded cluster' },
      { flag: '--speed', description: 'the speed-up of the trace' },
      { flag: '--from', description: 'a snapshot' },
      { flag: '--why', description: 'a job of the snapshot' },
      { flag: '--kill', description: 'these nodes fail' },
      { flag: '--power-off', description: 'these nodes stop responding' },
      { flag: '--drain', description: 'these nodes are drained' },
      { flag: '--rebalance', description: 'instances move until the nodes are even' },
      { flag: '--add', description: 'add nodes' },
      { flag: '--scale', description: 'scale a job' },
      { flag: '--deploy', description: 'the job of a file' },
      { flag: '--stop', description: 'the job is deleted' },
      { flag: '--changes', description: 'all changes of a file' },
      { flag: '--progress', description: 'print progress as JSON lines' },
      { flag: '--report', description: 'a directory for the report' },
      { flag: '--record', description: 'writes the flight record of a node' },
      { flag: '--json', description: 'print JSON' },
      { flag: '--events', description: 'print every event' },
    ],
    choices: ['list', 'show', 'compare'],
  },
  {
    name: 'replay',
    description: simulatorCommands.replay,
    flags: [{ flag: '--json', description: 'print JSON' }],
    choices: [],
  },
]

const ofJobs = [
  ...[
    'jobs',
    'status',
    'scale',
    'history',
    'export',
    'ps',
    'top',
    'stop',
    'cancel',
    'why',
    'logs',
    'exec',
  ],
  ...['deployments', 'promote', 'pause', 'resume', 'restart', 'rollback', 'dispatch', 'runs', 'cp'],
  'rebalance',
]

/** What the arguments of the verbs name. */
const named = {
  jobs: { verbs: ofJobs, nameOf: ({ id }: Named) => id },
  allocations: { verbs: ['logs', 'exec', 'cp', 'stop'], nameOf: ({ id }: Named) => id },
  nodes: {
    verbs: ['watchers', 'drain', 'cordon', 'uncordon', 'label'],
    nameOf: ({ name }: Named) => name,
  },
  services: { verbs: ['services'], nameOf: ({ name }: Named) => name },
}

/** Nobody wants to wait for a completion from an agent that is busy or gone. */
const patienceMs = 1000

/** `complete VERB` prints the names that may follow the verb. The scripts of `completion` run it. */
function addNames(program: Command): void {
  program
    .command('complete <verb>', { hidden: true })
    .action(async (verb: string, options: CommonOptions, command: Command) => {
      const client = clientOf(options, command)
      const isOver = delay(patienceMs, [], { ref: false })
      for (const [kind, { verbs, nameOf }] of Object.entries(named)) {
        if (!verbs.includes(verb)) continue
        const asked = client.list<Named>(`/v1/${kind}`).catch(() => [])
        for (const each of await Promise.race([isOver, asked])) print(`${nameOf(each)}\n`)
      }
    })
}

interface Named {
  readonly id: string
  readonly name: string
}

export function addCompletion(program: Command): void {
  addNames(program)
  program
    .command('completion')
    .description('Print a shell completion script')
    .addArgument(new Argument('<shell>').choices(Object.keys(shells)))
    .action((shell: keyof typeof shells) => print(shells[shell](verbsOf(program))))
}

function verbsOf(program: Command): Verb[] {
  const verbs = program.commands
    .filter((command) => command.name() !== 'complete')
    .flatMap((command) => [command.name(), ...command.aliases()].map((name) => ({ name, command })))
    .map(({ name, command }) => ({
      name,
      description: command.description(),
      flags: command.options.flatMap(({ long, description }) =>
        long ? [{ flag: long, description }] : [],
      ),
      choices: command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []),
      takesNames: Object.values(named).some(({ verbs }) => verbs.includes(command.name())),
    }))
  return [...verbs, ...simulatorVerbs]
}

function wordsOf({ flags, choices }: Verb): string {
  return [...choices, ...flags.map(({ flag }) => flag), '--help'].join(' ')
}

function bash(verbs: readonly Verb[]): string {
  const cases = verbs.map(
    (verb) =>
      `      ${verb.name}) words="${wordsOf(verb)}"; ${verb.takesNames ? `verb=${verb.name}; ` : ''}break ;;\n`,
  )
  return `_starling() {
  local current="\${COMP_WORDS[COMP_CWORD]}" word verb=
  local words="${verbs.map(({ name }) => name).join(' ')} --api --token --context --version --help"
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$word" in
${cases.join('')}    esac
  done
  [[ -z "$verb" || "$current" == -* ]] || words+=" $(starling complete "$verb" 2>/dev/null)"
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _starling starling
`
}

function zsh(verbs: readonly Verb[]): string {
  const names = verbs.map(({ name, description }) => `    ${quote(`${name}:${description}`)}\n`)
  const cases = verbs.map((verb) => `    ${verb.name}) compadd -- ${wordsOf(verb)} ;;\n`)
  const taking = verbs.filter(({ takesNames }) => takesNames).map(({ name }) => name)
  return `#compdef starling
_starling() {
  local -a verbs
  verbs=(
${names.join('')}  )
  if (( CURRENT == 2 )); then
    _describe verb verbs
    return
  fi
  if [[ "$PREFIX" != -* ]]; then
    case "$words[2]" in
    ${taking.join('|')}) compadd -- \${(f)"$(starling complete $words[2] 2>/dev/null)"} ;;
    esac
    _files
    return
  fi
  case "$words[2]" in
${cases.join('')}  esac
}
compdef _starling starling
`
}

function fish(verbs: readonly Verb[]): string {
  const lines = verbs.flatMap(({ name, description, flags, takesNames }) => {
    const seen = `complete -c starling -n '__fish_seen_subcommand_from ${name}'`
    return [
      `complete -c starling -n __fish_use_subcommand -a ${name} -d ${quote(description)}`,
      ...(takesNames ? [`${seen} -a '(starling complete ${name} 2>/dev/null)'`] : []),
      ...flags.map((each) => `${seen} -l ${each.flag.slice(2)} -d ${quote(each.description)}`),
    ]
  })
  return `${lines.join('\n')}\n`
}

function quote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`
}
