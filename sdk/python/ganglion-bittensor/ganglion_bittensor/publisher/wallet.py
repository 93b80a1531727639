"""Loads the hotkey of a Bittensor wallet. The coldkey is never read."""

import contextlib
import importlib
import io
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import sdk
from .problems import Misconfigured

_NACL_MINIMUM = len(b"$NACL") + 24 + 16  # Prefix, nonce and tag.


@dataclass(frozen=True, repr=False)
class Signer:
    """The part of a wallet that the SDK's weight calls use. It never prompts for a password."""

    hotkey: Any

    @property
    def address(self) -> str:
        return str(self.hotkey.ss58_address)

    def unlock_hotkey(self) -> Any:
        return self.hotkey


def load(wallets: Path, name: str, hotkey: str, password_file: Path | None) -> Signer:
    library = "bittensor.keyfiles" if sdk.version() >= (11,) else "bittensor_wallet"
    path = wallets.expanduser() / name / "hotkeys" / hotkey
    start = _read(path, "hotkey file", "--wallet, --wallet-hotkey and --wallet-path")
    damaged = Misconfigured(
        "wallet",
        f"cannot load {path}: the file is damaged or contains no private key. "
        "Restore it with `btcli wallet regen-hotkey`",
    )
    if start.startswith(b"$NACL") and len(start) < _NACL_MINIMUM:
        raise damaged

    keyfile = importlib.import_module(library).Keyfile(str(path))
    password = None
    if keyfile.is_encrypted():
        if password_file is None:
            raise Misconfigured("wallet", f"{path} is encrypted. Pass --wallet-password-file")
        text = _read(password_file, "password file", "--wallet-password-file")
        password = text.decode(errors="replace").rstrip("\r\n")
        if not password and sdk.version() >= (11,):
            # That version would prompt for one.
            raise Misconfigured("wallet", f"{password_file} is empty. Put the password in it")
    try:
        # The library prints its progress to standard output.
        with contextlib.redirect_stdout(io.StringIO()):
            keypair = keyfile.get_keypair(password=password)
        keypair.sign(b"ganglion/publisher-key-check")
    except Exception:
        # The library's message is left out, because it could quote the file.
        if password is None:
            raise damaged from None
        raise Misconfigured(
            "wallet",
            f"cannot decrypt {path}: the password is wrong or the file is damaged. "
            "Check --wallet-password-file",
        ) from None
    return Signer(keypair)


def _read(path: Path, what: str, options: str) -> bytes:
    try:
        with path.open("rb") as file:
            return file.read(4096)
    except OSError as error:
        raise Misconfigured(
            "wallet", f"cannot read the {what} {path}: {error.strerror}. Check {options}"
        ) from None
