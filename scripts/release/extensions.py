"""The optional ledger rules that every recorded subnet has, and operations that use them."""

import json

from commands import SIGN
from home import RECEIVER, Home

OPTIONS = "--emission 100 --halving-epochs 200 --burn 0.1 --links --approval --least-stake 0.05"
# The sr25519 development account //Alice.
WALLET = {
    "secretSeed": "0xe5be9a5092b81bca64be81d212e7f2f9eba183bb7a90954f7b76361f6edb5c0a",
    "ss58Address": "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY",
}


def operate(home: Home) -> None:
    """Adds a link, a record, a gateway, restaking and an admitted validator to the ledger."""
    home.write("wallets/w/hotkeys/default", json.dumps(WALLET))
    home.run("link --wallet w --wallet-path wallets --hotkey v --node v")
    home.run("record set name recorded --hotkey v --node v")
    home.run(f"gateway authorise {RECEIVER} --hotkey v --node v")
    home.run(f"restake on --hotkey v {SIGN}")
    home.run("keys new --name admitted --no-password")
    home.run(f"register --burn --role validator --hotkey admitted {SIGN}")
    home.run(f"admit {home.address('admitted')} {SIGN}")
