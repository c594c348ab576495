/** Where backups are stored: a prefix in a bucket of an S3-compatible store. */
import {
  type Infer,
  literal,
  object,
  optional,
  refine,
  text,
} from '../../../../protocol/base/schema.ts'

const credential = text({
  min: 1,
  max: 4096,
  pattern: /^[!-~]+$/,
  hint: 'must be ASCII without spaces',
})

export const locationFields = {
  url: text({
    max: 512,
    pattern: /^s3:\/\/[a-z0-9][a-z0-9._-]+(\/[\w-][\w.-]*)*\/?$/,
    hint: 'must be s3://BUCKET or s3://BUCKET/PREFIX, with letters, digits, dots, dashes and underscores',
  }),
  /** Without it, the store is Amazon S3. */
  endpoint: optional(
    refine(text({ max: 512 }), (value, path, complain) => {
      if (!/^https?:\/\/[^\s@?#]+$/.test(value) || !URL.canParse(value))
        complain(path, 'must be a URL such as https://s3.example.com')
    }),
  ),
  region: optional(
    text({ max: 64, pattern: /^[\w-]+$/, hint: 'must be a name such as eu-west-1' }),
  ),
  /** Whether the bucket's name is in the path or in the host name. With an endpoint, the default is `path`. */
  addressing: optional(literal('path', 'virtual')),
  credentials: object({
    accessKeyId: credential,
    secretAccessKey: credential,
    sessionToken: optional(credential),
  }),
}

export const locationSchema = object(locationFields)

export type Location = Infer<typeof locationSchema>
