#!/usr/bin/env bash
# A `sandbox_command` that runs each submission on another machine, through a sandbox command there.
# See docs/guides/remote-workers.md.
#
#   sandbox_command = "/opt/ganglion/ssh.sh DATA_DIR/ssh me@box /opt/gpu-container.sh my-runner:1"
#   runner_command = "python3 /opt/runner.py"     # as the image sees it
#
# It exits with 255 if the machine is lost or cannot store the submission, so that the node repeats the turn.
set -euo pipefail

usage() {
    echo "usage: $0 [--keep SUBMISSIONS] SSH_DIRECTORY [USER@]HOST[:PORT] SANDBOX_COMMAND... RUNNER..." >&2
    exit 2
}

keep=8
if [[ ${1:-} == --keep ]]; then
    [[ ${2:-} =~ ^[1-9][0-9]{0,3}$ ]] || usage
    keep=$2
    shift 2
fi
(($# >= 4)) || usage
files=$1 host=$2
shift 2
if [[ $host == -* || $host == *@-* ]]; then
    echo "invalid host $host: it must not begin with a hyphen" >&2
    exit 2
fi
dir=${GANGLION_SUBMISSION_DIR?is not set: name this script in sandbox_command}

# Relative paths, because SSH interprets spaces and % in the paths of its options.
if ! { cd -- "$files" && [[ -r id_ed25519 && -r known_hosts ]]; } 2>/dev/null; then
    echo "cannot read id_ed25519 and known_hosts in $files" >&2
    exit 255
fi

# A silent link must fail before the time limit does, since a timeout is the submission's fault.
options=(
    -F /dev/null -T -i id_ed25519 -o IdentitiesOnly=yes -o IdentityAgent=none -o BatchMode=yes
    -o UserKnownHostsFile=known_hosts -o StrictHostKeyChecking=yes -o ConnectTimeout=6
    -o ServerAliveInterval=2 -o ServerAliveCountMax=2 -- "ssh://$host"
)
# SSH's messages name the host, and the node shows the last line to authors and in its API.
ssh=(ssh -q "${options[@]}")

# Runs a command that prints nothing. If SSH fails, exits and reports the cause without the host's name.
ask() {
    local said status=0
    # shellcheck disable=SC2029  # the argument is the command
    said=$(ssh "${options[@]}" "$1" </dev/null 2>&1) || status=$?
    ((status == 255 || status == 127)) || return "$status"
    local causes='Permission denied|Host key verification failed|Could not resolve hostname|Connection refused'
    causes+='|No route to host|Network is unreachable|timed out|not responding|bad permissions|command not found'
    [[ $said =~ $causes ]] || true
    echo "cannot connect to the sandbox's machine: ${BASH_REMATCH[0]:-the connection failed}" >&2
    exit 255
}

# Quotes a word for a POSIX shell.
quote() { printf "'%s' " "${1//\'/\'\\\'\'}"; }
pack() { tar -cC "$dir" --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=u+w,a+rX .; }

cache=.cache/ganglion/submissions
script="export GANGLION_SUBMISSION= GANGLION_SUBMISSION_DIR="
if [[ -z $dir ]]; then
    ask true
else
    digest=$(pack | sha256sum) || exit 255
    stored=$cache/${digest%% *}
    script="export GANGLION_SUBMISSION_DIR=\"\$HOME\"/$stored"
    script+=" GANGLION_SUBMISSION=\"\$HOME\"/$stored$(quote "${GANGLION_SUBMISSION#"$dir"}")"

    if ! ask "cd && [ -d $stored ] && touch $stored"; then
        # The least recently used submissions make room, and only the owner can enter the cache.
        part=$stored.$RANDOM$RANDOM
        pack | "${ssh[@]}" "cd && mkdir -p $cache && chmod 700 $cache &&
            (cd $cache && ls -t | tail -n +$keep | xargs rm -rf) &&
            mkdir $part && tar -xmpC $part" >&2 || exit 255
        # Renamed only by the next connection, because tar accepts some truncated archives.
        script+="; (cd && { mv -T $part $stored || rm -rf $part; } && [ -d $stored ]) || exit 255"
    fi
fi

for variable in GANGLION_WORKER_PROTOCOL GANGLION_LIMIT_{MEMORY,SCRATCH,PROCESSES,CORES} LANG \
    PYTHONDONTWRITEBYTECODE PYTHONHASHSEED GOMAXPROCS TOKENIZERS_PARALLELISM JAVA_TOOL_OPTIONS \
    {OMP,OPENBLAS,MKL,NUMEXPR,RAYON}_NUM_THREADS; do
    script+="; export $(quote "$variable=${!variable:-}")"
done

# An SSH server leaves a command running when the connection ends. The background job stops the
# sandbox command as the node would: with SIGTERM, and later by force.
# shellcheck disable=SC2016  # expanded on the host
script+='
    (kill -0 $PPID || exit; while kill -0 $PPID && kill -0 $$; do sleep 0.2; done
        kill $$; sleep 5; kill -s KILL -- -$$) </dev/null >/dev/null 2>&1 &
    exec '
for word; do script+=$(quote "$word"); done
exec "${ssh[@]}" "$script"
