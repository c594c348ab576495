/** The tools of operators read a cluster in which the three frameworks have their tasks. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type StackBed, step } from '../compose/bed.ts'
import type { Clients } from './clients.ts'

/** The web interface of DC/OS reads the stream with this library. */
const subscriber = `const { read } = require('@dcos/recordio')
const [url, token] = process.argv.slice(1)
const headers = { 'content-type': 'application/json', authorization: 'Bearer ' + token }
fetch(url, { method: 'POST', headers, body: '{"type":"SUBSCRIBE"}' }).then(async ({ body }) => {
  let text = ''
  for await (const more of body.pipeThrough(new TextDecoderStream())) {
    const [[record]] = read((text += more))
    if (record) return process.stdout.write(record, () => process.exit())
  }
})`

export async function tryOperators(bed: StackBed, clients: Clients, token: string): Promise<void> {
  const { api } = bed.cluster.agents[2]!
  bed.write({
    'cli.toml': `[master]\naddress = "${api}"\nprincipal = "trial"\nsecret = "${token}"\n`,
  })
  const env = {
    MESOS_CLI_CONFIG: join(bed.directory, 'cli.toml'),
    HOME: bed.directory,
    PATH: `${clients.operators}:${process.env.PATH}`,
    NODE_PATH: clients.modules,
  }
  const cli = (words: string) =>
    bed.output([join(clients.operators, 'mesos-cli'), ...words.split(' ')], { on: 2, env })
  await step('the command line of Mesos lists agents, frameworks and tasks', async () => {
    assert.equal((await cli('agent list')).match(/10\.66\.0\.\d +True/g)?.length, 3)
    const frameworks = await cli('framework list')
    for (const name of ['python', 'javascript', 'java'])
      assert.match(frameworks, new RegExp(`True .* ${name} *$`, 'm'))
    assert.match(await cli('framework inspect java-id'), /"failover_timeout": 600/)
    assert.match(await cli('task list'), /^after3 +TASK_RUNNING +java-id/m)
    assert.match(await cli('task list --all'), /^bad +TASK_FAILED +java-id/m)
  })
  await step('the reader of DC/OS gets the state from the stream', async () => {
    const said = await bed.output(
      [process.execPath, '-e', subscriber, `${api}/mesos/api/v1`, token],
      { on: 2, env },
    )
    const { get_tasks, get_executors } = JSON.parse(said).subscribed.get_state
    assert.equal(
      get_tasks.tasks.filter(({ name }: { name: string }) => /^after/.test(name)).length,
      8,
    )
    assert.equal(get_executors.executors.length, 2)
  })
}
