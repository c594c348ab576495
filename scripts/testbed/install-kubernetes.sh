#!/bin/sh
# Installs kubectl, helm, kube-apiserver and etcd from conda-forge into the checkout, for the long tests. They take 1 GB.
cd "$(dirname -- "$0")/../.." || exit 1
[ -x .starling/kubernetes/bin/helm ] && exit 0
command -v micromamba >/dev/null || exit 0
timeout 600 micromamba create -qy -p "$PWD/.starling/kubernetes" -c conda-forge \
  kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16 </dev/null
