"""Tracks timelocked commits, because the chain drops a bad one without an error or an event."""

from collections import deque
from collections.abc import Mapping
from dataclasses import dataclass

from .vector import Subnet, Vector

# Above 8 commits in each of the 101 chain epochs of the longest reveal period.
_MAX_COMMITS = 1024


@dataclass
class _Commit:
    vector: Vector
    sent_after: int
    #: The block by which the reveal is over. Unknown until the chain shows the commit.
    deadline: int | None = None


class Reveals:
    """This process's commits whose outcome is not yet known, oldest first."""

    def __init__(self) -> None:
        self._commits: deque[_Commit] = deque(maxlen=_MAX_COMMITS)
        self._row: Mapping[int, int] = {}

    def __len__(self) -> int:
        return len(self._commits)

    def newest(self) -> Vector:
        return self._commits[-1].vector

    def add(self, vector: Vector, subnet: Subnet, row: Mapping[int, int]) -> None:
        """Call before sending: a commit can be included although the connection fails."""
        self._commits.append(_Commit(vector, subnet.block))
        self._row = row

    def settle(
        self, subnet: Subnet, uid: int, row: Mapping[int, int]
    ) -> tuple[list[Vector], list[Vector]]:
        """Returns the vectors now known to be revealed, and those known to be dropped.

        The chain reveals all commits of an epoch in one block. A commit that a later one
        replaced is in neither list.
        """
        commits = self._commits
        if commits and commits[-1].deadline is None:
            included = subnet.last_update[uid]
            if included > commits[-1].sent_after:
                commits[-1].deadline = included + (subnet.reveal_period + 1) * (subnet.tempo + 1)
            else:
                commits.pop()

        revealed, dropped = [], []
        stored = [commit.vector.is_stored(row, subnet) for commit in commits]
        # An unchanged row proves nothing before the deadline: it may be from an earlier commit.
        if row != self._row and True in stored:
            first = stored.index(True)
            revealed.append(commits[first].vector)
            for _ in range(first + 1):
                commits.popleft()
                del stored[0]
        self._row = row

        while commits and subnet.block > (commits[0].deadline or 0):
            vector = commits.popleft().vector
            if stored.pop(0):
                revealed.append(vector)
            elif True not in stored:
                dropped.append(vector)
        return revealed, dropped
