"""Axon addresses and commitments, which are records in Ganglion's ledger."""

import ipaddress
import json
import threading
from dataclasses import dataclass
from typing import Any

from ._node import command
from ._state import Participant, Record, State
from .errors import Rejected

AXON = "axon"
COMMITMENT = "commitment"
VALUE_BYTES_MAX = 512
# A record takes an epoch to be certified. With longer epochs, waiting would stall a neuron's start.
WAIT_EPOCH_MS_MAX = 120_000
# An operation that was sent after epoch `e` is normally in the cut of `e + 1` or `e + 2`.
_PENDING_EPOCHS = 2


@dataclass(frozen=True)
class Endpoint:
    """Where an axon listens. The default is the SDK's value for "not serving"."""

    ip: str = "0.0.0.0"
    port: int = 0
    version: int = 0

    @property
    def ip_type(self) -> int:
        return 0 if self == Endpoint() else 6 if ":" in self.ip else 4

    def encode(self) -> str:
        return json.dumps({"ip": self.ip, "port": self.port, "version": self.version})


def endpoint(ip: object, port: object, version: object, loopback: bool) -> Endpoint:
    """Checks an axon's address. Raises ValueError.

    A miner must not be able to point validators at their own machines, nor a testnet's neuron
    others at the internet.
    """
    if not isinstance(ip, str) or "%" in ip:
        raise ValueError("expected an IP address")
    address = ipaddress.ip_address(ip)
    address = getattr(address, "ipv4_mapped", None) or address
    if address.is_loopback != loopback:
        raise ValueError(f"{address} is {'not ' * loopback}a loopback address")
    if address.is_unspecified or address.is_multicast or address.is_link_local:
        raise ValueError(f"{address} is not the address of a host")
    if type(port) is not int or not 0 < port < 1 << 16:
        raise ValueError("expected a port from 1 to 65535")
    if type(version) is not int or not 0 <= version < 1 << 32:
        raise ValueError("expected a version of 32 bits")
    return Endpoint(str(address), port, version)


def endpoint_of(one: Participant, loopback: bool) -> Endpoint:
    """Returns a participant's axon. One with an invalid record is not serving."""
    try:
        value = json.loads(one.records[AXON].value)
        return endpoint(value["ip"], value["port"], value.get("version", 0), loopback)
    except (ValueError, LookupError, TypeError, RecursionError):
        return Endpoint()


class Writer:
    """Publishes this participant's records with `ganglion record`, which signs them."""

    def __init__(self, state: State) -> None:
        self._state = state
        self._lock = threading.Lock()
        self._pending: dict[str, Record] = {}

    def write(self, wallet: Any, name: str, value: str, wait: bool) -> str:
        """Sets a record, or deletes it if `value` is empty, and says what happened."""
        try:
            size = len(value.encode())
        except UnicodeError:
            raise Rejected(f"invalid {name}: expected valid Unicode text") from None
        if size > VALUE_BYTES_MAX or "\0" in value:
            raise Rejected(f"invalid {name}: expected at most {VALUE_BYTES_MAX} bytes and no NUL")
        with self._lock:
            snapshot = self._state.now()[1]
            own = snapshot.own(self._state.node.settings.key, wallet)
            certified = own.records.get(name, Record("", 0)).value
            sent = self._pending.get(name)
            if sent and sent.value != certified and snapshot.epoch < sent.epoch + _PENDING_EPOCHS:
                if sent.value != value:
                    raise Rejected(
                        f"the last change of the {name} is not certified yet, and a record "
                        "changes only once per epoch: try again in the next epoch"
                    )
                return f"The {name} was already sent."
            self._pending.pop(name, None)
            if value == certified:
                return f"The {name} is unchanged."
            wait = wait and self._state.status["epoch_ms"] <= WAIT_EPOCH_MS_MAX
            self._send(name, value, wait)
            self._pending[name] = Record(value, snapshot.epoch)
            return f"The {name} is certified." if wait else f"The {name} was sent."

    def _send(self, name: str, value: str, wait: bool) -> None:
        settings = self._state.node.settings
        words = ["record", "set" if value else "delete", f"--api={settings.api}"]
        if settings.token_file:
            words.append(f"--api-token-file={settings.token_file}")
        if settings.signer:
            words.append(f"--hotkey={settings.signer}")
        if not wait:
            words.append("--no-wait")
        words += ["--", name, value] if value else [name]
        seconds = 60 + (5 * self._state.status["epoch_ms"] / 1000 if wait else 0)
        command(settings.binary, settings.home, words, seconds)
