/** When the nodes of a job's unproven instances, and a bystander, went down (quarantine/death-times.ts). */
import { limits } from '../base/limits.ts'
import { type Infer, list, natural, object, text } from '../base/schema.ts'
import { type Moved, movedTime } from './moved-times.ts'

const open = { keepUnknown: true }

export const deathsMax = 32

const deathSchema = object(
  { member: text({ min: 1, max: limits.memberIdLength }), at: natural },
  open,
)

/** The oldest first. */
export const deathsSchema = object({ deaths: list(deathSchema, deathsMax) }, open)

export type Death = Infer<typeof deathSchema>
type DeathsBody = Infer<typeof deathsSchema>

export function moveDeathTimes(body: DeathsBody, moved: Moved): DeathsBody {
  const deaths = body.deaths.map((death) => ({ ...death, at: movedTime(death.at, moved)! }))
  return { ...body, deaths }
}
