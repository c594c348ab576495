/** Folders at work on the command line: a word that ends with `/` is a folder. */
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isConfirmed } from '../../../node/cli/confirm.ts'
import { type Running, startApi, webJob } from '../api/fixture.ts'
import { type Ended, runStarling } from './process.ts'

const folders = suite('folders on the command line')
let api: Running

folders.before.each(async () => {
  api = await startApi()
  for (const id of ['shop', 'shop/cart', 'shop/eu/cart'])
    await api.ask('POST', '/v1/jobs', webJob({ id, count: 1 }))
})

folders.after.each(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

function say(words: string): Promise<Ended> {
  return runStarling(words.split(' '), { env: { STARLING_API: api.url } })
}

folders('jobs and ps show those of a folder', async () => {
  assert.match((await say('jobs shop/')).out, /^JOB .*\nshop\/cart .*\nshop\/eu\/cart .*\n$/)
  assert.match(
    (await say('ps shop/eu/')).out,
    /^ALL.*\nshop_eu_cart\.0\.[0-9a-f]{8} +shop\/eu\/cart .*\n$/,
  )
  assert.match((await say('ps shop')).out, /^ALL.*\nshop\.0\.[0-9a-f]{8} .*\n$/)
  assert.match((await say('jobs shop')).out, /^JOB .*\nshop .*\n$/)
  assert.is((await say('jobs other/')).out, 'no jobs in other/\n')
  assert.is((await say('services other/')).out, 'no services in other/\n')
  assert.match((await say('jobs shop shop/cart')).out, /^JOB .*\nshop .*\nshop\/cart .*\n$/)
})

folders('stop takes several jobs and folders', async () => {
  const { out } = await say('stop shop shop/eu/ --yes')
  assert.is(out, 'shop stopped\nshop/eu/cart stopped\n')
  assert.match((await say('jobs')).out, /^JOB .*\nshop\/cart .*\n$/)
})

folders('start brings back what was stopped, and lists it', async () => {
  assert.is((await say('start')).out, 'no recently stopped jobs\n')
  await say('stop shop/cart')
  assert.match((await say('start')).out, /^JOB .*\nshop\/cart +service +1 .*\n$/)
  assert.match((await say('start shop/cart --wait')).out, /^shop\/cart started: version /)
  assert.match((await say('jobs shop/')).out, /\nshop\/cart /)
  assert.match((await say('start shop/cart')).err, /job shop\/cart was not stopped/)
})

folders(
  'complete prints the names that may follow a verb, for the scripts of completion',
  async () => {
    const names = async (verb: string) => (await say(`complete ${verb}`)).out.trim().split('\n')
    assert.equal(await names('scale'), ['shop', 'shop/cart', 'shop/eu/cart'])
    assert.equal(await names('drain'), ['n1', 'n2', 'n3'])
    assert.match((await names('stop')).join(' '), /^shop .* shop\.0\.\w+/)
    assert.equal(await names('events'), [''])
  },
)

folders('whoever names a folder as a job is told what to write', async () => {
  const verbs = ['jobs shop/eu', 'ps shop/eu', 'logs shop/eu', 'why shop/eu', 'scale shop/eu 2']
  for (const words of [...verbs, 'history shop/eu', 'stop shop/eu']) {
    const { code, err } = await say(words)
    assert.is(code, 1, words)
    assert.match(
      err,
      /^error: no job shop\/eu, but the folder shop\/eu\/ has 1 job: name one, such as/,
    )
  }
  for (const verb of ['status', 'why', 'history']) {
    const { err } = await say(`${verb} shop/eu/`)
    assert.match(
      err,
      /^error: shop\/eu\/ is a folder with 1 job, but a single job is needed: name it/,
    )
  }
})

folders('stop: a job that has changed since it was shown stays', async () => {
  // Another client changes the job just before the deletion reaches the core.
  const request = api.backend.request.bind(api.backend)
  api.backend.request = (command) => {
    if (command.type === 'delete-job' && command.job === 'shop/cart')
      api.cluster.submit(webJob({ id: 'shop/cart', count: 1, priority: 70 }))
    return request(command)
  }
  const { code, out, err } = await say('stop shop/ --yes')
  assert.equal([code, out], [1, 'shop/eu/cart stopped\n'])
  assert.match(err, /1 of 2 jobs could not be stopped\n.*the version .*is 2-/)
  assert.equal(api.cluster.view().jobIds(), ['shop', 'shop/cart'])
})

folders('stop: all jobs of a folder, and no other', async () => {
  const unasked = await say('stop shop/')
  assert.equal([unasked.code, unasked.out, api.cluster.view().jobIds().length], [1, '', 3])
  assert.match(unasked.err, /add --yes to continue\n.*JOB.*\n.*shop\/cart/)
  const { code, out, err } = await say('stop shop/ --yes --wait')
  assert.equal([code, out], [0, 'shop/cart stopped\nshop/eu/cart stopped\n'], err)
  assert.match(err, /shop\/: 0 instances remaining/)
  assert.equal(api.cluster.view().jobIds(), ['shop'])
  const again = await say('stop shop/')
  assert.equal([again.code, again.err], [1, 'error: no jobs in shop/\n'])
})

folders('a person at a terminal is asked first', async () => {
  const answers: [typed: string, isYes: boolean][] = [
    ['y\n', true],
    ['Yes\n', true],
    ['n\n', false],
    ['\n', false],
    ['\u0004', false],
  ]
  for (const [typed, isYes] of answers) {
    const input = Object.assign(new PassThrough(), { isTTY: true })
    const output = Object.assign(new PassThrough(), { isTTY: true })
    const answered = isConfirmed('a plan\n', 'Delete?', { input, output })
    input.write(typed)
    assert.is(await answered, isYes, JSON.stringify(typed))
    assert.match(await text(output.end()), /^a plan\n.*Delete\? \[y\/N\] /s)
  }
})

folders.run()
