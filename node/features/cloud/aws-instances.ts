/** Reads one page of EC2's answer to `DescribeInstances`. */
import { JoinFailure } from '../../cluster/network/join/problem.ts'
import { childOf, type Element, InvalidXml, parseXml, textOf } from '../artifacts/sources/xml.ts'

export function readInstances(body: string): { addresses: string[]; next: string | undefined } {
  const page = parsePage(body)
  const addresses = (childOf(page, 'reservationSet')?.children ?? [])
    .flatMap((reservation) => childOf(reservation, 'instancesSet')?.children ?? [])
    .flatMap((instance) => textOf(instance, 'privateIpAddress') ?? [])
  return { addresses, next: textOf(page, 'nextToken') }
}

function parsePage(body: string): Element {
  try {
    return parseXml(body)
  } catch (error) {
    if (!(error instanceof InvalidXml)) throw error
    throw new JoinFailure(
      `the answer of the EC2 API is not valid XML: ${error.message}`,
      'check AWS_ENDPOINT_URL_EC2 and any proxy in between',
    )
  }
}
