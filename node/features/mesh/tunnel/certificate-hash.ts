/** How a node's record names the certificate that it shows to relays. */
import { createHash } from 'node:crypto'

export function hashOfCertificate(der: Uint8Array): string {
  return createHash('sha256').update(der).digest('base64url')
}
