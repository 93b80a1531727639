#!/usr/bin/env bash
# A `sandbox_command` that runs each submission in a container with GPUs.
# TESTED WITHOUT A GPU, on Docker with --gpus none. See docs/guides/gpu.md.
#
#   sandbox_command = "/opt/ganglion/gpu-container.sh --gpus device=0 my-runner:1"
#   runner_command = "python3 /opt/runner.py"     # as the image sees it
set -euo pipefail

usage() {
    echo "usage: $0 [--engine PROGRAM] [--gpus all|none|device=N|amd] IMAGE RUNNER..." >&2
    exit 2
}

engine=docker gpus=all
while (($# >= 2)) && [[ $1 == -* ]]; do
    case $1 in
        --engine) engine=$2 ;;
        --gpus) gpus=$2 ;;
        *) usage ;;
    esac
    shift 2
done
(($# >= 2)) || usage
image=$1 program=$2
shift 2

scratch=${GANGLION_LIMIT_SCRATCH:?is not set: name this script in sandbox_command}
# A container's memory includes its scratch space.
memory=$((GANGLION_LIMIT_MEMORY + scratch))
name=ganglion-sandbox-$RANDOM-$$
label=ganglion.sandbox=$UID@$HOSTNAME
options=(
    --name "$name" --label "$label" --rm --interactive --pull never --log-driver none --no-healthcheck
    --network none --read-only --user 65534:65534 --cap-drop ALL --security-opt no-new-privileges
    --memory "$memory" --memory-swap "$memory" --oom-score-adj 1000 --ulimit core=1
    --pids-limit "$GANGLION_LIMIT_PROCESSES" --cpus "$GANGLION_LIMIT_CORES"
    --tmpfs "/tmp:exec,uid=65534,size=$scratch" --shm-size "$scratch"
    --env HOME=/tmp --env USER=sandbox --workdir /tmp --entrypoint "$program"
)
case $gpus in
    none) ;;
    # The group is usually `render`, but Docker would look up a name in the image.
    amd) options+=(--device /dev/kfd --device /dev/dri --group-add "$(stat -c %g /dev/kfd)") ;;
    *) options+=(--gpus "$gpus") ;;
esac
for variable in GANGLION_WORKER_PROTOCOL LANG PYTHONDONTWRITEBYTECODE PYTHONHASHSEED GOMAXPROCS \
    TOKENIZERS_PARALLELISM JAVA_TOOL_OPTIONS {OMP,OPENBLAS,MKL,NUMEXPR,RAYON}_NUM_THREADS; do
    options+=(--env "$variable")
done
if [[ -n $GANGLION_SUBMISSION_DIR ]]; then
    options+=(
        --mount "type=bind,\"source=$GANGLION_SUBMISSION_DIR\",target=/submission,readonly"
        --env "GANGLION_SUBMISSION=/submission${GANGLION_SUBMISSION#"$GANGLION_SUBMISSION_DIR"}"
    )
fi

remove() { "$engine" rm --force --volumes "$1" </dev/null &>/dev/null || true; }

# A script that was killed has left its container, which may still hold the GPU.
others=$("$engine" ps --all --filter "label=$label" --format '{{.Names}}' </dev/null)
for other in $others; do
    kill -0 "${other##*-}" 2>/dev/null || remove "$other"
done

trap 'remove "$name"' EXIT
trap 'exit 143' TERM INT HUP
# Bash delays a trap until `create` has finished, but interrupts `wait` for it.
"$engine" create "${options[@]}" "$image" "$@" </dev/null >/dev/null
"$engine" start --attach --interactive "$name" <&0 &
wait $!
