# shellcheck shell=sh
# Runs a worker over SSH. Arguments: the directory of the SSH files, the host, and a command line.
files=$1 host=$2 command=$3

# Relative paths, because SSH interprets spaces and % in the paths of its options.
if ! { cd "$files" && [ -r id_ed25519 ] && [ -r known_hosts ]; } 2>/dev/null; then
    echo "cannot read id_ed25519 and known_hosts in $files; see docs/guides/remote-workers.md" >&2
    exit 1
fi

# A service cannot read ~/.ssh. Ignoring it everywhere makes `doctor` test what the service does.
set -- ssh -F /dev/null -T -i id_ed25519 -o IdentitiesOnly=yes -o IdentityAgent=none -o BatchMode=yes \
    -o UserKnownHostsFile=known_hosts -o StrictHostKeyChecking=yes -o ConnectTimeout=10 \
    -o ServerAliveInterval=5 -o ServerAliveCountMax=3 -- "ssh://$host"

# The node puts its copy of the Python SDK last on PYTHONPATH. The host gets it once per version.
sdk=${PYTHONPATH##*:} setup=
if [ -d "$sdk/sdk-files" ]; then
    copy=.cache/ganglion/sdk-$(cat "$sdk"/sdk-files/*/*.py "$sdk/ganglion_sdk.py" | cksum | tr ' ' -)
    # The loader comes last, so an interrupted transfer lacks it.
    (cd "$sdk" && tar -cf - sdk-files/*/*.py ganglion_sdk.py 2>/dev/null) | "$@" "
        cd && [ ! -d $copy ] || exit 0
        mkdir -p .cache/ganglion && new=\$(mktemp -d $copy.XXXXXX) || exit
        tar -xmof - -C \$new && [ -f \$new/ganglion_sdk.py ] && mv -T \$new $copy
        rm -rf \$new
        [ -d $copy ]" >&2 || exit
    setup="export PYTHONPATH=\"\${PYTHONPATH:+\$PYTHONPATH:}\$HOME/$copy\""
fi

# An SSH server leaves a command running when the connection ends. The background job ends the
# worker's process group instead, so that a hung worker does not keep the GPU.
exec "$@" "$setup
    export GANGLION_WORKER_PROTOCOL=1 GANGLION_WORKER_REMOTE=1
    (kill -0 \$PPID || exit; while kill -0 \$PPID && kill -0 \$\$; do sleep 1; done
        sleep 2; kill -s KILL -- -\$\$) </dev/null >/dev/null 2>&1 &
    exec $command"
