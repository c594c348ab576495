/** What a job runs: the image or command of each task, its resources and its checks. */
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { Job } from '../../api/jobs.ts'
import { harmless } from '../data/outside-text.ts'
import { versionNumber } from '../jobs/condition.ts'
import { Section } from '../parts/section.tsx'
import { factsOfTask } from './task-facts.ts'

export function TaskSpecs({ job: { spec, version, deployment } }: { job: Job }) {
  const note = `version ${versionNumber(version)}${deployment?.runs ? ', rolled back' : ''}`
  return spec.tasks.map((task: TaskSpec) => (
    <Section key={task.name} title={`Task ${task.name}`} note={note}>
      <dl class="task-facts">
        {factsOfTask(task).map(([name, text]) => (
          <div key={name + text}>
            <dt>{name}</dt>
            <dd>{harmless(text, 200)}</dd>
          </div>
        ))}
      </dl>
    </Section>
  ))
}
