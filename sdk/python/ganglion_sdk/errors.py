"""The exceptions of the SDK."""


class GanglionError(Exception):
    """Base class of all exceptions of the SDK."""


class CallError(GanglionError):
    """Fails one call with a JSON-RPC error code, without a traceback."""

    code = -32603


class InvalidInput(CallError):
    """Raised by a miner to reject an input."""

    code = -32602


class NoAnswer(CallError):
    """Raised by a miner whose model has no answer."""

    code = -32000


class Refused(CallError):
    """Raised by a miner that will not serve this caller."""

    code = -32001


class Cancelled(CallError):
    """The node cancelled the call."""

    code = -32800

    def __init__(self) -> None:
        super().__init__("the call was cancelled")


class UnknownMethod(CallError):
    """The worker does not offer the method."""

    code = -32601


class InvalidRequest(CallError):
    """The message is not a call, or came before `hello`."""

    code = -32600


class DefinitionError(GanglionError):
    """The decorated functions do not form a valid worker."""


class ApiError(GanglionError):
    """A node refused a request or could not be reached.

    `status` is the HTTP status, or None if there was no response. `code` is the node's error
    code, and `hint` its advice.
    """

    def __init__(
        self, message: str, status: int | None = None, code: str = "", hint: str = ""
    ) -> None:
        super().__init__(f"{message}\nhint: {hint}" if hint else message)
        self.message = message
        self.status = status
        self.code = code
        self.hint = hint


class ReceiptError(GanglionError):
    """A receipt does not prove that the miner gave this answer to this request."""


class StoreError(GanglionError):
    """An AnswerStore cannot be opened, or refuses an answer."""


class TestnetError(GanglionError):
    """A testnet failed to start, stopped, or did not reach an epoch in time."""

    __test__ = False  # Keeps pytest from collecting this class.
