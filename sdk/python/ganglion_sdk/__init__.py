"""Write Ganglion miners and validators as Python functions, and talk to nodes."""

import sys
from importlib import import_module
from typing import TYPE_CHECKING

# A node gives its copy of the SDK to any interpreter, so pip's check of the version is not enough.
if sys.version_info < (3, 10):  # noqa: UP036
    raise ImportError(
        "ganglion_sdk needs Python 3.10 or later, "
        f"but {sys.executable} is Python {sys.version.split()[0]}"
    )

from . import _stdio
from ._agent import Agent
from ._decorators import (
    check_environment,
    configure,
    environment,
    feedback,
    health,
    make_task,
    miner,
    runner,
    score,
    setup,
    weigh,
)
from ._server import serve
from .context import (
    Caller,
    Context,
    Feedback,
    Participant,
    RegisteredMiner,
    RoundScores,
    ScoreReason,
    ValidatorScore,
)
from .errors import (
    ApiError,
    GanglionError,
    InvalidInput,
    NoAnswer,
    ReceiptError,
    Refused,
    StoreError,
    TestnetError,
)
from .scoring import Metric, Score

if TYPE_CHECKING:
    from ._program import import_submission
    from .client import Answer, Client, Failure, TaskResult
    from .gateway import verify_gateway_receipt
    from .receipt import Receipt, verify_receipt
    from .store import AnswerStore, StoredAnswer
    from .testnet import Testnet

__version__ = "0.7.0"

__all__ = [
    "Agent",
    "Answer",
    "AnswerStore",
    "ApiError",
    "Caller",
    "Client",
    "Context",
    "Failure",
    "Feedback",
    "GanglionError",
    "InvalidInput",
    "Metric",
    "NoAnswer",
    "Participant",
    "Receipt",
    "ReceiptError",
    "Refused",
    "RegisteredMiner",
    "RoundScores",
    "Score",
    "ScoreReason",
    "StoreError",
    "StoredAnswer",
    "TaskResult",
    "Testnet",
    "TestnetError",
    "ValidatorScore",
    "check_environment",
    "configure",
    "environment",
    "feedback",
    "health",
    "import_submission",
    "make_task",
    "miner",
    "runner",
    "score",
    "serve",
    "setup",
    "verify_gateway_receipt",
    "verify_receipt",
    "weigh",
]

# Most workers use none of these, so their modules are imported on first use.
_LAZY = {
    "import_submission": "_program",
    "Answer": "client",
    "Client": "client",
    "Failure": "client",
    "TaskResult": "client",
    "verify_gateway_receipt": "gateway",
    "Receipt": "receipt",
    "verify_receipt": "receipt",
    "AnswerStore": "store",
    "StoredAnswer": "store",
    "Testnet": "testnet",
}

if not TYPE_CHECKING:  # Type checkers would otherwise accept any misspelled name.

    def __getattr__(name: str) -> object:
        if name not in _LAZY:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module(f".{_LAZY[name]}", __name__), name)


_stdio.claim_if_started_by_node()
