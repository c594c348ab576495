/** `join-command` prints the line that adds a machine, and `join-tokens` lists and revokes the tokens of such lines. */
import { Argument, type Command, InvalidArgumentError } from 'commander'
import type { Written } from '../../api/shapes.ts'
import type { Client } from '../../client/client.ts'
import { nodeCount } from '../../client/units.ts'
import { isOnlyLocal, joinLine } from '../../features/join/line.ts'
import type { ListedJoinToken, NewJoinToken } from '../../features/join/routes.ts'
import { type CommonOptions, print, printJson, reading, readNumber } from '../command.ts'
import { clockTime, table, zonedTime } from '../text/table.ts'

const path = '/v1/join-tokens'

interface JoinOptions extends CommonOptions {
  ttl: string
  uses: number
}

export function addJoin(program: Command): void {
  reading(program, 'join-command', 'Print the command that adds a node to the cluster')
    .option('--ttl <time>', 'how long the join token is valid', '1h')
    .option('--uses <count>', 'how many nodes can join with it', readNumber, 1)
    .act(create)
  reading(program, 'join-tokens', 'List or revoke join tokens')
    .addArgument(new Argument('[action]').choices(['ls', 'revoke']).default('ls'))
    .argument('[id]', 'the token to revoke: its id, or the whole token')
    .act((client, action: string, id: string | undefined, options: CommonOptions) => {
      return action === 'ls' ? show(client, options) : revoke(client, id, options)
    })
}

/** Only the line goes to standard output, so that a script can pass it on. */
async function create(client: Client, { ttl, uses, json }: JoinOptions): Promise<void> {
  const made = await client.post<NewJoinToken>(path, { ttl, uses })
  const command = joinLine(made)
  if (json) return printJson({ ...made, command })
  print(`${command}\n`)
  const machines = uses === 1 ? 'one machine' : `${uses} machines`
  process.stderr.write(
    `The command admits ${machines} until ${zonedTime(made.expiresAt)}, so keep it secret. ` +
      `\`starling join-tokens revoke ${made.id}\` revokes it.\n${hintFor(made)}`,
  )
}

function hintFor(made: NewJoinToken): string {
  if (isOnlyLocal(made)) return onlyHere
  return made.isInstalled
    ? 'Run it as root in the directory of a release, or add --from DIR or --from URL.\n'
    : 'To install the agent as a service, write `sh install.sh` in place of `starling agent`.\n'
}

const onlyHere =
  'This agent listens on loopback, so the command works only on this machine, with a --name, --data, --api and ' +
  '--listen of its own. For other machines, start this agent with --listen 0.0.0.0:4601.\n'

/** The table names so many machines of a token, and `--json` names all. */
const namesShown = 5

async function show(client: Client, { json }: CommonOptions): Promise<void> {
  const items = await client.list<ListedJoinToken>(path, {})
  if (json) return printJson({ items })
  if (items.length === 0) return print('no join tokens; `starling join-command` creates one\n')
  const rows = items.map(({ id, state, uses, expiresAt, admitted }) => [
    ...[id, state, `${admitted.length}/${uses}`, clockTime(expiresAt)],
    admitted.slice(0, namesShown).join(', ') + (admitted.length > namesShown ? ', …' : ''),
  ])
  print(table(['TOKEN', 'STATE', 'USED', 'EXPIRES', 'ADMITTED'], rows))
}

async function revoke(client: Client, given: string | undefined, { json }: CommonOptions) {
  if (given === undefined) throw new InvalidArgumentError('usage: `starling join-tokens revoke ID`')
  // The id is the third part of a whole token.
  const id = given.split('.')[2] ?? given
  const answer = await client.delete<Written>(`${path}/${encodeURIComponent(id)}`)
  if (json) return printJson(answer)
  print(`join token ${id} revoked, stored on ${nodeCount(answer.copies)}\n`)
}
