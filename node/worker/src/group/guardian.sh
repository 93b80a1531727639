# shellcheck shell=sh disable=SC2154
# Input of the guardian shell. Its parent appends assignments to `marker` and `leader`, and keeps the pipe open.
# When the pipe closes, the shell reaches the end of its input and the exit trap kills the process tree.
trap '' HUP INT QUIT TERM

# Prints a /proc path for each process that has the marker, or whose parent or group matches $known.
members() {
    grep -lsF "$marker=" /proc/[0-9]*/environ
    grep -lsE "^(PPid|NSpgid):.($known)([^0-9]|\$)" /proc/[0-9]*/status
}

# Stops each member, so that it cannot fork, and adds it to $pids.
collect() {
    known=${leader:-none}
    for _ in 1 2 3 4 5 6 7 8; do
        before=$pids
        for file in $(members); do
            pid=${file#/proc/}
            pid=${pid%/*}
            case "$pids " in *" $pid "*) continue ;; esac
            kill -s STOP "$pid"
            pids="$pids $pid"
            known="$known|$pid"
        done
        [ "$pids" = "$before" ] && break
    done
}

kill_tree() {
    pids=
    # /proc may be missing, or belong to another PID namespace.
    # shellcheck disable=SC3013
    [ /proc/self -ef "/proc/$$" ] && collect
    [ -n "$leader" ] && kill -s KILL -- "-$leader"
    for pid in $pids; do kill -s KILL "$pid"; done
}

trap kill_tree EXIT
