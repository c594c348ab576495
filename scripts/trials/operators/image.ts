/** Makes the image of both operators and of Dask from this machine's Python and packages of PyPI. */
import { join } from 'node:path'
import { image as busybox } from '../../testbed/docker-engine.ts'
import { type ClientBed, installed } from '../clients/bed.ts'

export const image = 'local/operators:1'

const packages = ['dask-kubernetes==2026.3.0', 'kopf==1.45.2']

/** Returns the directory of the packages. */
export function installOperators(): string {
  const pip = ['/usr/bin/python3', '-m', 'pip', 'install', '--quiet', ...packages, '--target']
  return installed('operators', (directory) => [...pip, directory])
}

export function daskChart(modules: string): string {
  return join(modules, 'dask_kubernetes/operator/deployment/helm/dask-kubernetes-operator')
}

/** The operators do not use the package `kubernetes`, which is a third of the size. */
export async function loadImage(bed: ClientBed, modules: string): Promise<void> {
  const engines = [0, 1, 2].map((machine) => bed.machines.engineOf(machine))
  await bed.shell(`
    library=$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')
    shared=$(ldd /usr/bin/python3 $library/lib-dynload/*.so | grep -o '/[^ ]*\\.so[^ :]* ' | sort -u)
    mkdir root
    docker -H ${engines[0]} export $(docker -H ${engines[0]} create ${busybox}) | tar -C root -x
    tar -ch /usr/bin/python3 $library $shared /usr/lib/*/lib{pthread,rt,dl,gcc_s,stdc++}.so.? | tar -C root -x
    mkdir root/modules
    tar -C ${modules} -c --exclude=./kubernetes . | tar -C root/modules -x
    for engine in ${engines.join(' ')}; do
      tar -C root -c . | docker -H $engine import - ${image} \\
        -c 'ENV PATH=/modules/bin:/usr/bin:/bin PYTHONPATH=/modules HOME=/tmp USER=dask PYTHONUNBUFFERED=1'
      printf 'FROM ${image}\\nENTRYPOINT ["kopf", "run", "-m", "dask_kubernetes.operator.controller"]' |
        DOCKER_BUILDKIT=0 docker -H $engine build -q -t local/dask-operator:1 -
    done
    rm -r root`)
}
