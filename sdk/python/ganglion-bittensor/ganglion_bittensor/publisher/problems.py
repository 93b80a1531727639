"""The publisher's errors, and explanations of the chain's."""

import re


class Problem(Exception):
    """A failure, with a stable code and a message that names its cause and fix."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


class Misconfigured(Problem):
    """A failure that retrying cannot fix. The publisher exits."""


_SECOND_WRITER = "Stop any other program that sets weights with this hotkey"
_SUBNET_CHANGED = "The subnet changed after it was read; the next attempt reads it again"
_SDK_MISMATCH = "Install the version of `bittensor` that matches the chain's runtime"
#: Why an SDK that works on an older runtime fails on a current one.
OLD_SDK = (
    "Since July 2026, `bittensor` below 10.3 cannot encode subtensor's netuid, and below 10.5 it "
    "may time reveals by the former epoch schedule. Install 10.5 or 11 for the publisher, in an "
    "environment of its own if the validator needs an older one"
)

#: Errors of subtensor's weight calls.
CHAIN_ERRORS = {
    "CommitRevealEnabled": f"the subnet requires commit-reveal. {_SUBNET_CHANGED}",
    "CommitRevealDisabled": f"the subnet does not use commit-reveal. {_SUBNET_CHANGED}",
    "SettingWeightsTooFast": f"the hotkey set weights within the rate limit. {_SECOND_WRITER}",
    "CommittingWeightsTooFast": f"the hotkey committed within the rate limit. {_SECOND_WRITER}",
    "TooManyUnrevealedCommits": (
        f"the hotkey has reached the limit of commits for this tempo. {_SECOND_WRITER}"
    ),
    "IncorrectCommitRevealVersion": f"the chain expects another commit format. {_SDK_MISMATCH}",
    "InvalidRevealRound": "the commit's reveal time has passed. Check the clock and --block-time",
    "HotKeyNotRegisteredInSubNet": (
        "the hotkey has no uid in the subnet. Check --wallet and --wallet-hotkey, or register it"
    ),
    "NotEnoughStakeToSetWeights": "the hotkey's stake is below the chain's threshold. Add stake",
    "NeuronNoValidatorPermit": (
        "the hotkey has no validator permit. Add stake and wait for the chain's next epoch"
    ),
    "IncorrectWeightVersionKey": f"the subnet's version key was raised. {_SUBNET_CHANGED}",
    "WeightVecLengthIsLow": f"the vector is shorter than min_allowed_weights. {_SUBNET_CHANGED}",
    "MaxWeightExceeded": f"a weight is above max_weight_limit. {_SUBNET_CHANGED}",
    "UidVecContainInvalidOne": f"a uid in the vector does not exist. {_SUBNET_CHANGED}",
    "UidsLengthExceedUidsInSubNet": f"the vector has more uids than the subnet. {_SUBNET_CHANGED}",
    "DuplicateUids": f"the chain decoded a uid twice. {_SDK_MISMATCH}",
    "WeightVecNotEqualSize": f"the chain decoded unequal lists of uids and values. {_SDK_MISMATCH}",
}

# The transaction pool refuses some calls before inclusion, and gives only a number.
_POOL_ERRORS = {
    1: "NotEnoughStakeToSetWeights",
    6: "CommittingWeightsTooFast",
    10: "HotKeyNotRegisteredInSubNet",
    15: "InvalidRevealRound",
    18: "WeightVecNotEqualSize",
    19: "HotKeyNotRegisteredInSubNet",
}
# Version 11 replaces some of these numbers with names of its own.
_POOL_NAMES = {
    "StakeAmountTooLow": 1,
    "RateLimitExceeded": 6,
    "HotKeyNotRegisteredInNetwork": 10,
    "InputLengthsUnequal": 18,
}
_CANNOT_ENCODE = re.compile(r"Invalid type for data: .*type_def: Composite", re.DOTALL)
_POOL_ERROR = re.compile(r"""custom(?: error|\\*["']): ?(\d{1,3})\b""", re.IGNORECASE)
_THROTTLED = re.compile(
    r"HTTP 429|too many (requests|connections)|rate.?limit|traffic policy", re.IGNORECASE
)
_UNKNOWN_TO_RUNTIME = re.compile(r"(call|function|method|api)\b.*\bnot found", re.IGNORECASE)


def chain_error(name: str) -> Problem:
    """Explains one of `CHAIN_ERRORS`."""
    return Problem(name, f"the chain refuses the weights ({name}): {CHAIN_ERRORS[name]}")


def explain(failure: str, endpoint: str) -> Problem:
    """Classifies the SDK's text for a failure. Version 9 reports nothing but text."""
    for word in re.findall(r"\w+", failure):
        if word in CHAIN_ERRORS:
            return chain_error(word)
        if word in _POOL_NAMES:
            return chain_error(_POOL_ERRORS[_POOL_NAMES[word]])
    if (match := _POOL_ERROR.search(failure)) and int(match[1]) in _POOL_ERRORS:
        return chain_error(_POOL_ERRORS[int(match[1])])
    if _CANNOT_ENCODE.search(failure):
        return Problem(
            "sdk-mismatch", f"the SDK is too old for the runtime at {endpoint}. {OLD_SDK}"
        )
    detail = failure[:300]
    if _THROTTLED.search(failure):
        return Problem(
            "chain-throttled",
            f"{endpoint} limits the rate of requests ({detail}). "
            "Raise --interval, or use a chain node of your own",
        )
    if _UNKNOWN_TO_RUNTIME.search(failure):
        return Problem(
            "sdk-mismatch",
            f"the runtime at {endpoint} lacks a call that the SDK needs ({detail}). "
            f"{_SDK_MISMATCH}",
        )
    return Problem(
        "chain-failed",
        f"a request to {endpoint} failed ({detail}). "
        "Check --rpc, that the chain node is running, and that `bittensor` supports its runtime",
    )
