"""The `weigh` method."""

import math
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from . import _json
from ._function import Function
from ._hints import Mismatch, converter
from ._text import log, printable
from .context import Context, RegisteredMiner
from .errors import CallError, InvalidInput

_HOTKEY_CHARS_MAX = 64


@dataclass
class _Params:
    miners: list[RegisteredMiner]
    burn_hotkey: str | None = None


class Weigher:
    """Answers `weigh` calls."""

    def __init__(self, function: Function) -> None:
        self._function = function
        self._read_params = converter(_Params, "params")

    def weigh(self, params: dict[str, Any], context: Context) -> bytes:
        """Returns the encoded result of the call."""
        try:
            call = self._read_params(params)
        except Mismatch as mismatch:
            raise InvalidInput(f"invalid {mismatch}") from None
        hotkeys = [miner.hotkey for miner in call.miners]
        table = self._function(replace(context, burn_hotkey=call.burn_hotkey), call.miners)
        if table is None:
            return b'{"weights":null}'
        if not isinstance(table, Mapping) or not all(isinstance(key, str) for key in table):
            raise CallError(f"{self._function.name} must return a dict by hotkey, or None")
        known = {*hotkeys, call.burn_hotkey}
        weights = {key: self._weight(key, value) for key, value in table.items() if key in known}
        # The node would refuse the whole table, so a miner could break it by deregistering.
        if dropped := [key for key in table if key not in known]:
            first = printable(dropped[0], _HOTKEY_CHARS_MAX)
            log(f"{self._function.name}: dropped {len(dropped)} non-miner hotkeys, such as {first}")
            # Zeros keep the table from falling below min_allowed_weights.
            weights = dict.fromkeys(hotkeys, 0.0) | weights
        return _json.encode({"weights": weights})

    def _weight(self, hotkey: str, value: Any) -> float:
        if not hasattr(value, "__float__") or not 0 <= float(value) < math.inf:
            raise CallError(
                f"{self._function.name} gave {hotkey} the weight {printable(repr(value), 40)}; "
                "a weight is a finite number of at least 0"
            )
        return float(value)
