#cloud-config
# Installs Docker and Starling at the first boot of a machine with Debian or Ubuntu. Terraform fills in two places, and
# so can you: `release` is the URL of the files of a release, and `options` are those of install.sh.
package_update: true
packages: [conntrack, curl, docker.io, iproute2, nftables]
runcmd:
  - |
    curl -fsSL --retry 5 -o /run/install-starling.sh '${release}/install.sh' &&
      sh /run/install-starling.sh --from '${release}' ${options}
