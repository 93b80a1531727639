# A scorer whose reply to each answer is written in the answer: see answers.rs.
# $1 is its list of features, $2 its score for a missing answer, and $3 a directory. There it appends
# each `weigh` call to the file `weighed`, and reads its result from the file `weights`.

score() {
    scores='' reasons='' rejected='' void=''
    while [ "${line#*\"uid\":}" != "$line" ]; do
        line=${line#*\"uid\":}
        uid=${line%%,*}
        line=${line#*\"output\":}
        word=${line%%[ ,]*}
        score=0 reason=null
        case ${word#\"} in
        null) score=$2 ;;
        crash) exit 1 ;;
        error) result='"not a list of scores"' && return ;;
        raise) reason='"the scorer raised ValueError on the answer"' ;;
        defer) score=null ;;
        invalid) score=1.5 ;;
        reject) rejected="$rejected,{\"uid\":$uid,\"reason\":\"wrong\"}" ;;
        cheat) rejected="$rejected,{\"uid\":$uid,\"reason\":\"fake\",\"disqualify\":true}" ;;
        void) void=',"void":"no reference"' ;;
        *) score=${word#\"} ;;
        esac
        scores="$scores,$score" reasons="$reasons,$reason"
    done
    result="{\"scores\":[${scores#,}],\"reasons\":[${reasons#,}],\"rejected\":[${rejected#,}]$void}"
}

while read -r line; do
    id=${line#*\"id\":}
    case $line in
    *'"method":"hello"'*) result="{\"name\":\"sh\",\"tasks\":[\"scripted\"],\"features\":$1}" ;;
    *'"method":"make_task"'*)
        result=''
        for task in 0 1 2 3 4 5 6 7; do result="$result,{\"input\":$task,\"secret\":$task}"; done
        result="{\"tasks\":[${result#,}]}"
        ;;
    *'"method":"score"'*) score "$@" ;;
    *'"method":"weigh"'*)
        printf '%s\n' "$line" >>"$3/weighed"
        read -r result <"$3/weights"
        ;;
    *'"id":'*) result='{}' ;;
    *) continue ;;
    esac
    printf '{"id":%s,"result":%s}\n' "${id%%,*}" "$result"
done
