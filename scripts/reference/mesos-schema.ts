/**
 * Writes node/compat/mesos/wire/schema.json from the directory `include` of a release of Apache Mesos:
 *
 *   node scripts/reference/mesos-schema.ts mesos-1.11.0/include
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import protobuf from 'protobufjs'

const [include = '.'] = process.argv.slice(2)
const apis = ['scheduler', 'executor', 'master'].map((api) => `mesos/v1/${api}/${api}.proto`)
const root = new protobuf.Root()
root.resolvePath = (_, target) => (target.startsWith('google/') ? target : join(include, target))
root.loadSync(apis, { keepCase: true }).resolveAll()

const notice =
  'Made from the protocol files of Apache Mesos. Copyright The Apache Software Foundation (http://www.apache.org/). ' +
  'Licensed under the Apache License, Version 2.0.'
const target = new URL('../../node/compat/mesos/wire/schema.json', import.meta.url)
// Each message begins a line, so that a new release makes a difference that can be read.
const text = JSON.stringify({ notice, ...root.toJSON() }).replace(/"[A-Z]\w*":\{/g, '\n$&')
writeFileSync(target, `${text}\n`)
