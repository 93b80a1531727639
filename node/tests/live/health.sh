# A scorer, miner or runner ($1) without optional methods. Files in the directory $2 make it fail.
cd "$2" || exit 1
if [ "$1" = runner ] && [ -e down ]; then
    [ -e reboots ] && rm down
    exit 255
fi
features=
[ -e weighs ] && features='"weigh"'

while read -r line; do
    id=${line#*\"id\":}
    reply='"error":{"code":-32601,"message":"unknown method"}'
    case $line in
    *'"method":"hello"'*) reply='"result":{"name":"one","tasks":["one"],"features":['$features']}' ;;
    *'"method":"weigh"'*) [ -e defers ] && reply='"result":{"weights":null}' ;;
    *'"method":"make_task"'*) [ -e broken ] || reply='"result":{"tasks":[{"input":1,"secret":1}]}' ;;
    *'"method":"score"'*) reply='"result":{"scores":[1]}' ;;
    *'"method":"forward"'*)
        if [ -e cut ]; then
            : >down
            echo "Connection to gpu.example.org closed" >&2
            exit 255
        fi
        reply='"result":{"output":1}'
        ;;
    esac
    echo "{\"id\":${id%%[!0-9]*},$reply}"
done
