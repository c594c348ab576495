/**
 * Gives a job in the JSON of Nomad's API the names that it has in HCL, so that one translation reads both. The fields
 * keep their origins, so notes name them as the file does.
 */
import { childrenOf, type Entries, Field } from '../shared/field.ts'

const renamed = new Map(
  Object.entries({
    TaskGroups: 'group',
    Tasks: 'task',
    Services: 'service',
    Checks: 'check',
    Networks: 'network',
    ...{ Constraints: 'constraint', Affinities: 'affinity', Spreads: 'spread', Devices: 'device' },
    ...{ LTarget: 'attribute', RTarget: 'value', Operand: 'operator', PortLabel: 'port' },
    Templates: 'template',
    EmbeddedTmpl: 'data',
    DestPath: 'destination',
    SourcePath: 'source',
    Envvars: 'env',
    Artifacts: 'artifact',
    GetterSource: 'source',
    GetterOptions: 'options',
    RelativeDest: 'destination',
    MemoryMB: 'memory',
    MemoryMaxMB: 'memory_max',
    SizeMB: 'size',
    MaxFileSizeMB: 'max_file_size',
    RestartPolicy: 'restart',
    ReschedulePolicy: 'reschedule',
    LogConfig: 'logs',
    Spec: 'cron',
    Specs: 'crons',
    ...{ ParameterizedJob: 'parameterized', VolumeMounts: 'volume_mount', Volumes: 'volume' },
    ...{ ReservedPorts: 'port', DynamicPorts: 'port', Label: 'label', ID: 'label' },
  }),
)
/** The keys within these are the user's own, or those of HCL already. */
const verbatim = ['Config', 'Env', 'Meta', 'GetterOptions', 'Header']
/** What a server adds to a job that it keeps, and what only says how another field is written. */
const bookkeeping =
  /^(Status|StatusDescription|Stable|Version|SubmitTime|\w*(Create|Modify)Index|SpecType)$/
const nanoseconds =
  /(Time|Timeout|Deadline|Delay|Interval|Grace|Stagger|Splay|Disconnect|LostAfter)$/
/** For all other fields, a zero means that they were left out. */
const countsZero = ['Count', 'Attempts', 'Enabled']
const labelled = ['group', 'task', 'volume']

export function fromApiForm(field: Field, within = 'job'): Field {
  if (field.isList) return field.with(childrenOf(field).map((each) => fromApiForm(each, within)))
  if (!field.isMap) return field
  const given = field.value as Entries
  const entries = new Map<string, Field>()
  for (const [key, each] of given) {
    const isZero = ['', '0', 'false'].includes(each.value as string) && !countsZero.includes(key)
    const isSecondName = within === 'job' && key === 'Name' && given.get('ID')?.value
    if (each.value === null || isZero || isSecondName || bookkeeping.test(key)) continue
    const name = nameOf(key, within)
    const value = converted(key, each, name)
    const earlier = entries.get(name)
    entries.set(name, earlier ? value.with([...childrenOf(earlier), ...childrenOf(value)]) : value)
  }
  return field.with(entries)
}

function nameOf(key: string, within: string): string {
  if (key === 'Name' && [...labelled, 'job', 'device'].includes(within)) return 'label'
  if (key === 'Value' && within === 'port') return 'static'
  return (
    renamed.get(key) ??
    key.replace(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, '_').toLowerCase()
  )
}

function converted(key: string, field: Field, name: string): Field {
  if (verbatim.includes(key)) return field
  if (nanoseconds.test(key) && /^\d+$/.test(String(field.value)))
    return field.with(`${field.value}ns`)
  if (key !== 'Volumes' || !field.isMap) return fromApiForm(field, name)
  const volumes = [...(field.value as Entries)].map(([label, each]) => {
    const own = fromApiForm(each, name).copy().entries()
    return each.with(new Map(own).set('label', new Field(each.origin, label)))
  })
  return field.with(volumes)
}
