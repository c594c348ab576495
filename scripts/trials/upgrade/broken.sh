#!/bin/bash
# broken.sh DIR VERSION CODE makes a release in DIR whose agent runs the JavaScript CODE before it starts. Its single file
# copies the version that is in use, so it is made at once.
set -euo pipefail
mkdir -p "$1"
cd "$1"
cat >"starling-$2-linux-x64.run" <<END
set -e
cp -a /opt/starling/current/ "\$2"
echo '{ "version": "$2", "type": "module" }' >"\$2/dist/package.json"
cd "\$2/dist/node"
mv main.js real-main.js
cat >main.js <<'CODE'
if (process.argv[2] === 'agent') { $3 }
await import('./real-main.js')
CODE
END
sha256sum ./*.run | sed 's| \./| |' >SHA256SUMS
