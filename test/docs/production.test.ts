/** The commands and files of the production guide are valid. `node scripts/trial.ts production` runs them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { outletsSchema } from '../../node/features/exporters/config.ts'
import { check } from '../../protocol/base/schema.ts'
import { run } from '../../scripts/testbed/client/command-line.ts'
import { outputOf } from '../../scripts/testbed/exec.ts'
import { blocksUnder, fileNamed } from '../../scripts/trials/production/page.ts'
import { commandsIn, faultOfCommand } from './commands.ts'

const guide = suite('docs/production')

guide('the steps take at most 15 command lines on all machines together, and a restore one', () => {
  const lines = blocksUnder(/^\d\./)
    .flat()
    .map(({ line }) => line)
  assert.ok(lines.length <= 15, lines.join('\n'))
  assert.match(lines.join('\n'), /install\.sh.*install postgres.* up .*backups set.*alerts add/s)
  for (const heading of [/^Restore/, /^Recover/]) assert.is(blocksUnder(heading).flat().length, 1)
})

guide('the shell and the CLI accept each command, and the agent each setting', async () => {
  const script = [
    ...new Set(
      blocksUnder(/./)
        .flat()
        .map(({ line }) => line),
    ),
  ].join('\n')
  await outputOf(['sh', '-n'], { input: script })
  for (const words of commandsIn(script.replaceAll('sh install.sh', 'starling agent')))
    assert.is(await faultOfCommand(words), undefined, words.join(' '))
})

guide('its files are valid without warnings, and web starts first', async () => {
  // The directory of the file is the build context, from which ports are inferred.
  const directory = mkdtempSync(join(tmpdir(), 'starling-guide-'))
  const file = join(directory, 'compose.yaml')
  writeFileSync(file, fileNamed('compose.yaml'))
  const { code, out, err } = await run(`validate ${file} --json`)
  rmSync(directory, { recursive: true })
  assert.equal([code, err], [0, ''])
  const web = JSON.parse(out).items.find(({ id }) => id === 'shop/web')
  assert.equal([web.update.order, web.after.jobs], ['start-first', ['shop/migrate']])
  const exporters = check(outletsSchema, parse(fileNamed('/etc/starling/exporters.yaml')))
  assert.ok(exporters.ok, JSON.stringify(exporters))
})

guide.run()
