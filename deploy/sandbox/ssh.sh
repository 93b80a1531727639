#!/bin/sh
# A `sandbox_command` that runs each submission on another machine, through a sandbox command there.
# See docs/guides/remote-workers.md.
#
#   sandbox_command = "/opt/ganglion/ssh.sh DATA_DIR/ssh me@box /opt/gpu-container.sh my-runner:1"
#   runner_command = "python3 /opt/runner.py"     # as the image sees it
#
# It exits with 255 if the machine is lost or cannot store the submission, so that the node repeats the turn.
#
# The node embeds this file, and runs it under the name `worker_host` for that setting.
set -u

MARKER=ganglion-command-starts-here

fail() {
    printf '%s\n' "$2" >&2
    exit "$1"
}

# Quotes a word for a POSIX shell.
quote() (
    rest=$1
    while [ "${rest#*\'}" != "$rest" ]; do
        printf "'%s'\\\\'" "${rest%%\'*}"
        rest=${rest#*\'}
    done
    printf "'%s' " "$rest"
)

# Usage: use_host SSH_DIRECTORY [USER@]HOST[:PORT]
use_host() {
    # Relative paths, because SSH interprets spaces and % in the paths of its options.
    { cd -- "$1" && [ -r id_ed25519 ] && [ -r known_hosts ]; } >/dev/null 2>&1 ||
        fail "$setup_failure" "cannot read id_ed25519 and known_hosts in $1; see docs/guides/remote-workers.md"

    host=$2 port=
    case $host in
        *\]) ;;
        *:*) port=${host##*:} host=${host%:*} ;;
    esac
    # SSH rejects an IPv6 address in a URI, but decodes a user such as me%40example.org only there.
    case $2 in
        *\[*) host=$(printf %s "$host" | tr -d '[]') ;;
        *[%/]*) host=ssh://$2 port= ;;
    esac
}

# Usage: exec_ssh COMMAND [OPTION...]
# A service cannot read ~/.ssh. Ignoring it everywhere makes `doctor` test what the service does.
exec_ssh() {
    remote=$1
    shift
    exec ssh -F /dev/null -T -i id_ed25519 -o IdentitiesOnly=yes -o IdentityAgent=none -o BatchMode=yes \
        -o UserKnownHostsFile=known_hosts -o StrictHostKeyChecking=yes -o "ConnectTimeout=$connect_seconds" \
        -o "ServerAliveInterval=$alive_seconds" -o "ServerAliveCountMax=$alive_count" \
        ${port:+-p "$port"} "$@" -- "$host" "$remote"
}

# Copies the lines before the marker to descriptor 3. `read` takes nothing from a pipe beyond its line.
copy_greeting() {
    while LC_ALL=C IFS='' read -r line || [ -n "$line" ]; do
        [ "$line" != "$MARKER" ] || break
        # A key with a forced command prints no marker, so the reply to `hello` ends the greeting too.
        case $line in
            *'"result"'*'"tasks"'* | *'"error"'*'"code":'*) printf '%s\n' "$line" && break ;;
        esac
        [ -z "$line" ] || printf '%s\n' "$line" >&3
    done
}

# Usage: session SETUP COMMAND STOP [OPTION...]
# Runs COMMAND in the host's home directory, and exits with its status. The login shell's output goes to descriptor 3.
session() {
    # An SSH server leaves a command running when the connection ends. The background job runs STOP and
    # then kills the process group, so that a hung command does not keep the GPU.
    script="cd; $1
        (kill -0 \$PPID || exit; while kill -0 \$PPID && kill -0 \$\$; do sleep $poll_seconds; done
            $3; kill -s KILL -- -\$\$) </dev/null >/dev/null 2>&1 &
        printf '\\n%s\\n' $MARKER
        exec $2"
    shift 3

    # Named pipes, because a pipeline would hide SSH's process id and status.
    pipes=$(mktemp -d 2>/dev/null || mktemp -d pipes.XXXXXX) && mkfifo "$pipes/out" "$pipes/err" ||
        exit "$setup_failure"
    exec 4<&0
    exec_ssh "$script" "$@" <&4 >"$pipes/out" 2>"$pipes/err" 3>&- 4<&- &
    client=$!
    trap 'kill "$client" 2>/dev/null; exit 255' HUP INT TERM
    exec </dev/null 4<"$pipes/out" 5<"$pipes/err"
    rm -r "$pipes"

    {
        copy_greeting <&4
        # Errors wait for the greeting, because the node reports the last line as the cause of a failure.
        cat -u <&4 &
        exec >&2 4<&-
        cat -u <&5
        wait
    } &
    # The node must notice when the command closes its output.
    exec >/dev/null 4<&- 5<&-
    wait "$client"
    status=$?
    wait
    exit "$status"
}

# Usage: worker SSH_DIRECTORY HOST COMMAND_LINE
worker() {
    setup_failure=1 connect_seconds=10 alive_seconds=5 alive_count=3 poll_seconds=1
    use_host "$1" "$2"
    setup='export GANGLION_WORKER_PROTOCOL=1 GANGLION_WORKER_REMOTE=1'

    # The node puts its copy of the Python SDK last on PYTHONPATH. The host gets it once per version.
    sdk=${PYTHONPATH:-}
    sdk=${sdk##*:}
    if [ -d "$sdk/sdk-files" ]; then
        copy=.cache/ganglion/sdk-$(cat "$sdk"/sdk-files/*/*.py "$sdk/ganglion_sdk.py" | cksum | tr ' ' -)
        # The loader comes last, so an interrupted transfer lacks it.
        (cd "$sdk" && tar -cf - sdk-files/*/*.py ganglion_sdk.py 2>/dev/null) | (exec_ssh "
            cd && [ ! -d $copy ] || exit 0
            mkdir -p .cache/ganglion && new=\$(mktemp -d $copy.XXXXXX) || exit
            tar -xmof - -C \$new && [ -f \$new/ganglion_sdk.py ] && mv -T \$new $copy
            rm -rf \$new
            [ -d $copy ]") >&2 || exit
        setup="$setup PYTHONPATH=\"\${PYTHONPATH:+\$PYTHONPATH:}\$HOME/$copy\""
    fi
    session "$setup" "$3" 'sleep 2' 3>&2
}

# Returns a command's status. If SSH fails, exits and reports the cause without the host's name.
ask() {
    said=$(exec_ssh "$1" </dev/null 2>&1 >/dev/null)
    status=$?
    [ "$status" = 255 ] || [ "$status" = 127 ] || return "$status"
    for cause in 'bad permissions' 'Permission denied' 'Host key verification failed' 'Could not resolve hostname' \
        'Connection refused' 'No route to host' 'Network is unreachable' 'timed out' 'not responding' \
        'command not found' 'the connection failed'; do
        # Not every shell says "command".
        case $said in *"${cause#command }"*) break ;; esac
    done
    fail 255 "cannot connect to the sandbox's machine: $cause"
}

# Reports a failure on descriptor 3, because a pipeline has only the status of its last command.
pack() {
    tar -cC "$dir" --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=u+w,a+rX . || echo failed >&3
}

is_digest() {
    case $1 in *[!0-9a-f]*) return 1 ;; esac
    [ ${#1} = 64 ]
}

# Uploads the submission unless the host has it, and sets `setup` to the commands that select it.
store_submission() {
    digest=${GANGLION_SUBMISSION_DIGEST:-}
    is_digest "$digest" || digest=$({ pack | sha256sum | cut -c -64; } 3>&1)
    is_digest "$digest" || exit 255
    cache=.cache/ganglion/submissions
    stored=$cache/$digest
    setup="export GANGLION_SUBMISSION_DIR=\"\$HOME\"/$stored"
    setup="$setup GANGLION_SUBMISSION=\"\$HOME\"/$stored$(quote "${GANGLION_SUBMISSION#"$dir"}")"
    if ask "cd && [ -d $stored ] && touch $stored"; then return; fi

    # The least recently used submissions make room, and only the owner can enter the cache.
    part=$stored.$(od -An -N4 -tu4 /dev/urandom | tr -d ' ')
    upload="cd && mkdir -p $cache && chmod 700 $cache &&
        (cd $cache && ls -t | tail -n +$keep | xargs rm -rf) &&
        mkdir $part && tar -xmpC $part"
    failure=$({ pack | exec_ssh "$upload" -q >/dev/null; } 3>&1) && [ -z "$failure" ] || exit 255
    # Renamed only by the next connection, because tar accepts some truncated archives.
    setup="$setup; { mv -T $part $stored || rm -rf $part; } && [ -d $stored ] || exit 255"
}

sandbox() {
    usage="usage: $0 [--keep SUBMISSIONS] SSH_DIRECTORY [USER@]HOST[:PORT] SANDBOX_COMMAND... RUNNER..."
    keep=8
    if [ "${1:-}" = --keep ]; then
        keep=${2:-}
        case $keep in '' | 0* | *[!0-9]* | ?????*) fail 2 "$usage" ;; esac
        shift 2
    fi
    [ $# -ge 4 ] || fail 2 "$usage"
    case $2 in -* | *@-*) fail 2 "invalid host $2: it must not begin with a hyphen" ;; esac
    [ -n "${GANGLION_SUBMISSION_DIR+set}" ] ||
        fail 1 'GANGLION_SUBMISSION_DIR is not set: name this script in sandbox_command'
    dir=$GANGLION_SUBMISSION_DIR

    # A silent link must fail before the time limit does, since a timeout is the submission's fault.
    setup_failure=255 connect_seconds=6 alive_seconds=2 alive_count=2 poll_seconds=0.2
    use_host "$1" "$2"
    shift 2

    if [ -n "$dir" ]; then
        store_submission
    else
        ask true || exit
        setup='export GANGLION_SUBMISSION= GANGLION_SUBMISSION_DIR='
    fi
    for variable in GANGLION_WORKER_PROTOCOL GANGLION_LIMIT_MEMORY GANGLION_LIMIT_SCRATCH GANGLION_LIMIT_PROCESSES \
        GANGLION_LIMIT_CORES LANG PYTHONDONTWRITEBYTECODE PYTHONHASHSEED GOMAXPROCS TOKENIZERS_PARALLELISM \
        JAVA_TOOL_OPTIONS OMP_NUM_THREADS OPENBLAS_NUM_THREADS MKL_NUM_THREADS NUMEXPR_NUM_THREADS RAYON_NUM_THREADS; do
        setup="$setup; export $variable=$(eval "quote \"\${$variable:-}\"")"
    done

    # The command is stopped as the node would stop it: with SIGTERM, and later by force. Greetings and SSH's
    # messages are dropped: they name the host, and the node shows the last line to authors and in its API.
    session "$setup" "$(for word; do quote "$word"; done)" 'kill $$; sleep 5' -q 3>/dev/null
}

if [ "$0" = worker_host ]; then
    worker "$@"
else
    sandbox "$@"
fi
