/** The error with which a compatibility API refuses a request. Each API sends it in its own format. */
export class Refusal extends Error {
  override name = 'Refusal'
  readonly status: number
  /** The fields that a JSON response has besides the message. */
  readonly more: object

  constructor(status: number, message: string, more: object = {}) {
    super(message)
    this.status = status
    this.more = more
  }
}
