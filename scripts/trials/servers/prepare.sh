#!/bin/bash
# prepare.sh NODE DIR makes DIR/image, unless it is up to date, and DIR/files.disk with two releases and the checkout.
set -euo pipefail
here=$(dirname "$0") files=$2/files
if ! cmp -s "$here/image.sh" "$2/image/recipe"; then
  "$here/image.sh" "$2/image"
  cp "$here/image.sh" "$2/image/recipe"
fi
rm -rf "$files" "$files.disk"
for version in 1.0.0 1.0.1; do
  "$1" scripts/release.ts --snapshot $version --arch x64 --format deb --maintainer 'Trial <trial@example.com>' \
    --out "$files/$version" >/dev/null
done
mkdir "$files/checkout"
cp -al node node_modules package.json protocol scripts sim test "$files/checkout"
cp "$1" "$files/node"
mkfs.ext4 -q -L trial -d "$files" "$files.disk" 3G >/dev/null
rm -rf "$files"
