/** The objects of a manifest as native jobs, for `starling convert`. */
import { slotResources } from '../../../../protocol/records/job/job.ts'
import { noResources } from '../../../../protocol/records/job/resources.ts'
import type { Conversion, ConvertedJob, Note } from '../../shared/conversion.ts'
import { isObject, type JsonObject } from '../../shared/json.ts'
import { readAutoscaler, scaledBy } from './autoscaler.ts'
import { readClaim } from './claims.ts'
import { Fields, type Labels, noRemarks, type Remarks } from './fields.ts'
import { jobIdOf, workloadKinds } from './names.ts'
import { nameOf } from './pod.ts'
import { checkService } from './services.ts'
import { settingsOf } from './settings.ts'
import { translateWorkload } from './workload.ts'

/** `documents` are as somebody wrote them. The values of Secrets are in nothing that this returns. */
export function convertManifest(documents: readonly unknown[]): Conversion {
  const all = documents.flatMap((each) =>
    isObject(each) && Array.isArray(each.items) ? each.items : (each ?? []),
  )
  const objects = all.filter(isObject).filter(({ kind }) => typeof kind === 'string')
  const converted = objects.filter(isWorkload).map((each) => convertWorkload(each, objects))
  const needsLabels = converted.some(({ job }) => job.neighbours !== undefined)
  const jobs = converted.map(({ job, notes, labels }) => ({
    job: needsLabels ? { ...job, labels } : job,
    notes,
  }))
  const others = objects.filter((each) => !isWorkload(each))
  const notes = others.flatMap((each) => notesOf(remarksOn(each, jobs), each))
  if (objects.length < all.length)
    notes.push({
      path: '',
      text: 'A document is not a Kubernetes object: give it a kind, or remove it.',
      isRefusal: true,
    })
  return { jobs, notes }
}

const autoscalerKind = 'HorizontalPodAutoscaler'

function isWorkload({ kind }: JsonObject): boolean {
  return workloadKinds.includes(String(kind))
}

function namespaceOf(object: JsonObject): string {
  return new Fields(object).child('metadata').text('namespace') ?? 'default'
}

function convertWorkload(
  workload: JsonObject,
  all: readonly JsonObject[],
): ConvertedJob & { readonly labels: Labels } {
  const objects = all.filter(
    (each) =>
      each.kind === 'PersistentVolume' ||
      each.kind === 'PriorityClass' ||
      namespaceOf(each) === namespaceOf(workload),
  )
  const { draft, labels, isPaused, ...remarks } = translateWorkload(workload, { objects })
  if (isPaused)
    remarks.warnings.push({
      path: workload.kind === 'CronJob' ? 'spec.suspend' : 'spec.paused',
      message: `is not a job field: run \`starling pause ${draft.id}\``,
    })
  const scaler = objects.find((each) => each.kind === autoscalerKind && scaledBy(each) === draft.id)
  const requested = remarks.job ? slotResources(remarks.job) : noResources
  const scaled = scaler && { autoscale: readAutoscaler(scaler, requested).policy }
  return { job: { ...draft, ...scaled }, notes: notesOf(remarks, workload), labels }
}

function notesOf({ warnings, refusals }: Remarks, object: JsonObject): Note[] {
  const place = `${object.kind} ${nameOf(new Fields(object))}`
  const note = ({ path, message }: Remarks['warnings'][number]) => ({
    path,
    place,
    text: `It ${message}.`,
  })
  return [...refusals.map((each) => ({ ...note(each), isRefusal: true })), ...warnings.map(note)]
}

/** These are a part of the jobs, or only hold them. */
const absorbed = ['Namespace', 'PodDisruptionBudget']
const restricting = [
  'ValidatingAdmissionPolicy',
  'ValidatingWebhookConfiguration',
  'PodSecurityPolicy',
]

function remarksOn(written: JsonObject, jobs: readonly ConvertedJob[]): Remarks {
  const remarks = noRemarks()
  const object = new Fields(written, remarks)
  const kind = object.required('kind')
  if (kind === 'Service') return serviceRemarks(written, jobs)
  if (kind === autoscalerKind && jobs.some(({ job }) => job.id === scaledBy(written)))
    return readAutoscaler(written, noResources)
  if (kind === 'ConfigMap' || kind === 'Secret') return settingRemarks(written)
  if (kind === 'PersistentVolumeClaim') readClaim(object.child('spec'))
  else if (kind === 'NetworkPolicy')
    object.refuse(
      '',
      'is not a part of a job: apply it with kubectl, or write its rules into the field `network` of the jobs',
    )
  else if (restricting.includes(kind))
    object.refuse(
      '',
      'restricts access, and no job can do that: apply it with kubectl, or remove it if the jobs may run without it',
    )
  else if (!absorbed.includes(kind)) object.warn('', 'is left out, since a job has no equivalent')
  return remarks
}

function serviceRemarks(service: JsonObject, jobs: readonly ConvertedJob[]): Remarks {
  const remarks = checkService(service)
  const object = new Fields(service, remarks)
  const folder = jobIdOf('Deployment', namespaceOf(service), '')
  const offers = ({ job }: ConvertedJob) =>
    String(job.id).replace(/(?<![^/])[^/]*$/, '') === folder &&
    ((job.services ?? []) as { name: string }[]).some(({ name }) => name === nameOf(object))
  if (object.child('spec').has('selector') && !jobs.some(offers))
    object.warn(
      'spec.selector',
      'selects no workload of this file: convert the Service together with its workload',
    )
  return { ...remarks, warnings: [...remarks.warnings, ...settingRemarks(service).warnings] }
}

function settingRemarks(object: JsonObject): Remarks {
  const { variables, secrets, refusals } = settingsOf(object)
  const quoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`
  const messages = [
    ...Object.entries(variables).map(
      ([name, value]) =>
        `becomes a variable: run \`starling vars set ${quoted(`${name}=${value}`)}\``,
    ),
    ...Object.keys(secrets)
      .slice(-1)
      .map(
        (name) =>
          `becomes a secret, whose values are not shown here: run \`starling secret set ${name}\`, ` +
          'and give it a JSON object of the keys and their values',
      ),
  ]
  return { refusals, warnings: messages.map((message) => ({ path: '', message })) }
}
