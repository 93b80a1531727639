"""Workers with `packed_arrays=True`, and the encoding of long values."""

import base64
import contextlib
import itertools
import json
import random
import sys
import tracemalloc
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pydantic
import pytest
from numpy.typing import NDArray

from ganglion_sdk import _json
from ganglion_sdk._arrays import _CODES, PACKED
from ganglion_sdk._hints import Mismatch, converter

SERVE = "g.serve(packed_arrays=True)"
PAIR = {"$array": "yAE=", "dtype": "uint8", "shape": [2]}  # 200 and 1


@dataclass
class Record:
    a: NDArray[Any]


class Model(pydantic.BaseModel, arbitrary_types_allowed=True):
    a: np.ndarray | None = None
    b: list[NDArray[np.float32]] = []
    c: list[float] = []
    d: Any = None
    e: bytes = b""


def sent(value: Any) -> Any:
    return json.loads(_json.encode(value, PACKED.default))


def as_answer(hint: Any, value: Any) -> str:
    """Describes what a scorer gets, with all digits and dtypes."""
    try:
        with np.printoptions(floatmode="unique"):
            return repr(converter(hint, "answer", PACKED.answers)(value))
    except Mismatch as mismatch:
        return f"refused: {mismatch}".replace("got an object", "got an array")


@pytest.mark.parametrize("dtype", _CODES)
def test_a_packed_answer_is_read_exactly_as_its_list(dtype: str) -> None:
    info: Any = np.finfo if "float" in dtype else np.iinfo
    ends = [0, 1] if dtype == "bool" else [info(dtype).min, info(dtype).max, info(dtype).max]
    arrays = [np.array(ends, dtype), (np.arange(12) / 3).astype(dtype).reshape(2, 3, 2).T]
    arrays += [np.ones(shape, dtype) for shape in [(2,), (0,), (0, 4), (3, 0, 2), (2, 2)]]
    hints: list[Any] = [Any, list, list[int], list[list[float]], tuple[float, float], set[int]]
    hints += [np.ndarray, list[np.ndarray], dict, Record, list[bool] | np.ndarray]
    hints += [NDArray[np.uint8], NDArray[np.float16], NDArray[np.float32], NDArray[np.floating]]
    for array in arrays:
        assert "$array" in sent(array)
        cases = [(hint, value) for hint in hints for value in (array, [array] * 2, {"a": array})]
        for hint, value in [*cases, *((Model, {name: array}) for name in "abcd")]:
            assert as_answer(hint, sent(value)) == as_answer(hint, json.loads(_json.encode(value)))


@pytest.mark.parametrize("shape", [(224, 224, 1), (20_000, 1), (9000, 1, 1), (30, 1, 1, 1, 1)])
def test_whatever_is_sent_can_be_read_and_has_fewer_lists_than_characters(shape: Any) -> None:
    array = np.zeros(shape, np.uint8)
    lists = converter(Any, "answer", PACKED.answers)(sent(array))
    assert lists == array.tolist()
    assert str(lists).count("[") < len(json.dumps(sent(array)))
    assert ("$array" in sent(array)) == (shape[1:3] != (1, 1))


def test_a_model_does_not_list_an_error_for_each_of_many_items() -> None:
    assert as_answer(Model, {"c": [[0]] * 20_000}) == "refused: answer: 20000 values do not fit"
    assert "c.0: Input should be a valid number" in as_answer(Model, {"c": [[0]] * 2})


def test_text_among_numbers_is_refused_before_numpy_widens_every_item() -> None:
    answer = [[0] * 2000, ["x" * 4000, *[0] * 1999]]
    tracemalloc.start()
    refusal = as_answer(np.ndarray, answer)
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert "expected an array of numbers" in refusal
    assert peak < 4000 * 4000


def test_arrays_are_packed_at_any_depth_and_inputs_keep_their_dtype() -> None:
    pair = np.array([200, 1], np.uint8)
    assert sent({np.int8(1): (Record(pair),)}) == {"1": [{"a": PAIR}]}
    model = converter(Model, "input", PACKED.values)(sent(Model(a=pair, d=[pair], e=b"\xff")))
    assert (model.a.dtype, model.d[0].dtype, model.e) == (np.uint8, np.uint8, b"\xff")
    large = np.arange(6000, dtype=">i4").reshape(2, -1).T
    copy = converter(Any, "input", PACKED.values)(sent([large]))[0]
    np.testing.assert_array_equal(copy, large.astype("int32"), strict=True)
    assert copy.flags.writeable


def test_arrays_without_a_packed_form_are_sent_as_before() -> None:
    masked = np.ma.array([1, 2], mask=[0, 1])
    for array in [np.array(3), np.array(["a"]), np.zeros((1000, 0)), masked]:
        assert sent(array) == array.tolist()
    with pytest.raises(ValueError, match="NaN and infinity"):
        sent(np.array([np.inf]))


def test_tensors_are_packed() -> None:
    torch = pytest.importorskip("torch")
    for tensor in [torch.ones(2, requires_grad=True), torch.ones(2, dtype=torch.bfloat16)]:
        assert sent([tensor, tensor.sum()]) == [sent(np.ones(2, np.float32)), 2]


def test_without_numpy_arrays_are_read_as_lists(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "numpy", None)
    for compiler in (PACKED.values, PACKED.answers):
        assert converter(Any, "value", compiler)(PAIR) == [200, 1]


def test_only_canonical_base64_is_read() -> None:
    read = converter(bytes, "answer", PACKED.answers)
    accepted = 0
    for length in range(9):
        for text in map("".join, itertools.product("AB=\n", repeat=length)):
            with contextlib.suppress(Mismatch):
                assert base64.b64encode(read(text)).decode() == text
                accepted += 1
    assert accepted == 1 + (16 + 4 + 2) * (1 + 16)
    assert "invalid base64" in as_answer(Model, {"e": "AAAA="})


@pytest.mark.parametrize("hint", ["", ": list[float]", ": np.ndarray"])
def test_a_malformed_answer_scores_0_and_a_narrow_one_does_not_wrap(start: Any, hint: str) -> None:
    source = f"""
    import numpy as np
    @g.make_task
    def task(rng) -> tuple[np.ndarray, list[int]]: return np.uint8([200, 1]), np.uint8([200, 1])
    @g.score
    def score(answer{hint}, secret, input: list[int]):
        assert secret.dtype == np.uint8 and input == [200, 1]
        return 1 if answer[0] + answer[0] == 400 else 0.5
    """
    changes: list[dict[str, Any]] = [
        *({"dtype": dtype} for dtype in ["O", ["uint8"], None, "int16"]),
        *({"shape": shape} for shape in [None, [], [3], [-2], [2, True], [2.0], [10**99]]),
        *({"$array": data} for data in [None, 8, [], "é", "yAE", "yAF=", "yAE==", "y\nAE="]),
        *({"$array": "", "shape": shape} for shape in [[2**31, 0], [0, 2**31], [999, 999, 0]]),
        *({"$array": data, "dtype": "float16", "shape": [1]} for data in ["AHw=", "AH4="]),
        {"$array": "A" * 400, "shape": [300] + [1] * 15},
        {"more": 1},
    ]
    worker = start(source, SERVE, role="validator")
    assert worker.tasks(1)["result"]["tasks"] == [{"input": PAIR, "secret": PAIR}]
    bad = [{**PAIR, **change} for change in changes]
    result = worker.score([PAIR, [200, 1], *bad], PAIR, PAIR)["result"]
    assert result["scores"] == [1, 1] + [0] * len(bad)
    assert all(reason.startswith("invalid answer") for reason in result["reasons"][2:])


@pytest.mark.parametrize(
    "source",
    [
        "@g.miner\ndef f(x): return x",
        "@g.miner\ndef f(x: list[int]) -> list[int]: return np.uint8(x + [])",
        "@g.miner(batch=2)\ndef f(xs: list[np.ndarray]): return np.stack(xs)",
        "@g.runner\ndef f(path): return lambda x: x[:]",
        "class A:\n def act(self, x): return x\n@g.runner(episodes=True)\ndef f(path): return A",
    ],
)
def test_miners_and_runners_read_both_forms(
    script: Any, launch: Any, tmp_path: Path, source: str
) -> None:
    path = script(source, SERVE, "import numpy as np")
    worker = launch(path, GANGLION_SUBMISSION=str(tmp_path))
    worker.hello()
    assert worker.output(PAIR) == PAIR
    assert as_answer(Any, worker.output([200, 1])) == "[200, 1]"
    assert worker.forward({**PAIR, "shape": [3]})["error"]["code"] == -32602


def test_chunks_are_packed_and_outputs_are_checked(start: Any) -> None:
    worker = start("@g.miner\ndef f(x): yield x + 0; yield x + 0", SERVE)
    call = worker.submit(PAIR, stream=True)
    assert worker.reply(call)["result"]["output"] == worker.chunks[call] == [PAIR, PAIR]
    worker = start("@g.miner\ndef f(x) -> list[str]: return x", SERVE)
    assert "output[0]: expected a string" in worker.forward(PAIR)["error"]["message"]


def test_an_environment_reads_its_packed_task(start: Any) -> None:
    source = """
    @g.make_task
    def task(rng): return 0, 0
    @g.environment
    def play(rng, secret, input): yield secret & input
    """
    worker = start(source, SERVE, role="validator")
    reply = worker.call("start_episode", input=PAIR, secret={"seed": "", "value": PAIR})
    assert reply["result"] == {"observation": PAIR}


def test_a_miner_without_the_option_names_it(start: Any) -> None:
    worker = start("@g.miner\ndef f(x: list[int]): return x")
    assert "packed_arrays=True" in worker.forward(PAIR)["error"]["message"]
    assert "packed" not in worker.forward({})["error"]["message"]
    worker = start("@g.miner\ndef f(x): return x.sum()")
    worker.forward(PAIR)
    worker.wait_for_log("packed_arrays=True")


def test_long_text_and_bytes_are_encoded_as_the_json_module_does() -> None:
    one, other = random.Random(1).randbytes(5000), bytearray(6001)
    text = "".join(map(chr, range(0x3000))) + "\\n😀"
    for value in [text, text + "\ud800", one, {"a": [one, text, b"x", other]}]:
        expected = json.dumps(value, default=_json.plain, ensure_ascii=False, separators=(",", ":"))
        assert _json.encode(value) == expected.encode("utf-8", "backslashreplace")
    assert _json.encode([one, {np.int8(1): other}, {one}]) == _json.encode([one, {1: other}, [one]])
