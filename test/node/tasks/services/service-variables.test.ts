import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  servicePlaces,
  servicesNear,
  serviceVariables,
} from '../../../../node/tasks/services/service-variables.ts'
import type { ServiceView } from '../../../../protocol/contract/service.ts'

const variables = suite('variables of services')

function service(name: string, healthy: boolean, ports = [80]): ServiceView {
  const place = { allocation: 'a', job: 'j', member: 'm', host: '10.0.0.1', port: 2000 }
  const endpoints = [{ ...place, healthy, weight: 1, tags: [] }]
  const address = ports.length === 0 ? undefined : '10.96.1.2'
  return { name, address, ports, udpPorts: [], isSticky: false, endpoints }
}

const services = [
  service('web', true),
  service('shop/cart-db', true),
  service('shop/eu/web', true),
  service('shop/idle', false),
  service('shop/raw', true, []),
]

const view = {
  serviceNames: (prefix = '') =>
    services.map(({ name }) => name).filter((name) => name.startsWith(prefix)),
  service: (name: string) => services.find((each) => each.name === name),
}
const near = servicesNear(view, 'shop/cart')

variables('a task is told of the services in its folder', () => {
  assert.equal(serviceVariables(servicePlaces(near, true)), {
    CART_DB_SERVICE_HOST: '10.96.1.2',
    CART_DB_SERVICE_PORT: '80',
    IDLE_SERVICE_HOST: '10.96.1.2',
    IDLE_SERVICE_PORT: '80',
    RAW_SERVICE_HOST: '10.0.0.1',
    RAW_SERVICE_PORT: '2000',
  })
})

variables('where services have no addresses, it is told of a healthy instance', () => {
  assert.equal(serviceVariables(servicePlaces(near, false)), {
    CART_DB_SERVICE_HOST: '10.0.0.1',
    CART_DB_SERVICE_PORT: '2000',
    RAW_SERVICE_HOST: '10.0.0.1',
    RAW_SERVICE_PORT: '2000',
  })
})

variables.run()
