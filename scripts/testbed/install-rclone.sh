#!/bin/sh
# Installs rclone from conda-forge into the checkout, as the S3 server of tests. Debian's is too old to serve S3.
cd "$(dirname -- "$0")/../.." || exit 1
[ -x .starling/rclone/bin/rclone ] && exit 0
command -v micromamba >/dev/null || exit 0
timeout 300 micromamba create -qy -p "$PWD/.starling/rclone" -c conda-forge rclone=1.73.3 </dev/null
