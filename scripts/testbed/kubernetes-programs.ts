/** The real programs of Kubernetes, which install-kubernetes.sh puts into the checkout. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../cluster/checkout.ts'

export function kubernetesProgram(name: string): string {
  return join(root, '.starling/kubernetes/bin', name)
}

export function whyNoKubernetesPrograms(): string | undefined {
  const names = ['etcd', 'helm', 'kube-apiserver', 'kube-controller-manager', 'kubectl']
  return names.every((name) => existsSync(kubernetesProgram(name)))
    ? undefined
    : 'no programs of Kubernetes: scripts/testbed/install-kubernetes.sh needs micromamba'
}
