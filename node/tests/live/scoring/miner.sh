# A miner whose arguments are its answers to the tasks 0, 1, 2 and so on. It fails on `missing`.

while read -r line; do
    id=${line#*\"id\":}
    case $line in
    *'"method":"hello"'*) reply='"result":{"name":"sh","tasks":["scripted"]}' ;;
    *'"method":"forward"'*)
        task=${line#*\"input\":}
        eval "answer=\${$((${task%%[!0-9]*} + 1))}"
        case $answer in
        missing*) reply='"error":{"code":1,"message":"no answer"}' ;;
        *) reply="\"result\":{\"output\":\"$answer\"}" ;;
        esac
        ;;
    *'"id":'*) reply='"result":{}' ;;
    *) continue ;;
    esac
    printf '{"id":%s,%s}\n' "${id%%,*}" "$reply"
done
