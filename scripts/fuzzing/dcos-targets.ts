/** Parsers of the formats of DC/OS and Mesos, each with the translation into jobs that follows it. */
import { fillTemplate } from '../../node/compat/dcos/cosmos/mustache.ts'
import { PackageRefusal } from '../../node/compat/dcos/cosmos/refusal.ts'
import { read } from '../../node/compat/dcos/http/call.ts'
import { readApp } from '../../node/compat/dcos/marathon/app-wishes.ts'
import { readGroups } from '../../node/compat/dcos/marathon/group-tree.ts'
import { selectorOf } from '../../node/compat/dcos/marathon/label-selector.ts'
import { updatedApp } from '../../node/compat/dcos/schema/app-update.ts'
import { chronosSchema, metronomeSchema } from '../../node/compat/dcos/schema/cron.ts'
import { podSchema } from '../../node/compat/dcos/schema/pod.ts'
import { appDialect } from '../../node/compat/dcos/translate/app.ts'
import { chronosDialect } from '../../node/compat/dcos/translate/chronos.ts'
import type { Dialect } from '../../node/compat/dcos/translate/dialect.ts'
import { metronomeDialect } from '../../node/compat/dcos/translate/metronome.ts'
import { patternsOf } from '../../node/compat/dcos/translate/pattern.ts'
import { podDialect } from '../../node/compat/dcos/translate/pod.ts'
import {
  codecOf,
  executorCalls,
  jsonType,
  protobufType,
  schedulerCalls,
} from '../../node/compat/mesos/wire/codec.ts'
import { recordOf, recordsIn } from '../../node/compat/mesos/wire/recordio.ts'
import { Notes } from '../../node/compat/shared/conversion.ts'
import {
  Refusal as DcosRefusal,
  Refusal as MesosRefusal,
} from '../../node/compat/shared/refusal.ts'
import type { Schema } from '../../protocol/base/schema.ts'
import {
  app,
  chronosJobs,
  executorCall,
  mesosCalls,
  metronomeJob,
  operatorCall,
  pod,
} from './door-samples.ts'
import { asJson, halvesOf, json, ofJson, ofText, oneOf, type Target } from './target.ts'

const around = { id: 'shop/web', needs: [], digestOf: () => undefined, nameOfHost: String }
const isRefusal = oneOf(DcosRefusal)

function readMarathon(body: unknown): unknown {
  const { id, update } = readApp(body)
  return appDialect.translate(updatedApp(id, update), { ...around, id }, new Notes())
}

function reader<T>(schema: Schema<T>, dialect: Dialect<T>): (body: unknown) => unknown {
  return (body) => dialect.translate(read(schema, body).value, around, new Notes())
}

const group = {
  id: '/shop',
  dependencies: ['/db'],
  apps: [{ id: 'web', cmd: 'a' }],
  groups: [{ id: 'eu', apps: [] }],
}
const template = '{"a":"{{a.b}}"{{#list}},{{{.}}}{{/list}}{{^none}}{{! no }}{{&a}}{{/none}}}'

async function readRecords(bytes: Buffer): Promise<unknown> {
  async function* chunks() {
    yield* halvesOf(bytes)
  }
  let last: Buffer | undefined
  for await (last of recordsIn(chunks()));
  return last
}

/** The first byte says whose call it is, and the second whether it is JSON. */
const otherCodecs = [executorCalls, codecOf<object>('master.Call')] as const
const mediaTypes = [protobufType, jsonType] as const

function otherCalls(): Buffer[] {
  return [executorCall, operatorCall].flatMap((call, i) =>
    mediaTypes.map((type, j) =>
      Buffer.concat([Buffer.of(i, j), otherCodecs[i]!.encode(call as never, type)]),
    ),
  )
}

function readOtherCall(bytes: Buffer): unknown {
  const [whose = 0, form = 0] = bytes
  return otherCodecs[whose & 1]!.decode(bytes.subarray(2), mediaTypes[form & 1]!)
}

export const dcosTargets: readonly Target[] = [
  ofJson('marathon-app', [app], readMarathon, isRefusal),
  ofJson('marathon-pod', [pod], reader(podSchema, podDialect), isRefusal),
  ofJson('marathon-group', [group], (body) => readGroups(body, ''), isRefusal),
  ofJson('metronome-job', [metronomeJob], reader(metronomeSchema, metronomeDialect), isRefusal),
  ofJson('chronos-job', chronosJobs, reader(chronosSchema, chronosDialect), isRefusal),
  ofText('mustache', [template], (text) => fillTemplate(text, { a: { b: 'c' }, list: [1, 'x'] }), {
    isRefusal: oneOf(PackageRefusal),
  }),
  ofText('marathon-labels', ['a==b,c in (d,e),f!=g\\ h,i'], selectorOf, {
    isRefusal: oneOf(DcosRefusal),
  }),
  ofText('marathon-pattern', ['^rack-(?:[1-3]|a\\d).*$'], patternsOf),
  {
    name: 'mesos-json',
    samples: () => asJson(...mesosCalls),
    read: (bytes) => schedulerCalls.decode(bytes, jsonType),
    isRefusal: oneOf(MesosRefusal),
    format: json,
  },
  {
    name: 'mesos-protobuf',
    samples: () => mesosCalls.map((call) => schedulerCalls.encode(call as never, protobufType)),
    read: (bytes) => schedulerCalls.decode(bytes, protobufType),
    isRefusal: oneOf(MesosRefusal),
  },
  {
    name: 'mesos-other-calls',
    samples: otherCalls,
    read: readOtherCall,
    isRefusal: oneOf(MesosRefusal),
  },
  {
    name: 'recordio',
    samples: () => [
      Buffer.concat(
        ['{"type":"HEARTBEAT"}', '', 'a\nb'].map((each) => recordOf(Buffer.from(each))),
      ),
    ],
    read: readRecords,
    isAsync: true,
    isRefusal: oneOf(Error),
  },
]
