#!/bin/sh
# Joins a subnet, or resumes the node that is in the volume.
#
#   GANGLION_INVITATION   the line that `ganglion subnet invite` printed
#   GANGLION_ROLE         miner, validator or observer
#   GANGLION_ALLOW_CODE   consent to run the subnet's package: its digest, or `all`
#
# A new miner or validator also needs one of these:
#
#   GANGLION_COLDKEY        the address that receives the rewards
#   GANGLION_PASSWORD_FILE  a mounted file, whose first line encrypts the keys that are created in the volume
#
# Optional: GANGLION_NAME, GANGLION_STAKE and GANGLION_SUBMIT stand for those flags of `ganglion join`, and every
# setting has its usual variable.
#
# Arguments that begin with `-` are further flags of `join`. Any other arguments run as a command instead.
set -eu

# Installers need more space than an in-memory /tmp has.
export TMPDIR="$GANGLION_HOME/tmp"
mkdir -p "$HOME" "$TMPDIR"
# Kubernetes may open the files of a volume to its group.
for secret in "$GANGLION_HOME"/keys/*/*.json "$GANGLION_HOME"/nodes/*/api.token; do
    chmod go= "$secret" 2>/dev/null || true
done

case ${1:--} in
    -*) ;;
    *) exec "$@" ;;
esac

fail() {
    echo "error: $1" >&2
    exit 2
}

# Whether a variable, a flag or the volume may provide a coldkey. If it does not after all, `join` refuses too, but
# names its flags instead of the variables.
has_coldkey() {
    [ -z "${GANGLION_COLDKEY:-}${GANGLION_PASSWORD_FILE:-}" ] || return 0
    for flag; do
        case $flag in --coldkey* | --password-file* | --no-password) return 0 ;; esac
    done
    for file in "$GANGLION_HOME"/keys/coldkeys/*.json "$GANGLION_HOME"/nodes/*/* "${GANGLION_DATA_DIR:-}"/node.toml; do
        [ ! -e "$file" ] || return 0
    done
    return 1
}

# kustomize keeps the spaces around a value in an env file.
for name in INVITATION ROLE ALLOW_CODE COLDKEY PASSWORD_FILE NAME STAKE SUBMIT; do
    value=$(printenv "GANGLION_$name") || continue
    export "GANGLION_$name=$(printf %s "$value" | sed 's/^[[:space:]]*//; s/[[:space:]]*$//')"
done

[ -n "${GANGLION_INVITATION:-}" ] || fail "set GANGLION_INVITATION to the subnet's invitation"
case ${GANGLION_ROLE:-} in
    miner) [ -n "${GANGLION_SUBMIT:-}" ] || set -- --mine "$@" ;;
    validator) set -- --validate "$@" ;;
    observer) ;;
    *) fail "set GANGLION_ROLE to miner, validator or observer${GANGLION_ROLE:+, not \"$GANGLION_ROLE\"}" ;;
esac
[ "$GANGLION_ROLE" = observer ] || has_coldkey "$@" ||
    fail "set GANGLION_COLDKEY to the address that receives the rewards, or GANGLION_PASSWORD_FILE to create an encrypted coldkey"

exec ganglion join --yes "$@" \
    ${GANGLION_COLDKEY:+"--coldkey=$GANGLION_COLDKEY"} \
    ${GANGLION_NAME:+"--name=$GANGLION_NAME"} \
    ${GANGLION_STAKE:+"--stake=$GANGLION_STAKE"} \
    ${GANGLION_SUBMIT:+"--submit=$GANGLION_SUBMIT"} \
    -- "$GANGLION_INVITATION"
