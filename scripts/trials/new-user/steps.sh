#!/bin/bash
# steps.sh STEP [ARGUMENT]: what a new user types. The repository is in starling.git.
set -euo pipefail

set_up() {
  git clone --quiet starling.git starling
  cd starling
  # This is the part of `npm start` that needs the network.
  npm run prestart
}

# Waits until the agent that was started last answers, and runs the example of the directory $1 with the program $2.
run_job() {
  for _ in $(seq 120); do
    kill -0 $!
    if "$2" nodes >/dev/null 2>&1; then break; fi
    sleep 1
  done
  "$2" run "$1/scripts/examples/hello.yaml" --wait
}

start() {
  cd starling
  npm start -- --agents 3 &
  run_job . scripts/starling
}

run_tests() {
  cd starling
  npm test | tee ../test.log
  grep -q 'skipped: Docker tests need root' ../test.log
}

install_package() {
  (cd starling && npm pack --pack-destination ..)
  npm install --global --prefix "$HOME/package" ./starling-*.tgz
}

install_git() {
  npm install --global --prefix "$HOME/git" "git+file://$HOME/starling.git"
}

use() {
  "$1/bin/starling" agent --data "$1/data" &
  run_job "$1/lib/node_modules/starling" "$1/bin/starling"
}

"$@"
