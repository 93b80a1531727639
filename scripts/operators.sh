#!/usr/bin/env bash
# Tests the deployments in deploy/: static checks, default settings, the images, the Compose testnet with Prometheus,
# and the unit under systemd. Takes about six minutes. Needs root for
# namespaces, and to start a container engine if none is running.
#
# Usage: scripts/operators.sh [PATH OF ganglion] [FOLDER FOR TOOLS] [CHECK...]
#
# A CHECK is a program that needs an engine (default: compose and unit). stranger measures the time
# from keys to the first certified epoch, five times. tests/deploy/test_export_compose and
# tests/deploy/test_export_kubernetes check the exports of `ganglion create`; they take several minutes, and need debootstrap.
set -euo pipefail

cd "$(dirname "$0")/.."
ganglion=$(realpath "${1:-target/release/ganglion}")
tools=${2:-target/deploy-tools}
checks=("${@:3}")
((${#checks[@]})) || checks=(compose unit)
here=scripts/deploy
engine=""

# Prefer Debian's client: newer ones need the buildx plugin for BuildKit.
if [[ -x /usr/bin/docker ]]; then
    export DOCKER=/usr/bin/docker
fi
docker=${DOCKER:-docker}

finish() {
    local code=$?
    if [[ -n $engine ]]; then
        kill "$(cat "$engine/pid")" 2>/dev/null || true
        tail --pid="$(cat "$engine/pid" 2>/dev/null || echo 0)" -f /dev/null 2>/dev/null || true
        if ((code != 0)); then
            tail -n 20 "$engine/log" >&2
        fi
        rm -rf "$engine"
    fi
    exit "$code"
}
trap finish EXIT

# Starts a private engine unless one is running. Its data is in a temporary directory, deleted at exit.
start_engine() {
    "$docker" info >/dev/null 2>&1 && return
    command -v dockerd >/dev/null || { echo "no container engine answers, and dockerd is not installed" >&2; return 1; }
    engine=$(mktemp -d)
    export DOCKER_HOST="unix://$engine/socket"
    dockerd --host "$DOCKER_HOST" --data-root "$engine/data" --exec-root "$engine/exec" \
        --pidfile "$engine/pid" >"$engine/log" 2>&1 &
    local waited=0
    until "$docker" info >/dev/null 2>&1; do
        ((waited < 60)) || { echo "no container engine answers after 60 s" >&2; return 1; }
        sleep 1
        waited=$((waited + 1))
    done
}

if [[ ${checks[0]} == tests/* ]]; then
    [[ -x $tools/bin/pip ]] || python3 -m venv "$tools"
    "$tools/bin/pip" install --quiet -r tests/requirements.txt
else
    scripts/check-deploy.sh "$tools"
    GANGLION_BINARY=$ganglion "$tools/bin/python3" -m pytest -sv tests/deploy/test_{defaults,entrypoint}.py
fi
start_engine
"$here/images.sh" "$ganglion"
for check in "${checks[@]}"; do
    if [[ $check == tests/* ]]; then
        "$here/debian.sh" "$tools/debian"
        DEBIAN_ROOT=$tools/debian GANGLION_BINARY=$ganglion "$tools/bin/python3" -m pytest -sv "$check.py"
    else
        DEBIAN_ROOT=$tools/debian "$tools/bin/python3" "$here/$check.py" "$ganglion"
    fi
done
