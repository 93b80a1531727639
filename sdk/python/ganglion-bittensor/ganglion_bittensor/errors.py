"""The exceptions that a neuron may see under the launcher."""

from ganglion_sdk import GanglionError


class UnsupportedCall(GanglionError, NotImplementedError):
    """The neuron asked for something that only a chain has."""

    def __init__(self, call: str, reason: str = "Ganglion has no counterpart") -> None:
        super().__init__(call, reason)

    def __str__(self) -> str:
        return (
            f"{self.args[0]} is not supported: {self.args[1]}. "
            "See the calls that work in docs/guides/bittensor.md"
        )


class NodeError(GanglionError, ConnectionError):
    """The node is unreachable, or cannot answer."""


class Rejected(GanglionError):
    """A change was refused, and nothing changed."""


class SetupError(GanglionError):
    """The launcher's options or environment cannot work."""
