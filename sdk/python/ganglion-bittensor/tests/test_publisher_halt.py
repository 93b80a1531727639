"""The publisher's fallback while Ganglion certifies nothing."""

import pytest

from publisher_support import change

REPEAT = ("--on-halt", "repeat", "--repeat-for", "600", "--max-age", "120")
FORKED = (503, {"code": "forked", "message": "the node is frozen", "cure": ""})


@pytest.mark.parametrize(("age", "code"), [(600, 0), (601, 1)])
def test_refuses_an_epoch_that_is_too_old(s, age, code):
    s.node.time -= age
    assert s.run("--once") == code
    assert (s.codes("halted"), len(s.sent())) == (["too-old"] * code, 1 - code)


def test_refuses_an_epoch_that_aged_while_the_chain_was_read(s):
    s.chain.on_read = change(s, now=s.now + 601)
    assert s.run("--once") == 1
    assert (s.codes(), s.sent()) == (["too-old"], [])


def test_stops_during_a_halt_says_so_once_and_resumes(s):
    at = {1: change(s.node, halted=True), 90: change(s.node, halted=False)}
    assert s.run("--max-age", "120", polls=91, at=at) == 0
    events = [event["event"] for event in s.events]
    assert events == ["confirmed", "unchanged", "halted", "resumed", "confirmed", "stopped"]
    assert len(s.sent()) == 2


@pytest.mark.parametrize("cause", ["too-old", "node-failed", "node-behind"])
def test_repeats_the_last_certified_vector_for_a_bounded_time(s, cause):
    halt = {
        "too-old": change(s.node, halted=True),
        "node-failed": s.node.stop,
        "node-behind": change(s.node, halted=True, epoch=49, shares={"c": 800_000_000}),
    }
    assert s.run(*REPEAT, polls=120, at={1: halt[cause]}) == 0
    halts = [(event["code"], event["repeating"]) for event in s.named("halted")]
    assert halts == [(cause, True), (cause, False)]
    # One call every 20 polls of 12 seconds, up to an age of 720 seconds.
    assert s.sent() == [s.sent()[0]] * 4


def test_a_repeated_vector_is_matched_by_hotkey_again(s):
    at = {1: s.node.stop, 2: lambda: s.chain.names.__setitem__(2, "newcomer")}
    assert s.run(*REPEAT, polls=12, at=at) == 0
    assert s.sent()[1:] == [{0: 65535, 3: 7282}]


def test_never_repeats_after_a_fork(s):
    assert s.run(*REPEAT, polls=50, at={1: change(s.node, failure=FORKED), 5: s.node.stop}) == 0
    assert [event["repeating"] for event in s.named("halted")] == [False, False]
    assert "the node is frozen" in s.named("halted")[0]["message"]
    assert len(s.sent()) == 1


def test_has_nothing_to_repeat_if_the_node_never_answered(s):
    s.chain.row = [(2, 65535)]
    s.node.stop()
    assert s.run(*REPEAT, polls=30) == 0
    assert (s.codes("halted"), s.sent()) == (["node-failed"], [])


def test_still_checks_a_reveal_during_a_halt(s):
    s.chain.commit_reveal = s.chain.drops_reveals = True
    assert s.run(polls=90, at={1: s.node.stop}) == 0
    assert (s.codes(), len(s.sent())) == (["reveal-dropped"], 1)
