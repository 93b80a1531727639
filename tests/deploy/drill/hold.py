"""Holds an incident open, so that a person can repair it from the text of its page.

Usage: python3 -m tests.deploy.drill.hold INCIDENT
It needs what test_drill.py needs. The executable is $GANGLION_BINARY, or the release build.
"""

import os
import shlex
import sys
import time
from contextlib import ExitStack, suppress
from pathlib import Path

from tests.deploy.drill.exercise import FACTOR, OUTPUT, Exercise, prepared
from tests.deploy.drill.incidents import INCIDENTS, ROUTINE, Incident
from tests.deploy.drill.operators import STARTING, Operator
from tests.harness.checks import require
from tests.harness.processes import find_binary
from tests.harness.script import UNSHARE, interrupt_on_signals

INSTRUCTIONS = """
Each script in {output}/machines opens a shell on that machine as its operator, or runs a command:

  {output}/machines/{operator}
  {output}/machines/{operator} ganglion status

The machines have no systemd. In place of systemctl and journalctl, they have these commands:

  node-service start | stop | restart | log

A network, a disk, a clock or a target in Prometheus is beyond an operator's account.
Once you know what you would ask for,
have the drill undo its fault:

  touch {output}/repair

Waiting until the notification resolves and the subnet works. Ctrl-C ends the drill.
"""


def write_door(path: Path, machine: Operator, outer_pid: str) -> None:
    """Writes a script that enters the drill's namespaces, and there becomes the operator."""
    spaces = f"/proc/{outer_pid}/ns"
    enter = ["nsenter", f"--mount={spaces}/mnt", f"--pid={spaces}/pid_for_children"]
    command = shlex.join(map(str, [*enter, *machine.shell(), f"NODE_LOG={machine.log}"]))
    path.write_text(f'#!/bin/sh\n[ $# -gt 0 ] || set -- bash --norc\nexec {command} "$@"\n')
    path.chmod(0o755)


def hold(exercise: Exercise, incident: Incident, output: Path, outer_pid: str) -> None:
    """`outer_pid` is the id, outside the namespaces, of the process that created them."""
    subnet, inbox = exercise.subnet, exercise.inbox
    exercise.launch_unobserved()
    (output / "machines").mkdir()
    for name, machine in subnet.machines.items():
        write_door(output / "machines" / name, machine, outer_pid)

    began = exercise.begin("an incident begins")
    # Closing the stack repairs the fault. It stays open if the person has done that.
    fault = ExitStack()
    fault.enter_context(incident.fault(subnet))
    missing = exercise.await_notifications(incident, began)
    require(not missing, "\n".join(missing))

    operator = (incident.paged or incident.warned)[-1]
    for one in inbox.since(began):
        if one.recipient == operator and (one.is_page if incident.paged else one.is_warning):
            print(f"\n{one.text}")
    print(INSTRUCTIONS.format(output=output, operator=operator), flush=True)

    epoch = subnet.launcher.epoch()
    paged = time.monotonic()
    while not is_repaired(exercise, incident, began, epoch):
        if (output / "repair").exists():
            fault.close()
        time.sleep(1)
    print(f"ok: repaired {time.monotonic() - paged:.0f} s after the notification")


def is_repaired(exercise: Exercise, incident: Incident, began: float, epoch: int) -> bool:
    """Stopping a node or silencing an alert is no repair, so the subnet must work too."""
    still_open = exercise.inbox.unresolved(began)
    if any(one.is_page or one.names(incident.cause) for one in still_open):
        return False
    with suppress(*STARTING):
        return exercise.subnet.works_after(epoch)
    return False


def main() -> None:
    names = [name for name, incident in INCIDENTS.items() if incident not in ROUTINE]
    match sys.argv[1:]:
        case [name] if name in names:
            # `unshare` keeps this process's id, by which a person's shell finds the namespaces.
            again = [sys.executable, "-m", "tests.deploy.drill.hold", name, str(os.getpid())]
            os.execvp("unshare", [*UNSHARE, *again])
        case [name, outer_pid] if os.getpid() == 1 and name in names and outer_pid.isdigit():
            interrupt_on_signals()
            with prepared(find_binary(), OUTPUT / "held", FACTOR) as exercise:
                hold(exercise, INCIDENTS[name], OUTPUT / "held", outer_pid)
        case _:
            sys.exit(f"{__doc__}Incidents: {', '.join(names)}")


if __name__ == "__main__":
    main()
