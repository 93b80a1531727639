"""The warnings about burns, and `--on-full-burn`."""

import pytest

from publisher_support import ADDRESS, change

INCENTIVES = ("--on-full-burn", "incentives")
WHOLE = 10**9
FULL_BURNS = pytest.mark.parametrize(
    "shares",
    [{}, {"newcomer": WHOLE}, {"owner": WHOLE}, {"a": 1}],
    ids=["no leader", "the leader left", "the owner leads", "dust"],
)


def certify(s, shares, burned=0, **incentives):
    """`shares` are in billionths, and the rest is burned. The incentives are percentages."""
    s.node.shares, s.node.burned = shares, WHOLE - sum(shares.values())
    rows = [{"hotkey": ADDRESS[name], "share_ppb": n * 10**7} for name, n in incentives.items()]
    s.node.overrides = {"incentives": rows, "incentives_burned_ppb": burned * 10**7}


def test_names_the_cost_of_a_partial_burn_once(s):
    assert s.run(polls=25) == 0
    assert (len(s.sent()), s.notices) == (2, ["burn-cost"])
    assert "burns 20.0%" in s.output and "TAO" in s.output
    certify(s, {"a": WHOLE})
    assert (s.run("--dry-run"), s.notices) == (0, [])


@FULL_BURNS
def test_by_default_a_full_burn_is_sent_with_its_cost(s, shares):
    certify(s, shares, a=75, b=25)
    assert (s.run("--once"), s.sent()) == (0, [{0: 65535}])
    assert "all-burned" in s.codes("warning")
    assert "no TAO" in s.output and "--on-full-burn incentives" in s.output


@FULL_BURNS
def test_incentives_replace_a_full_burn_and_keep_their_own(s, shares):
    certify(s, shares, burned=10, newcomer=10, a=60, b=20)
    assert s.run("--once", *INCENTIVES) == 0
    assert s.sent() == [{0: 21845, 2: 65535, 3: 21845}]
    assert s.codes("warning") == ["incentives", "departed"]


def test_incentives_need_no_burn_uid_and_end_with_the_first_leader(s):
    s.chain.names[0], s.chain.rate_limit = "newcomer", 0
    certify(s, {}, a=75, b=25)
    assert s.run(*INCENTIVES, polls=2, at={1: change(s.node, shares={"b": WHOLE}, burned=0)}) == 0
    assert s.sent() == [{2: 65535, 3: 21845}, {3: 65535}]


@pytest.mark.parametrize("incentives", [{"burned": 100}, {"owner": 100}])
def test_a_burn_that_the_validators_chose_is_still_sent(s, incentives):
    certify(s, {}, **incentives)
    assert s.run("--once", *INCENTIVES) == 0
    assert (s.codes("warning"), s.sent()) == (["all-burned"], [{0: 65535}])


@pytest.mark.parametrize(
    ("incentives", "code"),
    [
        ({}, "no-shares"),
        ({"burned": 20, "newcomer": 80}, "no-shares"),
        ({"a": 1}, "invalid-shares"),
    ],
)
def test_nothing_is_sent_without_usable_incentives(s, incentives, code):
    certify(s, {}, **incentives)
    assert (s.run("--once", *INCENTIVES), s.codes(), s.sent()) == (1, [code], [])
