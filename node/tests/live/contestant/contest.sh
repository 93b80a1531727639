# A competition's scorer or runner ($1). The runner cannot load a submission that says "broken",
# and the scorer cannot score one that says "poison".
output=1
if [ "$1" = runner ] && [ -n "$GANGLION_SUBMISSION" ]; then
    read -r entry <"$GANGLION_SUBMISSION"
    if [ "$entry" = broken ]; then
        printf 'Traceback\033[2J\nValueError: no model\n' >&2
        exit 1
    fi
    output="\"$entry\""
fi

while read -r line; do
    id=${line#*\"id\":}
    reply='"error":{"code":-32601,"message":"unknown method"}'
    case $line in
    *'"method":"hello"'*) reply='"result":{"name":"one","tasks":["one"]}' ;;
    *'"method":"make_task"'*) reply='"result":{"tasks":[{"input":1,"secret":1}]}' ;;
    *'"method":"score"'*poison*) exit 1 ;;
    *'"method":"score"'*) reply='"result":{"scores":[1]}' ;;
    *'"method":"forward"'*) reply='"result":{"output":'$output'}' ;;
    esac
    echo "{\"id\":${id%%[!0-9]*},$reply}"
done
