/** Who may use a route of the ingress. A request has to pass each check that is set. */
import {
  boolean,
  described,
  type Infer,
  join,
  list,
  object,
  optional,
  refine,
  text,
} from '../../base/schema.ts'
import { jobIdSchema } from './job-id.ts'

const octet = '(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)'
const ipv4 = `(${octet}\\.){3}${octet}(/(3[0-2]|[12]?\\d))?`
const ipv6 = '([\\da-fA-F]{0,4}:){2,7}[\\da-fA-F]{0,4}(/(12[0-8]|1[01]\\d|[1-9]?\\d))?'

export const addressRange = new RegExp(`^(${ipv4}|${ipv6})$`)

/** A line of htpasswd with bcrypt, MD5 or SHA-1. A higher cost than 12 would take a second for each check. */
export const userLine =
  /^[^:\s]{1,128}:(\$2[aby]\$(0[4-9]|1[0-2])\$[\w./]{53}|\$(apr)?1\$[\w./]{1,8}\$[\w./]{22}|\{SHA\}[\w+/]{27}=)$/

const url = text({
  max: 1024,
  pattern: /^https?:\/\/[\w$.-]{1,253}(:\d{1,5})?([/?][!-~]*)?$/,
  hint: 'must be a URL such as http://auth:4180/verify',
})

const basicAuthSchema = refine(
  object({
    secret: described(
      'A secret with the lines of an htpasswd file, or a Kubernetes Secret that has them in `auth`.',
      optional(jobIdSchema),
      'shop/users',
    ),
    users: described(
      'Such lines in the job itself.',
      optional(
        list(
          text({
            max: 256,
            pattern: userLine,
            hint: 'must be NAME:HASH, as `htpasswd -nB` prints it',
          }),
          64,
          1,
        ),
      ),
    ),
    realm: described(
      'The name that browsers may show.',
      optional(
        text({ max: 128, pattern: /^[ !#-[\]-~]*$/, hint: 'must be ASCII without " and \\' }),
      ),
    ),
    keepHeader: described(
      'Sends the `Authorization` header on to the instance.',
      optional(boolean()),
    ),
  }),
  ({ secret, users }, path, complain) => {
    if (secret === undefined && users === undefined)
      complain(join(path, 'secret'), 'is required without users')
  },
)

const forwardAuthSchema = object({
  url: described(
    'Gets a GET with the headers of each request, and admits it with a 2xx status. Its host is a service of the ' +
      'same folder, or a host or service with an open route.',
    url,
    'http://auth:4180/verify',
  ),
  responseHeaders: described(
    "Headers of its response that the instance gets. The client's own values are dropped.",
    optional(
      list(
        text({
          max: 64,
          pattern: /^[\w-]+$/,
          hint: 'must be a header such as Remote-User',
        }),
        32,
      ),
    ),
    ['Remote-User'],
  ),
  signIn: described('Redirects to this URL instead of returning a 401.', optional(url)),
})

export const accessSchema = object({
  allow: described(
    'The addresses or CIDR ranges of the allowed clients.',
    optional(
      list(
        text({
          max: 49,
          pattern: addressRange,
          hint: 'must be an address or a range such as 192.0.2.0/24',
        }),
        128,
        1,
      ),
    ),
    ['192.0.2.0/24'],
  ),
  basicAuth: described('Asks for a name and a password.', optional(basicAuthSchema)),
  forwardAuth: described('Lets another service decide.', optional(forwardAuthSchema)),
})

export type RouteAccess = Infer<typeof accessSchema>
