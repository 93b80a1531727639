#!/bin/sh
# Runs a node of an exported testnet, and submits its initial operations once, as `testnet up` would.
set -eu

if [ -e /run/ganglion/settings.env ]; then
    # shellcheck source=/dev/null
    . /run/ganglion/settings.env
fi
if [ -d /opt/testnet/packages ]; then
    mkdir -p "$GANGLION_HOME/packages"
    ln -sf /opt/testnet/packages/* "$GANGLION_HOME/packages"
fi

wait_for() {
    until ganglion "$@" >/dev/null 2>&1; do sleep 2; done
}

send() {
    wait_for epoch show "${TESTNET_AFTER_EPOCH:-1}"
    [ -z "${TESTNET_AFTER_MINER:-}" ] || wait_for submission status "$TESTNET_AFTER_MINER"
    until ganglion "$@" --hotkey "$GANGLION_HOTKEY"; do sleep 10; done
    touch "$GANGLION_HOME/sent"
}

if [ $# -gt 0 ] && [ ! -e "$GANGLION_HOME/sent" ]; then
    # The subshell exits, so the job is reparented to the container's init process.
    (send "$@" &)
fi
exec ganglion run --init
