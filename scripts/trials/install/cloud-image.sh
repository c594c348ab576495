#!/bin/bash
# cloud-image.sh ROOT is a hook of mmdebstrap. It lets apt and cloud-init work in a machine that reaches no other network.
set -euo pipefail
cd "$1"

chroot . apt-get -qq install --download-only --no-install-recommends \
  conntrack curl docker.io iproute2 nftables python3-apt wireguard-tools
mkdir srv/packages
mv var/cache/apt/archives/*.deb srv/packages/
(cd srv/packages && dpkg-scanpackages . >Packages)
echo 'deb [trusted=yes] file:/srv/packages ./' >etc/apt/sources.list

cat >etc/cloud/cloud.cfg.d/99-trial.cfg <<END
datasource_list: [NoCloud, None]
network: { config: disabled }
apt: { preserve_sources_list: true }
growpart: { mode: "off" }
resize_rootfs: false
locale: false
ssh_genkeytypes: []
END
touch etc/cloud/cloud-init.disabled
