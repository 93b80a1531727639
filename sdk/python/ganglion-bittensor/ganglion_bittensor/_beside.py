"""Beside the chain: `set_weights` goes to the node, and the chain answers everything else."""

import asyncio
import inspect
from collections.abc import Callable
from typing import Any

from . import _weights
from ._node import Node
from ._patch import Arguments, Method, around, done
from ._sdk import CLASSES, respond
from ._state import Snapshot
from ._text import log
from .errors import Rejected, UnsupportedCall


class Redirect:
    """Translates the chain's uids to hotkeys, and hides the publisher's updates from the neuron.

    Validators set weights once their `last_update` is old enough. The publisher keeps the chain's
    value fresh, so the neuron sees the block of its own last `set_weights` instead.
    """

    def __init__(self, node: Node) -> None:
        self._node, self._settings = node, node.settings
        self._hotkeys: list[str] | None = None
        self._updated_at: int | None = None

    def install(self) -> None:
        for cls in CLASSES:
            self._observe(cls, "neurons", self._saw_neurons)
            self._observe(cls, "neurons_lite", self._saw_neurons)
            self._observe(cls, "get_metagraph_info", self._saw_info)
            # `blocks_since_last_update` reads this.
            self._observe(cls, "get_hyperparameter", self._saw_hyperparameter)
            around(cls, "set_weights", self._set_weights)

    def _observe(self, cls: Any, name: str, saw: Callable[[Arguments, Any], Any]) -> None:
        async def seen(original: Method, arguments: Arguments) -> Any:
            result = await done(original(**arguments))
            is_ours = arguments["netuid"] == self._settings.netuid and not arguments.get("mechid")
            return saw(arguments, result) if is_ours and result else result

        around(cls, name, seen)

    def _own_update(self, on_chain: int) -> int:
        if self._updated_at is None:
            self._updated_at = on_chain
        return self._updated_at

    def _saw_neurons(self, _: Arguments, neurons: list[Any]) -> Any:
        self._hotkeys = [neuron.hotkey for neuron in neurons]
        for neuron in neurons:
            if neuron.hotkey == self._settings.wallet:
                neuron.last_update = self._own_update(neuron.last_update)
        return neurons

    def _saw_info(self, _: Arguments, info: Any) -> Any:
        self._hotkeys = list(info.hotkeys) if info.hotkeys else self._hotkeys
        if info.last_update:
            info.last_update = self._with_own_update(info.last_update)
        return info

    def _saw_hyperparameter(self, arguments: Arguments, value: Any) -> Any:
        return self._with_own_update(value) if arguments["param_name"] == "LastUpdate" else value

    def _with_own_update(self, blocks: Any) -> Any:
        hotkeys = self._hotkeys or []
        own = hotkeys.index(self._settings.wallet) if self._settings.wallet in hotkeys else None
        return [self._own_update(one) if uid == own else one for uid, one in enumerate(blocks)]

    async def _set_weights(self, original: Method, arguments: Arguments) -> Any:
        subtensor = self._checked(arguments)
        if self._hotkeys is None:
            await done(subtensor.neurons_lite(arguments["netuid"]))
        block = await done(subtensor.get_current_block())

        async def change() -> str:
            if inspect.iscoroutinefunction(original):
                return await asyncio.to_thread(self._post, arguments, block)
            return self._post(arguments, block)

        return await respond("set_weights", arguments, change())

    def _checked(self, arguments: Arguments) -> Any:
        for name, ours in (("netuid", self._settings.netuid), ("mechid", 0)):
            if arguments.get(name, 0) != ours:
                call = f"Subtensor.set_weights({name}={arguments[name]})"
                raise UnsupportedCall(call, f"the node agrees on the weights of {name} {ours}")
        return arguments["self"]

    def _post(self, arguments: Arguments, block: int) -> str:
        hotkeys = self._hotkeys or []
        vector = _weights.entries(arguments["uids"], arguments["weights"], len(hotkeys))
        snapshot = Snapshot(self._node.get("/v1/metagraph"))
        own = snapshot.own(self._node.get("/v1/status")["hotkey"], arguments["wallet"])
        # The node's copy of the registry lags, and a new miner must not void the whole vector.
        unknown = [uid for uid in vector if hotkeys[uid] not in snapshot.by_hotkey]
        if unknown and len(unknown) == len(vector):
            raise Rejected("the node knows none of these miners: see `ganglion registry show`")
        if unknown:
            log(f"set_weights: dropped uids whose hotkeys the node does not know: {unknown}")
        known = {hotkeys[uid]: value for uid, value in vector.items() if uid not in unknown}
        message = _weights.post(self._node, {"weights": known}, own.uid)
        self._updated_at = block
        return message
