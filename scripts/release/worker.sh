#!/bin/sh
# Scorer and runner of the recorded competitions. A submission is a number, which is also its score.
# With a number as its argument, it is a miner. The answer -1 crashes the scorer.
# Written in shell because `cargo test` must not need Python.
while read -r call; do
    id=$(printf '%s' "$call" | grep -o '"id":[0-9]*') || continue
    case $call in
        *'"method":"hello"'*) result='{"name":"number","tasks":["number"]}' ;;
        *'"method":"make_task"'*) result='{"tasks":[{"input":0,"secret":0}]}' ;;
        *'"method":"forward"'*) result="{\"output\":${1:-$(cat "$GANGLION_SUBMISSION")}}" ;;
        *'"method":"score"'*'"output":-1'*) exit 1 ;;
        *'"method":"score"'*)
            scores=$(printf '%s' "$call" | grep -o '"output":[^,}]*' | sed 's/.*://; s/null/0/' | paste -sd, -)
            metric="{\"name\":\"number\",\"better\":\"higher\",\"values\":[$scores]}"
            result="{\"scores\":[$scores],\"metrics\":[$metric]}"
            ;;
        *) result='{"ok":true}' ;;
    esac
    printf '{"jsonrpc":"2.0",%s,"result":%s}\n' "$id" "$result"
done
