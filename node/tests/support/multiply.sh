# A worker of the task "multiply": the answer to a number is that number times the parameter `factor`.
# It serves both roles. The first argument makes it fail in one way.
fault=$1

# Sets `value` to the digits that follow the key $1 in the text $2.
number() {
    value=${2#*\""$1"\":}
    value=${value%%[!0-9]*}
}

while read -r line; do
    number id "$line"
    id=$value
    case $line in
    *'"method":"hello"'*)
        if [ "$fault" = missing ]; then
            printf "\033[31mModuleNotFoundError: No module named 'torch'\n" >&2
            exit 1
        fi
        number factor "$line"
        factor=${value:-1}
        result='{"name":"multiplier","tasks":["multiply"]}'
        [ "$fault" = other ] && result='{"name":"divider","tasks":["divide"]}'
        ;;
    *'"method":"make_task"'*)
        number round "$line"
        round=$value
        number n "$line"
        tasks=
        while [ "$value" -gt 0 ]; do
            input=$value
            [ "$fault" = unseeded ] && input=$$
            # Inputs that repeat would fail `dev --strict`.
            [ "$fault" = overflowing ] && input=$((round * 100 + value))
            tasks="$tasks,{\"input\":$input,\"secret\":$((input * factor))}"
            value=$((value - 1))
        done
        result="{\"tasks\":[${tasks#,}]}"
        ;;
    *'"method":"forward"'*)
        number input "$line"
        # An app's file comes back as it is.
        case $line in *'"file":'*)
            file=${line#*\"file\":*\"}
            echo "{\"id\":$id,\"result\":{\"output\":{\"../name\":\"${file%%\"*}\"}}}"
            continue
            ;;
        esac
        case $fault in
        raises)
            echo "{\"id\":$id,\"error\":{\"code\":-32603,\"message\":\"out of memory\"}}"
            continue
            ;;
        silent) continue ;;
        # Right only if the validator's factor is 3, and then only for even numbers.
        half) result="{\"output\":$((value * 3 + value % 2))}" ;;
        wrong) result='{"output":0}' ;;
        *) result="{\"output\":$((value * factor))}" ;;
        esac
        ;;
    *'"method":"score"'*)
        number secret "$line"
        secret=$value
        scores=
        errors=
        while [ "${line#*\"output\":}" != "$line" ]; do
            number output "$line"
            line=${line#*\"output\":}
            if [ "$value" = "$secret" ]; then scores="$scores,1"; else scores="$scores,0"; fi
            errors="$errors,$((value != secret))"
        done
        metrics=
        if [ "$fault" = measuring ]; then
            metrics=",\"metrics\":[{\"name\":\"errors\",\"better\":\"lower\",\"values\":[${errors#,}]}]"
        fi
        # As in SDKs up to 0.6.0, a right answer has an infinite ratio of 1e30.
        if [ "$fault" = overflowing ]; then
            ratios=$(echo "${errors#,}" | sed 's/0/1e30/g')
            metrics=",\"metrics\":[{\"name\":\"ratio\",\"better\":\"higher\",\"values\":[$ratios]}]"
        fi
        result="{\"scores\":[${scores#,}]$metrics}"
        ;;
    *) result=null ;;
    esac
    echo "{\"id\":$id,\"result\":$result}"
done
