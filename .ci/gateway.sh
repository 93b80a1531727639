# shellcheck shell=bash disable=SC2154  # variables of common.sh
# Steps for the OpenAI gateway and for subnets of language models.

readonly GATEWAY_PYTHON="$OUT/python-gateway"
readonly CHAT_PYTHON="$OUT/python-chat"
readonly MODELS="$OUT/models"
readonly LLAMA_CPP='llama.cpp=9222=cpu*'
readonly OLLAMA_PACKAGE='ollama=0.24.0=cpu*'

has_node() {
    local major
    major=$(node --print 'parseInt(process.versions.node)' 2>/dev/null) &&
        ((major >= 26)) && command -v npm >/dev/null
}

# Debian's and Ubuntu's own packages are too old.
need_node() {
    has_node && return
    if command -v micromamba >/dev/null; then
        from_conda node-26 nodejs=26
    fi
    has_node || fail "Node 26 or later is required: install it or micromamba"
}

# Puts llama-server on PATH, and the converted models of these names in $MODELS.
need_models() {
    command -v llama-server >/dev/null || from_conda llama-server "$LLAMA_CPP"
    venv "$CHAT_PYTHON"
    run "$CHAT_PYTHON/bin/pip" install --quiet -r examples/chat/requirements.txt
    limited 1200 "$CHAT_PYTHON/bin/python" examples/chat/models.py --dir "$MODELS" "$@"
}

# OpenAI's schema is not in the repository. If it is at hand, the tests use it.
need_openai_schema() {
    [[ -n ${GANGLION_OPENAI_SCHEMA:-} ]] ||
        skip "validation of the gateway's replies against OpenAI's schema" \
            "set GANGLION_OPENAI_SCHEMA to the document of https://github.com/openai/openai-openapi, as JSON"
}

# gateway_tests SECONDS ARGUMENT...: runs pytest in tests/gateway, and keeps the logs
# if it fails.
gateway_tests() {
    local seconds=$1 dir="$OUT/$current"
    shift
    need_binary
    need_pytest "$GATEWAY_PYTHON" tests/gateway/requirements.txt
    need_openai_schema
    noting_skips limited "$seconds" env GANGLION_BINARY="$binary" \
        "$GATEWAY_PYTHON/bin/pytest" -q --durations=10 --basetemp "$dir" tests/gateway "$@" ||
        fail "the tests failed; their testnets are in $dir"
    rm -rf "$dir"
}

# OpenAI's clients, LangChain, faults, routing and access control, with scripted model servers.
step_gateway() {
    local PATH=$PATH client="$OUT/node-client"
    need_node
    mkdir -p "$client"
    cp tests/gateway/node/*.{json,mjs} "$client"
    run npm install --prefix "$client" --no-package-lock --ignore-scripts --no-audit --no-fund
    # Only linted here; `gateway_slow` runs it.
    cp tests/gateway/clients/*.mjs "$client"
    run env --chdir "$client" node_modules/.bin/eslint --max-warnings 0 .
    GANGLION_NODE_CLIENT=$client gateway_tests 1800 -m "not slow and not llm and not ollama"
}

# Time limits, health, relays, the audit of users' calls, tracks, and large client libraries.
step_gateway_slow() {
    local PATH=$PATH clients="$OUT/node-clients"
    need_node
    mkdir -p "$clients"
    cp tests/gateway/clients/*.{json,mjs} "$clients"
    run npm install --prefix "$clients" --no-package-lock --ignore-scripts --no-audit --no-fund
    venv "$GATEWAY_PYTHON"
    run "$GATEWAY_PYTHON/bin/pip" install --quiet -r tests/gateway/requirements.txt \
        -r tests/gateway/clients/requirements.txt
    GANGLION_CLIENTS=$clients gateway_tests 2400 -m slow
}

# The gateway and the fidelity scorers with llama-server and the smallest models.
step_llm() {
    local PATH=$PATH
    need_models 135m 360m minilm
    GANGLION_MODELS=$MODELS gateway_tests 1800 -m llm
}

# A miner with Ollama, set up as the guide says.
step_ollama() {
    local PATH=$PATH
    command -v ollama >/dev/null || from_conda ollama "$OLLAMA_PACKAGE"
    need_models 135m
    GANGLION_MODELS=$MODELS gateway_tests 1200 -m ollama
}

# Rejections of honest answers from differently set-up servers, with real models.
step_honest() {
    local PATH=$PATH
    need_binary
    command -v ollama >/dev/null || from_conda ollama "$OLLAMA_PACKAGE"
    need_models 135m 360m
    limited 7200 env GANGLION_BINARY="$binary" python3 examples/chat/honest.py --models "$MODELS"
}

step_gateway_bench() {
    need nginx nginx-light
    need wrk wrk
    need_binary
    limited 3600 env GANGLION_BINARY="$binary" bench/gateway/run.py --cache "$OUT/gateway-bench"
}

# Incentive of cheating miners beside an honest one, with real models.
step_cheats() {
    local PATH=$PATH
    need_binary
    need_models 135m 360m
    limited 7200 env GANGLION_BINARY="$binary" python3 examples/chat/cheats.py --models "$MODELS"
}
