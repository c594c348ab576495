#cloud-config
# Installs Docker and Starling at the first boot of a machine with Debian or Ubuntu. Terraform fills in two places, and
# so can you: `release` is the URL of the files of a release, and `options` are those of install.sh:
#   on the first machine   --listen 0.0.0.0:4601 --mesh
#   on the others          --listen 0.0.0.0:4601 --join FIRST:4601 --join-token TOKEN
package_update: true
packages: [conntrack, curl, docker.io, iproute2, nftables, wireguard-tools]
runcmd:
  - |
    curl -fsSL --retry 5 -o /run/install-starling.sh '${release}/install.sh' &&
      sh /run/install-starling.sh --from '${release}' ${options}
