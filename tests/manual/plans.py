"""The pages whose transcripts are executed, with what their prose says about each command."""

from .reader import How, Plan
from .transcript import Command

LIVE = How.AFTER_A_WAIT | How.LIVE_FIGURES
NODE = How.KEEPS_RUNNING | How.LIVE_FIGURES
# A local run must give the page's exact scores, even on a machine too busy for its deadlines.
LIFT_DEADLINES = (
    r"""sed -E -i.real 's/^(answer_time|scoring_time|time_limit) = .*/\1 = "10m"/' testnet.toml"""
)
RESTORE_DEADLINES = "mv testnet.toml.real testnet.toml"

PLANS = {
    "readme": Plan(
        "README.md",
        {
            # The steps `testnet` and `tests` of CI run these two. The first is replaced below.
            "cargo ": How.SKIPPED,
            "ganglion testnet up": How.KEEPS_RUNNING,
            "ganglion task submit": How.AFTER_A_WAIT,
            "ganglion epoch show": How.AFTER_A_WAIT,
        },
        before={
            "export PATH": ["ganglion testnet up"],
            "ganglion create": ["ganglion testnet down"],
            "ganglion dev": [LIFT_DEADLINES],
        },
    ),
    "quickstart": Plan(
        "docs/QUICKSTART.md",
        {
            "ganglion testnet up": NODE,
            "ganglion join": NODE,
            "ganglion rounds": LIVE,
            "ganglion wallet": LIVE,
            "ganglion task submit": How.AFTER_A_WAIT,
            "curl": How.AFTER_A_WAIT,
        },
        before={"ganglion dev": [LIFT_DEADLINES], "ganglion testnet up": [RESTORE_DEADLINES]},
    ),
    "create": Plan(
        "docs/guides/create-a-subnet.md",
        {"ganglion dev": How.WITH_ONCE, "ganglion testnet up": How.LIVE_FIGURES},
        before={"ganglion dev": [LIFT_DEADLINES], "ganglion testnet up": [RESTORE_DEADLINES]},
    ),
    "mine": Plan(
        "docs/guides/mine.md",
        {
            "ganglion testnet up": NODE,
            "LINE=": How.AFTER_A_WAIT,
            "ganglion join": NODE,
            "ganglion rounds": LIVE,
            "ganglion wallet": LIVE,
            # The practice subnet has no prize.
            "ganglion payee": How.SKIPPED,
            # The reader has edited the model by then.
            "ganglion dev": NODE,
            "ganglion deregister": LIVE,
        },
    ),
    "compete": Plan(
        "docs/guides/enter-a-competition.md",
        {
            "ganglion testnet up": NODE,
            "ganglion dev": How.LIVE_FIGURES,
            "ganglion submit": How.LIVE_FIGURES,
            "ganglion submission status": LIVE,
        },
        before={
            "export GANGLION_HOME": [
                "ganglion create --competition demo",
                "cd demo",
                r"""sed -z -i -E 's/\[\[node\]\]\nname = "better"(\n[^\n]+)*//' testnet.toml""",
                Command("ganglion testnet up testnet.toml", ["... baseline took the lead ..."]),
            ]
        },
    ),
    "app": Plan(
        "docs/guides/build-an-app.md",
        {
            "ganglion testnet up": NODE,
            "ganglion task submit": How.AFTER_A_WAIT,
            "curl": How.AFTER_A_WAIT,
        },
        until="ganglion task submit --attach",
    ),
}
