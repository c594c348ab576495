/** An error of Cosmos, which has a type that clients tell apart. */
import { Refusal } from '../../shared/refusal.ts'

export class PackageRefusal extends Refusal {
  constructor(type: string, message: string, status = 400) {
    super(status, message, { type })
  }
}
