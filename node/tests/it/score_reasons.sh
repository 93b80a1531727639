# A scorer that gives the answer 1 full marks, fails on the answer 7 with the task's secret in its error,
# and gives any other answer 0 with a long reason that has markup and an escape sequence. As a miner it answers 0.
while read -r line; do
    id=${line#*\"id\":}
    case $line in
    *'"method":"hello"'*) reply='"result":{"name":"sh","tasks":["digits"]}' ;;
    *'"method":"make_task"'*) reply='"result":{"tasks":[{"input":1,"secret":"hidden"}]}' ;;
    *'"output":7'*) reply='"error":{"code":-32603,"message":"KeyError: hidden"}' ;;
    *'"method":"score"'*)
        scores='' reasons=''
        while [ "${line#*\"output\":}" != "$line" ]; do
            line=${line#*\"output\":}
            case $line in
            1*) scores="$scores,1" reasons="$reasons,null" ;;
            *) scores="$scores,0" reasons="$reasons,\"\\u001b[2J<b>old format</b>$(printf '%09999d' 0)\"" ;;
            esac
        done
        reply="\"result\":{\"scores\":[${scores#,}],\"reasons\":[${reasons#,}]}"
        ;;
    *) reply='"result":{"output":0}' ;;
    esac
    printf '{"id":%s,%s}\n' "${id%%,*}" "$reply"
done
