"""Each call gets its own arguments, and what it hands over is encoded at once."""

import pytest

from projects import Author, Project

DRAW = "@g.make_task\ndef draw(rng): return [1], {7: 1}\n"
ITEMS = "import dataclasses\n@dataclasses.dataclass\nclass Items:\n    all: list\n"


@pytest.mark.parametrize(
    ("hint", "value", "path"),
    [
        ("", [1, 2], ""),
        (": list[int]", [1, 2], ""),
        (": dict", {"a": [1, 2]}, "['a']"),
        (": Items", {"all": [1, 2]}, ".all"),
        (": bytearray", "AQI=", ""),
    ],
)
def test_a_scorer_that_changes_its_task_scores_all_miners_alike(start, hint, value, path):
    source = f"""{ITEMS}{DRAW}
@g.score
def score(answer, secret{hint}, input{hint}):
    return (secret{path}.pop() + input{path}.pop()) / 4
"""
    reply = start(source, role="validator").score([0, 0, 0], value, input=value)
    assert reply["result"]["scores"] == [1, 1, 1]


def test_a_scorer_that_changes_an_array_scores_all_miners_alike(start):
    source = f"""import numpy\n{DRAW}
@g.score
def score(answer, secret: numpy.ndarray):
    secret /= 2
    return secret[0]
"""
    assert start(source, role="validator").score([0, 0], [1.0])["result"]["scores"] == [0.5, 0.5]


def test_a_secret_that_cannot_be_pickled_is_converted_for_each_answer(start):
    source = f"""import dataclasses, sqlite3\n{DRAW}
@dataclasses.dataclass
class Database:
    rows: list
    def __post_init__(self): self.connection = sqlite3.connect(":memory:")

@g.score
def score(answer, secret: Database):
    secret.connection.execute("create table once (x)")
    return secret.rows.pop()
"""
    reply = start(source, role="validator").score([0, 0, 0], {"rows": [0, 1]})
    assert reply["result"]["scores"] == [1, 1, 1]


def test_only_the_setup_changes_the_params_of_later_calls(start):
    source = f"""{DRAW}
@g.setup
def load(params, ctx):
    params.setdefault("scale", 0.5)
    ctx.params["model"] = object()

@g.score
def score(answer, ctx):
    assert ctx.params.pop("model")
    return ctx.params["left"].pop() * ctx.params["scale"]
"""
    worker = start(source, role="validator", params={"left": [0, 0, 1]})
    assert worker.score([0, 0])["result"]["scores"] == [0.5, 0.5]


@pytest.mark.parametrize("kind", ["def", "async def"])
@pytest.mark.parametrize("stream", [False, True])
def test_a_generator_may_reuse_its_buffer(start, kind, stream):
    source = f"""
@g.miner
{kind} answer(count):
    buffer = [0]
    for buffer[0] in range(count):
        yield buffer
"""
    assert start(source).output(3, stream=stream) == [[0], [1], [2]]


@pytest.mark.parametrize("body", ["for n in inputs: yield fill(n)", "return map(fill, inputs)"])
def test_a_batch_may_reuse_its_buffer(start, body):
    source = f"""
buffer = [0]
def fill(n):
    buffer[0] = n
    return buffer

@g.miner(batch=3, batch_wait=60)
def answer(inputs):
    {body}
"""
    worker = start(source)
    calls = [worker.submit(n) for n in range(3)]
    assert [worker.reply(call)["result"]["output"] for call in calls] == [[0], [1], [2]]


def test_the_retry_of_a_batch_gets_the_inputs_as_they_were_sent(start):
    source = """
@g.miner(batch=2, batch_wait=60)
def answer(inputs): return [1 / numbers.pop() for numbers in inputs]
"""
    worker = start(source)
    good, bad = worker.submit([4, 2]), worker.submit([4, 0])
    assert worker.reply(good)["result"]["output"] == 0.5
    assert "ZeroDivisionError" in worker.reply(bad)["error"]["message"]


def test_an_async_result_is_encoded_before_other_coroutines_run(start):
    source = """
import asyncio

@g.miner
async def answer(n):
    buffer = [n]
    asyncio.get_running_loop().call_soon(buffer.clear)
    return buffer
"""
    assert start(source).output(5) == [5]


def test_half_precision_is_rounded_and_only_a_strict_run_fails_beyond_it(start):
    source = f"{DRAW}@g.score\ndef score(answer): return answer"
    rounded = [1 + 2**-10, 1 + 2**-6, -(2**-7)]
    node, strict = (start(source, role="validator", strict=flag) for flag in (False, True))
    assert node.score([*rounded, 1.5])["result"]["scores"] == [1, 1, 0, 0]
    assert strict.score(rounded)["result"]["scores"] == [1, 1, 0]
    assert "returned 1.5" in strict.score([1, 1.5])["error"]["message"]


@pytest.mark.parametrize(
    ("parameters", "fails"),
    [("answer, secret", True), ("answer, secret: dict[int, int]", False), ("answer", False)],
)
def test_only_a_strict_run_fails_for_keys_that_the_scorer_misses(start, parameters, fails):
    source = f"""
@g.make_task
def draw(rng, ctx): return 0, {{7: 1}} if ctx.index == 9 else {{}}

@g.score
def score({parameters}): return 1
"""
    assert "result" in start(source, role="validator").tasks(10)
    assert ("error" in start(source, role="validator", strict=True).tasks(10)) == fails


@pytest.mark.parametrize("is_competition", [False, pytest.param(True, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    ("secret", "score", "message"),
    [
        pytest.param("{7: 1}", "1", "dict keys that are not strings", marks=pytest.mark.slow),
        ("0", "1.5", "returned 1.5"),
    ],
)
def test_a_scorers_mistake_fails_dev_and_launch(
    binary, tmp_path, is_competition, secret, score, message
):
    with Author(binary, tmp_path) as author:
        author.require_landlock()
        project = Project(author, is_competition=is_competition)
        source = f"""
@g.make_task
def draw(rng): return rng.getrandbits(48), {secret}

@g.score
def score(answer, secret, input): return {score} if input % 2 else 1
"""
        project.worker("validator.py", source)
        for words in [["dev", project.dir, "--once"], project.launch_words()]:
            assert message in author.refusal(*words)
