# SPDX-License-Identifier: GPL-3.0-or-later
"""What the test remembers about an application, and the six rules that no command may break.

1. Every state of a volume, and every uploaded file, that a command replaces stays reachable.
2. A volume has only the writers that its definitions name.
3. Data runs with the secrets that it was written with, or the command names those that differ.
4. A host's restrictions last as long as the application's data does.
5. The plan names everything that will change, and status names what runs.
6. A command that the cluster has accepted finishes without its client, across a change of leader.

The model does not predict whether a command is carried out: any may refuse. It compares the snapshots before and after
a command with what that command has promised. Each check has the name RULE.TOPIC.
"""
import dataclasses
import re
from collections.abc import Callable, Iterator

from observer import ABSENT, LOCKED, OPEN, Snapshot
from project import PASSWORD, role_of

# The lines of a plan that announce no change.
NO_CHANGE = re.compile(r".*: unchanged|Settings that stay.*|(qdctl: )?Warning: (?!.*\./).*|(No changes|Nothing ).*|")


@dataclasses.dataclass
class Violation(Exception):
    check: str
    message: str

    def __str__(self) -> str:
        return f"rule {self.check}: {self.message}"


@dataclasses.dataclass
class Command:
    """A command line, and what it promises."""
    words: list[str]
    goals: dict[str, Callable[[Snapshot], object]] = dataclasses.field(default_factory=dict)  # true once it is done
    plan_option: str = ""
    replaces: tuple[str, ...] = ()  # the roles whose data it may replace or delete
    unlocks: str = ""  # the host whose restriction it names
    ends_tasks: tuple[str, ...] = ()
    changes_password: bool = False  # in a file that the user has edited for this command
    then: Callable[["Outcome", Snapshot], None] = lambda outcome, after: None  # records its result in the model


@dataclasses.dataclass
class Outcome:
    status: int = 0
    output: str = ""
    plan: str | None = None
    is_killed: bool = False
    is_done: bool = False


@dataclasses.dataclass
class Removal:
    """An application as it was when it went to the trash."""
    shape: tuple[str, ...]
    rows: dict[str, list[str]]  # only of the deleted volumes
    tasks: set[str]
    was_running: bool


def names_password(command: Command, outcome: Outcome) -> bool:
    if command.changes_password or (outcome.is_killed and not command.replaces):  # its output may be incomplete
        return True
    lines = [*command.words, *outcome.output.splitlines(), *(outcome.plan or "").splitlines()]
    return any(PASSWORD in line and not line.startswith("Settings that stay") for line in lines)


class Model:
    def __init__(self) -> None:
        self.tokens: set[str] = set()  # all that have been in the cluster
        self.rows: dict[str, list[str]] = {}  # of the present data, by role; also while it does not run
        self.rekeyed: set[str] = set()  # the last rows of data that did not run when a command named the password
        self.locked: set[str] = set()  # the hosts that the present application restricts, also those without a route
        self.private: dict[str, set[str]] = {}  # by host, the rows that were written while it was restricted
        self.tasks: set[str] = set()
        self.commits: dict[str, str] = {}  # hashes, by version
        self.revisions: dict[str, tuple[str, ...]] = {}  # shapes, by number
        self.backups: dict[str, dict[str, list[str]]] = {}  # rows, by ID
        self.removals: dict[str, Removal] = {}  # by the ID of the trash entry

    def begin(self, command: Command) -> None:
        self.locked.discard(command.unlocks)
        self.private.pop(command.unlocks, None)

    def violations(self, command: Command, outcome: Outcome, before: Snapshot, after: Snapshot,
                   reachable: set[str]) -> Iterator[Violation]:
        yield from self.check_writers(after)
        for host, response in after.hosts.items():
            yield from self.check_visit(host, response, [row for rows in after.rows.values() for row in rows])
        yield from self.check_data(command, after, reachable)
        yield from self.check_goals(command, outcome, before, after)
        yield from self.check_password(command, outcome, after)
        yield from self.check_plan(outcome, before, after)
        yield from self.check_status(command, after)

    def check_data(self, command: Command, after: Snapshot, reachable: set[str]) -> Iterator[Violation]:
        if lost := sorted(self.tokens - reachable):
            kind = "row" if any(token.startswith("<row") for token in lost) else "file"
            yield Violation(f"1.lost-{kind}", f"no listed volume or copy has {lost}")
        for role, rows in after.rows.items():
            if role not in command.replaces and (missing := set(self.rows.get(role, [])) - set(rows)):
                yield Violation("1.other-data", f"{role} runs on data without {sorted(missing)}")

    @staticmethod
    def check_writers(after: Snapshot) -> Iterator[Violation]:
        for role in ("db", "web"):
            if sum(count for name, count in after.replicas.items() if role_of(name) == role) > 1:
                yield Violation("2.writers", f"the volume of {role} has several writers: {after.replicas}")

        # A copy from a backup has a start without a stop, so only a late stop proves an overlap.
        newest = ""
        for event, process, *_ in after.db_log:
            if event == "start":
                newest = process
            elif event == "stop" and process != newest:
                yield Violation("2.overlap", f"the database {newest} started before {process} had stopped")

    def check_password(self, command: Command, outcome: Outcome, after: Snapshot) -> Iterator[Violation]:
        rows = [index for index, line in enumerate(after.db_log) if line[0] == "row"]
        if not rows or names_password(command, outcome):
            return
        (_, token, *written), *later = after.db_log[rows[-1]:]
        for event, _, *used in later:
            if event == "start" and used != written and token not in self.rekeyed:
                yield Violation("3.password", f"data that was written with {written} has run with {used}")

    def check_visit(self, host: str, response: str, rows: list[str]) -> Iterator[Violation]:
        if response == OPEN and host in self.locked:
            yield Violation("4.opened", f"{host} has lost its password")
        elif response == OPEN and self.private.get(host, set()) & set(rows):
            yield Violation("4.private-data", f"{host} serves data without the password that it had")

    @staticmethod
    def check_plan(outcome: Outcome, before: Snapshot, after: Snapshot) -> Iterator[Violation]:
        if outcome.plan is None or not all(map(NO_CHANGE.fullmatch, outcome.plan.splitlines())):
            return
        if before.pods != after.pods:
            yield Violation("5.plan-pods", f"the plan had no change, but {sorted(before.pods ^ after.pods)} differ")
        elif changed := set(before.files.items()) ^ set(after.files.items()):
            yield Violation("5.plan-files", f"the plan had no change, but {sorted(dict(changed))} differ")

    def check_status(self, command: Command, after: Snapshot) -> Iterator[Violation]:
        if after.state == ABSENT:
            return
        if after.commit and not self.commits.get(after.version, "").startswith(after.commit):
            yield Violation("5.commit", f"app show names the commit {after.commit}, but {after.version} runs")
        if (shown := sorted(each["name"] for each in after.shown["services"])) != sorted(after.replicas):
            yield Violation("5.services", f"app show names {shown}, but {sorted(after.replicas)} are deployed")
        if lost := self.tasks - set(after.tasks) - set(command.ends_tasks):
            yield Violation("5.task-lost", f"the tasks {sorted(lost)} are gone")
        for task, services in after.tasks.items():
            if not set(services) <= set(after.replicas):
                yield Violation("5.task-service", f"the task {task} runs in {services}, which is not deployed")

    @staticmethod
    def check_goals(command: Command, outcome: Outcome, before: Snapshot, after: Snapshot) -> Iterator[Violation]:
        missed = [name for name, is_reached in command.goals.items() if not is_reached(after)]
        if outcome.status == 0:
            for name in missed:
                yield Violation(f"5.result-{name}", f"the command has succeeded, but has not achieved its {name}")
            return

        is_untouched = before.claims <= after.claims and before.parts <= after.parts and all(
            getattr(before, part) == getattr(after, part) for part in ("replicas", "version", "rows", "hosts"))
        if missed and not is_untouched:
            topic = "killed" if outcome.is_killed else "failed"
            yield Violation(f"6.{topic}", f"the command has begun, but has not achieved its {', '.join(missed)}")

    def advance(self, command: Command, outcome: Outcome, after: Snapshot) -> None:
        """Accepts the snapshot as the application's new state."""
        command.then(outcome, after)
        if "db" not in after.rows and names_password(command, outcome):
            self.rekeyed.update(self.rows.get("db", [])[-1:])
        for role in command.replaces:
            self.rows.pop(role, None)
        self.rows.update(after.rows)
        self.tokens.update(after.files.values())

        if not after.claims:
            self.locked.clear()
        self.locked.update(host for host, response in after.hosts.items() if response == LOCKED)

        if after.state == ABSENT:
            self.revisions.clear()  # the next deployment may number them from 1
            self.tasks -= set(command.ends_tasks)
        else:
            self.tasks = set(after.tasks)
            self.revisions.update({str(each["revision"]): after.shape for each in after.shown["history"][:1]})

    def add_row(self, role: str, token: str, seen: Snapshot) -> None:
        self.rows[role] = seen.rows[role] = [*seen.rows[role], token]
        self.tokens.add(token)
        for host in self.locked:
            self.private.setdefault(host, set()).add(token)
