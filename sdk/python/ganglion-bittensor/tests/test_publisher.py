"""The vector that the publisher sends, and the cases in which it sends none."""

import pytest

from publisher_support import ADDRESS, GENESIS, NETUID, change

# 0.2 burned through the owner's uid, 0.7 for "a" and 0.1 for "b".
VECTOR = {0: 18724, 2: 65535, 3: 9362}
BOTH_PATHS = pytest.mark.parametrize("commit_reveal", [False, True])


@BOTH_PATHS
def test_sends_the_certified_shares_with_the_subnets_version_key(s, commit_reveal):
    s.chain.commit_reveal = commit_reveal
    s.chain.version_key = 2**40
    assert s.run("--once") == 0
    assert s.sent() == [VECTOR] == [dict(s.chain.row)]
    assert s.chain.calls[0][1]["version_key"] == 2**40
    [confirmed] = s.named("confirmed")
    assert confirmed["epoch"] == 50
    assert confirmed["weights"][1] == {"uid": 2, "hotkey": ADDRESS["a"], "value": 65535}
    assert not s.chain.open


def test_a_share_follows_its_hotkey_and_a_reused_uid_inherits_nothing(s):
    s.chain.names = ["owner", "validator", "newcomer", "c", "d", "b"]
    assert s.run("--once") == 0
    assert s.sent() == [{0: 65535, 5: 7282}]
    assert s.named("warning")[0]["hotkeys"] == [ADDRESS["a"]]


def test_a_uid_that_changes_hands_during_the_call_is_corrected(s):
    s.chain.after_call = change(s.chain, names=["owner", "validator", "a", "newcomer", "c", "d"])
    assert s.run(polls=12) == 0
    assert s.codes("warning") == ["reassigned", "departed"]
    assert s.sent() == [VECTOR, {0: 28086, 2: 65535}]


def test_the_manifests_burn_uid_takes_the_burn_together_with_its_own_share(s):
    s.chain.owned.add("b")
    s.node.overrides = {"burn_uid": 3}
    assert s.run("--once") == 0
    assert s.sent() == [{2: 65535, 3: 28086}]


@pytest.mark.parametrize("burn_uid", [4, 99])
def test_a_burn_uid_that_the_owner_does_not_hold_is_not_paid(s, burn_uid):
    s.node.overrides = {"burn_uid": burn_uid}
    assert s.run("--once") == 0
    assert (s.codes("warning"), s.sent()) == (["burn-uid"], [VECTOR])


@pytest.mark.parametrize("burn_uid", [None, 4])
def test_refuses_to_burn_if_the_owner_has_no_uid(s, burn_uid):
    s.chain.names[0] = "newcomer"
    s.node.overrides = {"burn_uid": burn_uid}
    assert s.run("--once") == 1
    assert (s.codes(), s.sent()) == (["no-burn-uid"], [])


def test_needs_no_burn_uid_if_nothing_is_burned(s):
    s.chain.names[0] = "newcomer"
    s.node.shares, s.node.burned = {"a": 999_999_999, "b": 1}, 0
    assert s.run("--once") == 0
    assert s.sent() == [{2: 65535}]


@BOTH_PATHS
@pytest.mark.parametrize(("minimum", "padding"), [(3, []), (5, [1, 4]), (1024, [1, 4, 5])])
def test_meets_the_minimum_length_with_zeros(s, commit_reveal, minimum, padding):
    s.chain.commit_reveal, s.chain.min_weights = commit_reveal, minimum
    assert s.run("--once") == 0
    assert s.sent() == [VECTOR | dict.fromkeys(padding, 0)] == [dict(s.chain.row)]


# The largest weight is 65535 / 93621 of the sum, or 45874.7 of 65535.
@pytest.mark.parametrize(("limit", "sent"), [(45874, []), (45875, [VECTOR])])
def test_refuses_a_maximum_weight_that_would_clip_a_share(s, limit, sent):
    s.chain.max_weight = limit
    s.run("--once")
    assert (s.sent(), s.codes()) == (sent, [] if sent else ["max-weight"])


def test_warns_when_everything_is_burned(s):
    s.node.shares, s.node.burned = {}, 10**9
    assert s.run("--once") == 0
    assert (s.codes("warning"), s.sent()) == (["all-burned"], [{0: 65535}])


def test_warns_that_the_chain_ignores_a_validators_own_share(s):
    s.node.shares = {"validator": 800_000_000}
    assert s.run("--once") == 0
    assert s.codes("warning") == ["self-weight"]


@pytest.mark.parametrize(
    ("fields", "code"),
    [
        ({"registry": None}, "no-registry"),
        ({"registry": {"genesis": GENESIS, "netuid": 8, "height": 1}}, "wrong-netuid"),
        ({"registry": {"genesis": "ef" * 32, "netuid": NETUID, "height": 1}}, "wrong-chain"),
    ],
)
def test_exits_if_the_node_follows_another_subnet(s, fields, code):
    s.node.overrides = fields
    assert s.run() == 1
    assert (s.codes(), s.sent(), s.sleeps) == ([code], [], [])


def share(ppb, hotkey=ADDRESS["a"]):
    return {"uid": 2, "hotkey": hotkey, "share_ppb": ppb}


@pytest.mark.parametrize(
    ("fields", "code"),
    [
        ({"registry": {"genesis": GENESIS, "netuid": NETUID, "height": None}}, "no-snapshot"),
        ({"registry": {"genesis": GENESIS, "netuid": NETUID, "height": 1001}}, "chain-behind"),
        ({"shares": [], "burned_ppb": 0}, "no-shares"),
        ({"time_ms": 1_900_000_000_000}, "clock"),
        ({"burned_ppb": 199_999_999}, "invalid-shares"),
        ({"shares": [share(1), share(800_000_000)]}, "invalid-shares"),
        ({"shares": [share(-1), share(800_000_001, ADDRESS["b"])]}, "invalid-shares"),
        ({"shares": [share(float("nan"))]}, "invalid-shares"),
        ({"shares": [share(800_000_000, "\x1b[2J")]}, "invalid-shares"),
        ({"shares": None}, "invalid-shares"),
        ({"registry": {}}, "invalid-shares"),
    ],
)
def test_sends_nothing_for_unusable_shares(s, fields, code):
    s.node.overrides = fields
    assert s.run("--once") == 1
    assert (s.codes(), s.sent()) == ([code], [])


@pytest.mark.parametrize(
    ("fields", "code"),
    [
        ({"permit": False}, "NeuronNoValidatorPermit"),
        ({"names": ["owner", "a", "b"]}, "HotKeyNotRegisteredInSubNet"),
        ({"exists": False}, "no-subnet"),
    ],
)
def test_does_not_commit_what_the_chain_would_drop(s, fields, code):
    change(s.chain, commit_reveal=True, **fields)()
    assert s.run("--once") == 1
    assert (s.codes(), s.sent()) == ([code], [])


def test_a_dry_run_prints_the_vector_without_waiting_or_sending(s):
    s.chain.last_update = 998
    assert s.run("--dry-run", as_json=False) == 0
    assert "would set epoch 50 at block 1008" in s.output
    assert f"2  {ADDRESS['a']}   65535   70.000%" in s.output
    assert (s.sent(), s.sleeps) == ([], [])
