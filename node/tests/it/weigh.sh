# A worker with one task, which differs between processes. Only the answer 0.5 gets a score at once.
# It appends each call to the file $1. $2 is its list of features, and the file $3 its result for `weigh`.
while read -r line; do
    printf '%s\n' "$line" >>"$1"
    id=${line#*\"id\":}
    case $line in
    *'"method":"hello"'*) result="{\"name\":\"sh\",\"tasks\":[\"digits\"],\"features\":$2}" ;;
    *'"method":"make_task"'*) result="{\"tasks\":[{\"input\":$$,\"secret\":1}]}" ;;
    *'"output":"raise"'*) result='"not a list of scores"' ;;
    *'"method":"score"'*)
        scores=
        while [ "${line#*\"output\":}" != "$line" ]; do
            line=${line#*\"output\":}
            case $line in
            0.5*) scores="$scores,0.5" ;;
            *) scores="$scores,null" ;;
            esac
        done
        result="{\"scores\":[${scores#,}]}"
        ;;
    *'"method":"weigh"'*) result=$(cat "$3") ;;
    *) result='{"output":1}' ;;
    esac
    printf '{"id":%s,"result":%s}\n' "${id%%,*}" "$result"
done
