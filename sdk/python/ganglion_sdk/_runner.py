"""Loads a competition's submission, which then answers tasks as a miner's function."""

import os
from collections import abc
from pathlib import Path
from typing import Any, get_args, get_origin

from ._arrays import Codec
from ._decorators import Mark
from ._function import Function
from ._miner import Miner
from .context import Context
from .errors import CallError

SUBMISSION_VARIABLE = "GANGLION_SUBMISSION"


def load_submission(load: Function, context: Context) -> abc.Callable[..., Any] | None:
    """Calls the `@runner` function. Returns None in the node's self-test, which loads nothing."""
    path = os.environ.get(SUBMISSION_VARIABLE)
    if not path:
        return None
    loaded: object = load(context, Path(path))
    if not callable(loaded):
        raise CallError(f"{load.name} must return a function, not {type(loaded).__name__}")
    return loaded


def as_miner(load: Function, loaded: abc.Callable[..., Any], codec: Codec) -> Miner:
    """Returns a miner that answers with the function that `load` returned."""

    # The wrapper hides the submission's own signature: only the runner's hints convert and check.
    def submission(input: Any) -> Any:
        return loaded(input)

    submission.__annotations__ = _hints(load.result_hint)
    return Miner(Function(submission, "miner", {}), Mark("runner"), codec)


def _hints(hint: Any) -> dict[str, Any]:
    """Returns the annotations of a function that has the type `Callable[[Input], Output]`."""
    if get_origin(hint) is not abc.Callable or not get_args(hint):
        return {}
    takes, gives = get_args(hint)
    return {"input": takes[0] if isinstance(takes, list) and takes else Any, "return": gives}
