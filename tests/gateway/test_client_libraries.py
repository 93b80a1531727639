"""Client libraries and agents work as docs/guides/clients.md says.

A test is skipped without its client. The Python packages are in clients/requirements.txt, and
GANGLION_CLIENTS names a copy of clients after `npm install`.
"""

import asyncio
import json
import os
import subprocess
from pathlib import Path

import pytest
import upstream
from upstream import ANSWER
from wire import CHAT, COMPLETIONS, MODEL, user

pytestmark = pytest.mark.slow
DIRECTORY = os.environ.get("GANGLION_CLIENTS")
needs_npm = pytest.mark.skipif(not DIRECTORY, reason="GANGLION_CLIENTS is not set")


@pytest.fixture
def gateway(scripted_net, monkeypatch):
    for switch in ("LITELLM_LOCAL_MODEL_COST_MAP", "OPENAI_AGENTS_DISABLE_TRACING"):
        monkeypatch.setenv(switch, "True")
    monkeypatch.setenv("HF_HUB_OFFLINE", "1")
    monkeypatch.setenv("NO_PROXY", "127.0.0.1")
    return scripted_net.gateway


def reasons_first(call):
    call.start()
    for delta in [{"reasoning_content": "Let me see."}, *upstream.deltas(call.body)]:
        call.delta(delta)
    call.finish("tool_calls" if "tool_calls" in delta else "stop")


def run(command, directory, **environment):
    result = subprocess.run(
        command,
        cwd=directory,
        env={"PATH": os.environ["PATH"], **environment},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=120,
    )
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@needs_npm
def test_vercel_ai_sdk(gateway, server):
    prompt = server.script(reasons_first).prompt
    command = ["node", "--test-reporter=tap", "vercel.test.mjs"]
    settings = {"BASE_URL": gateway.base_url, "MODEL": MODEL, "ANSWER": ANSWER}
    assert "\nok 1 " in run(command, DIRECTORY, REASONING_PROMPT=prompt, **settings)


CODEX_CONFIG = """
model = "{model}"
model_provider = "ganglion"
check_for_update_on_startup = false
analytics.enabled = false
feedback.enabled = false
otel.metrics_exporter = "none"

[features]
apps = false
plugins = false
remote_plugin = false
daemon_auto_start = false
daemon_updates = false
api_key_model_discovery = false
model_catalog_lookup = false

[model_providers.ganglion]
name = "Ganglion"
base_url = "{url}"
env_key = "GANGLION_API_KEY"
"""


@needs_npm
def test_codex(gateway, server, tmp_path):
    def looks_then_answers(call):
        call.start()
        call.delta({"reasoning_content": "Let me see."})
        if call.body["messages"][-1]["role"] == "tool":
            call.text(ANSWER)
            return call.finish()
        function = {"name": "view_image", "arguments": json.dumps({"path": "missing.png"})}
        call.delta({"tool_calls": [{"index": 0, "id": "call0", "function": function}]})
        call.finish("tool_calls")

    script = server.script(looks_then_answers)
    (tmp_path / "config.toml").write_text(CODEX_CONFIG.format(model=MODEL, url=gateway.base_url))
    codex = Path(DIRECTORY, "node_modules", ".bin", "codex")
    command = [codex, "exec", "--skip-git-repo-check", "--sandbox", "read-only", script.prompt]
    # Whatever else Codex asks for goes to the scripted server, which is no proxy.
    proxy = {"HTTPS_PROXY": server.url, "HTTP_PROXY": server.url, "NO_PROXY": "127.0.0.1"}
    home = {"HOME": str(tmp_path), "CODEX_HOME": str(tmp_path)}
    assert run(command, tmp_path, GANGLION_API_KEY="unused", **home, **proxy).strip() == ANSWER
    _, second = (call.body for call in script.calls)
    roles = [message["role"] for message in second["messages"]]
    assert roles[0] == "system" and "system" not in roles[1:], roles
    assert second["messages"][-2]["reasoning_content"] == "Let me see."
    assert "view_image" in [tool["function"]["name"] for tool in second["tools"]]


def test_litellm(gateway, server):
    litellm = pytest.importorskip("litellm")
    litellm.telemetry = False
    options = {"model": f"openai/{MODEL}", "api_base": gateway.base_url, "api_key": "unused"}
    script = server.script()
    thinking = {"chat_template_kwargs": {"enable_thinking": False}}
    reply = litellm.completion(messages=user(script.prompt), extra_body=thinking, **options)
    assert reply.choices[0].message.content == ANSWER
    assert script.calls[0].body["chat_template_kwargs"] == {"enable_thinking": False}

    history = [*user("Hi"), reply.choices[0].message.model_dump(), *user("Again")]
    chunks = litellm.completion(messages=history, stream=True, **options)
    assert "".join(chunk.choices[0].delta.content or "" for chunk in chunks) == ANSWER
    assert litellm.responses(input="Hi", **options).output[0].content[0].text == ANSWER
    for stream in (False, True):
        with pytest.raises(litellm.ContextWindowExceededError):
            litellm.completion(messages=user("word " * 600), stream=stream, **options)


def test_openai_agents(gateway, server):
    agents = pytest.importorskip("agents")
    openai = pytest.importorskip("openai")
    agents.set_tracing_disabled(True)

    @agents.function_tool
    def weather(city: str) -> str:
        return f"rain in {city}"

    async def converse(kind, hosted):
        async with openai.AsyncOpenAI(base_url=gateway.base_url, api_key="unused") as client:
            tools, model = [weather, *hosted], kind(MODEL, client)
            agent = agents.Agent(name="a", instructions="Be brief.", tools=tools, model=model)
            first = await agents.Runner.run(agent, server.script(reasons_first).prompt)
            assert first.final_output == "weather said rain in Zürich"
            history = [*first.to_input_list(), *user("Again")]
            second = agents.Runner.run_streamed(agent.clone(tools=[]), history)
            assert [event async for event in second.stream_events()]
            assert second.final_output == ANSWER

    asyncio.run(converse(agents.OpenAIResponsesModel, [agents.WebSearchTool()]))
    asyncio.run(converse(agents.OpenAIChatCompletionsModel, []))


def test_lm_eval(gateway, caplog):
    models = pytest.importorskip("lm_eval.models.openai_completions")
    instance = pytest.importorskip("lm_eval.api.instance").Instance
    url = gateway.base_url.removesuffix("/v1")
    options = {"model": MODEL, "tokenizer_backend": None, "max_retries": 1}

    def generate(model, prompt):
        return model.generate_until(
            [instance("generate_until", {}, (prompt, {"until": ["\n"]}), 0)]
        )

    chat = models.LocalChatCompletion(base_url=url + CHAT, **options)
    assert generate(chat, chat.apply_chat_template(user("Hi"))) == [ANSWER]
    legacy = models.LocalCompletionsAPI(base_url=url + COMPLETIONS, **options)
    assert generate(legacy, "Hi") == [ANSWER]

    with pytest.raises(OSError, match="400"):
        legacy.model_call(["Hi"], generate=False)
    assert "generate_until" in caplog.text
