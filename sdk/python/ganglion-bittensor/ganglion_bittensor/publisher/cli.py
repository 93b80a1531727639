"""`ganglion-bittensor publish`: connects the publisher's parts, and stops it on a signal."""

import argparse
import contextlib
import logging
import signal
from collections.abc import Iterator

from . import node, options, wallet
from .chain import Chain
from .loop import Clock, Mode, Publisher
from .problems import Misconfigured
from .report import Report
from .source import Source


class _Stopped(BaseException):
    """Raised by a signal. The SDK catches every `Exception`, so this is not one."""


def main(argv: list[str], clock: Clock | None = None) -> int:
    """Runs the command and returns its exit code."""
    try:
        args = options.parse(argv)
    except SystemExit as usage:
        return 2 if usage.code else 0
    report = Report(args.json)
    mode = Mode.DRY_RUN if args.dry_run else Mode.ONCE if args.once else Mode.CONTINUOUS
    try:
        with _stop_on_signal():
            return 0 if _run(args, mode, report, clock or Clock()) else 1
    except Misconfigured as problem:
        report.problem(problem)
        return 1
    except _Stopped as stopped:
        report.event("stopped", f"received {stopped}")
        return 0 if mode is Mode.CONTINUOUS else 1


def _run(args: argparse.Namespace, mode: Mode, report: Report, clock: Clock) -> bool:
    fetch = node.shares_route(args.api, args.home, args.node)
    source = Source(fetch, args.netuid, args.max_age, args.repeat_for, clock.now, report)
    with contextlib.ExitStack() as stack:
        # The SDK logs to standard output, and quotes the endpoint's URL and its responses.
        stack.callback(logging.disable, logging.root.manager.disable)
        logging.disable()
        signer = wallet.load(
            args.wallet_path, args.wallet, args.wallet_hotkey, args.wallet_password_file
        )
        chain = Chain(args.rpc, args.netuid, args.block_time)
        stack.callback(chain.close)
        if args.metrics_port is not None:
            port = stack.enter_context(report.metrics.serve(args.metrics_port))
            report.event("metrics", f"http://127.0.0.1:{port}/metrics", port=port)
        use_incentives = args.on_full_burn == "incentives"
        publisher = Publisher(source, chain, signer, report, clock, mode, use_incentives)
        return publisher.run(args.interval)


@contextlib.contextmanager
def _stop_on_signal() -> Iterator[None]:
    """Interrupts even a call in flight: the publisher keeps no state that this could damage."""

    def stop(number: int, _: object) -> None:
        raise _Stopped(signal.Signals(number).name)

    before = {number: signal.signal(number, stop) for number in (signal.SIGTERM, signal.SIGINT)}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
