"""The publisher against a chain that limits, refuses, drops and disappears."""

from itertools import pairwise

import pytest
from websockets.datastructures import Headers
from websockets.exceptions import InvalidStatus
from websockets.http11 import Response

from publisher_support import SDK_9, change

OTHER_SHARES = {"c": 800_000_000}
OTHER_VECTOR = {0: 16384, 4: 65535}
SET_ERRORS = [
    "CommitRevealEnabled",
    "SettingWeightsTooFast",
    "DuplicateUids",
    "UidVecContainInvalidOne",
    "HotKeyNotRegisteredInSubNet",
    "NotEnoughStakeToSetWeights",
    "NeuronNoValidatorPermit",
    "IncorrectWeightVersionKey",
    "WeightVecLengthIsLow",
    "WeightVecNotEqualSize",
    "UidsLengthExceedUidsInSubNet",
    "MaxWeightExceeded",
]
COMMIT_ERRORS = [
    "CommitRevealDisabled",
    "IncorrectCommitRevealVersion",
    "CommittingWeightsTooFast",
    "TooManyUnrevealedCommits",
]


@pytest.mark.parametrize(
    ("commit_reveal", "refusal", "code"),
    [
        *[(False, name, name) for name in SET_ERRORS],
        *[(True, name, name) for name in COMMIT_ERRORS],
        (False, 1, "NotEnoughStakeToSetWeights"),
        (True, 6, "CommittingWeightsTooFast"),
        (True, 15, "InvalidRevealRound"),
        (False, ValueError("Call function 'set_weights' not found"), "sdk-mismatch"),
        (False, "ErrorOfALaterRuntime", "chain-failed"),
        (True, "ErrorOfALaterRuntime", "chain-failed"),
    ],
)
def test_explains_a_refusal_and_does_not_resend_at_once(s, commit_reveal, refusal, code):
    s.chain.commit_reveal, s.chain.refusals = commit_reveal, [refusal]
    assert s.run("--once") == 1
    assert s.codes() == [code]
    assert (code if isinstance(refusal, int) else str(refusal)) in s.named("error")[0]["message"]
    assert (len(s.sent()), s.chain.row) == (1, [])


def test_waits_out_the_rate_limit_and_then_sends_the_newest_epoch(s):
    s.chain.last_update = 995
    assert s.run("--once", at={3: change(s.node, shares=OTHER_SHARES)}) == 0
    assert [event["event"] for event in s.events] == ["waiting", "confirmed"]
    assert (s.chain.calls[0][0], s.sent()) == (1006, [OTHER_VECTOR])


def test_repeats_an_unchanged_vector_only_twice_per_tempo(s):
    s.chain.rate_limit = 0
    assert s.run(polls=45, at={44: change(s.node, shares=OTHER_SHARES)}) == 0
    assert [block for block, _ in s.chain.calls] == [1001, 1022, 1043, 1048]
    assert s.sent()[-1] == OTHER_VECTOR
    assert s.chain.connections == 1


@pytest.mark.parametrize(
    ("outage", "code"),
    [
        (ConnectionRefusedError(111, "Connection refused"), "chain-failed"),
        (InvalidStatus(Response(429, "Too Many Requests", Headers())), "chain-throttled"),
    ],
)
def test_backs_off_during_an_outage_and_recovers(s, outage, code):
    at = {1: change(s.chain, outage=outage), 7: change(s.chain, outage=None)}
    assert s.run(polls=8, at=at) == 0
    assert s.sleeps == [12, 24, 48, 96, 192, 300, 300, 12]
    assert s.codes() == [code] * 6
    assert len(s.named("confirmed")) == 2


def test_reports_weights_that_differ_when_read_back(s):
    s.chain.after_call = change(s.chain, row=[(4, 65535)])
    assert s.run("--once") == 1
    assert (s.codes(), s.named("confirmed")) == (["read-back"], [])


def test_confirms_a_commit_only_after_its_reveal(s):
    s.chain.commit_reveal, s.chain.reveal_period = True, 2
    assert s.run("--once") == 0
    assert [event["event"] for event in s.events] == ["committed", "confirmed"]
    assert s.named("confirmed")[0]["block"] == 26 * 41


def test_equal_weights_from_before_do_not_confirm_a_commit_early(s):
    s.chain.commit_reveal, s.chain.row = True, list(OTHER_VECTOR.items())
    s.node.shares = OTHER_SHARES
    assert s.run("--once", at={5: change(s.chain, row=[(2, 1)], drops_reveals=True)}) == 1
    assert (s.codes(), s.named("confirmed")) == (["reveal-dropped"], [])


def test_reports_a_commit_that_the_reveal_drops_silently(s):
    s.chain.commit_reveal = True
    assert s.run("--once", at={2: change(s.chain, version_key=5)}) == 1
    assert (s.codes(), s.chain.row) == (["reveal-dropped"], [])


def test_follows_a_commit_that_was_included_although_the_connection_failed(s):
    def disconnect():
        raise ConnectionResetError(104, "Connection reset by peer")

    s.chain.commit_reveal, s.chain.after_call = True, disconnect
    assert s.run("--once") == 0
    assert (s.codes(), len(s.sent()), len(s.named("confirmed"))) == (["chain-failed"], 1, 1)


def test_a_uid_that_the_chain_cleared_does_not_fail_the_check(s):
    def deregister():
        s.chain.names[3] = "newcomer"
        s.chain.row = [(uid, 0 if uid == 3 else value) for uid, value in s.chain.row]

    s.chain.commit_reveal = True
    assert s.run("--once", at={24: deregister}) == 0
    assert (dict(s.chain.row)[3], s.codes("warning")) == (0, [])


def test_commits_that_replace_each_other_stay_within_the_limit_and_raise_no_alarm(s):
    s.chain.commit_reveal, s.chain.rate_limit = True, 0
    at = {
        n: change(s.node, shares={"a": 800_000_000 - n * 10**6, "b": n * 10**6}) for n in range(99)
    }
    assert s.run(polls=120, at=at) == 0
    blocks = [block for block, _ in s.chain.calls]
    assert min(later - earlier for earlier, later in pairwise(blocks)) == 7
    assert s.codes() == []
    last = s.named("confirmed")[-1]["weights"]
    assert [(entry["uid"], entry["value"]) for entry in last] == s.chain.row


@pytest.mark.parametrize(("limit", "gap"), [(1, 42), (3, 15), (255, 7)])
def test_spaces_commits_by_the_subnets_own_limit(s, limit, gap):
    change(s.chain, commit_reveal=True, rate_limit=0, commit_limit=limit)()
    at = {
        n: change(s.node, shares={"a": 800_000_000 - n * 10**6, "b": n * 10**6}) for n in range(70)
    }
    assert (s.run(polls=70, at=at), s.codes()) == (0, [])
    assert {later[0] - earlier[0] for earlier, later in pairwise(s.chain.calls)} == {gap}
    assert s.notices.count("old-sdk") == SDK_9


def test_waits_while_the_chain_pauses_commits(s):
    s.chain.commit_reveal, s.chain.commit_limit = True, 0
    assert s.run(polls=2, at={1: change(s.chain, commit_limit=10)}) == 0
    assert (s.codes(), len(s.sent())) == (["commits-paused"], 1)


def test_explains_why_an_old_sdk_fails_on_a_current_runtime(s):
    text = "Invalid type for data: 7 of type <class 'int'>, type_def: Composite(TypeDefComposite"
    s.chain.outage = ValueError(text)
    assert (s.run("--once"), s.codes()) == (1, ["sdk-mismatch"])
    assert "Install 10.5 or 11" in s.output
