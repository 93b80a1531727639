"""The checks of `bench/peers`."""

from bench.peers import payloads, verdict
from bench.peers.meter import cost


def test_each_part_has_its_limit() -> None:
    def failed(small: float, large: float) -> list[str]:
        ours = {"small": cost({"a": small}, 1), "text": cost({"a": large, "b": large}, 2)}
        base = dict.fromkeys(ours, cost({"a": 100}, 1))
        found = verdict.ratios({"bittensor": base, "rounds": ours, "calls": ours, "fastapi": ours})
        return [failure.split(":")[0] for failure in verdict.failures(found)]

    assert failed(20, 125) == []
    assert failed(20, 126) == failed(20, 150) == ["rounds, text"]
    assert failed(20, 151) == failed(20, -1) == ["rounds, text", "calls, text"]
    assert failed(21, 1) == ["rounds, small", "calls, small"]


def test_a_truncated_answer_is_wrong() -> None:
    for kind in payloads.VALUES:
        assert payloads.is_right(kind, payloads.plain(kind))
        assert not payloads.is_right(kind, payloads.plain(kind)[:-4])
