# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the steps of one sequence on a new application, and checks the rules after each."""
import collections
import contextlib
import random
import re
import subprocess
import tempfile
import time
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from commands import KILLABLE, OPENING, WEIGHTS, Commands
from model import Command, Model, Outcome, Violation
from observer import Observer, Snapshot, Unsettled
from qdtest import program, wait_for

COMMAND_SECONDS = 240
SETTLE_SECONDS = 90
# Lists and status follow a command with a delay, so a violation counts only if it lasts this long.
GRACE_SECONDS = 12
FINAL_RULES = "234"  # those that even a brief violation breaks
VISIT_INTERVAL_SECONDS = 0.1
OBSERVE_INTERVAL_SECONDS = 0.3  # an observation starts several clients
KILL_SHARE, LEADER_SHARE = 0.15, 0.05
PROGRESS = re.compile(r"[A-Z]\w+/[\w.-]+: |Uploading|Comparing")
MAX_TRANSCRIPT_LINES = 6  # of each command's output


class Step(NamedTuple):
    """Written as KIND[:VARIANT][+FAULT]. The fault is `kill` or `leader`."""
    kind: str
    variant: str = ""
    fault: str = ""

    @classmethod
    def parse(cls, text: str) -> "Step":
        command, _, fault = text.partition("+")
        kind, _, variant = command.partition(":")
        if kind not in WEIGHTS or fault not in ("", "kill", "leader"):
            raise ValueError(f"Invalid step {text!r}")
        return cls(kind, variant, fault)

    def __str__(self) -> str:
        return self.kind + (self.variant and ":" + self.variant) + (self.fault and "+" + self.fault)


FIRST_STEP = Step("up", "same")


class Sequence:
    def __init__(self, case: Any, name: str, ignored: list[str]) -> None:
        self.case, self.name, self.ignored = case, name, tuple(ignored)
        self.model = Model()
        self.commands = Commands(case, name, self.model)
        self.observer = Observer(case, self.commands.project)
        self.steps: list[Step] = []  # those that have run, without the first deployment
        self.transcript: list[str] = []
        self.counts: collections.Counter[tuple[str, str]] = collections.Counter()  # by kind and result
        self.tolerated: dict[str, int] = {}  # by ignored check, the number of steps when it first failed
        self.violation: Violation | None = None

    def random_steps(self, seed: int, count: int, without: list[str]) -> Iterator[Step]:
        """Chooses each step when the previous one has ended, because what is possible depends on its outcome."""
        chance = random.Random(seed)
        opening = [kind for kind in chance.sample(OPENING, len(OPENING)) if chance.random() < 0.5]
        for given in [*opening, *[""] * count]:
            possible = {kind: [each for each in variants if not {kind, f"{kind}:{each}"} & set(without)]
                        for kind, variants in self.commands.variants().items()}
            kinds = [kind for kind in possible if possible[kind] and given in ("", kind)]
            if not kinds:
                continue
            kind, = chance.choices(kinds, [WEIGHTS[each] for each in kinds])

            # Variants such as version.0 to version.9 are together as likely as `both.0` alone.
            family = chance.choice(list(dict.fromkeys(each.split(".")[0] for each in possible[kind])))
            variant = chance.choice([each for each in possible[kind] if each.split(".")[0] == family])
            fault, = chance.choices(["kill" if kind in KILLABLE else "", "leader", ""],
                                    [KILL_SHARE, LEADER_SHARE, 1 - KILL_SHARE - LEADER_SHARE])
            yield Step(kind, variant, "" if fault in without else fault)

    def run(self, steps: Iterable[Step]) -> "Sequence":
        """Ends at the first violation. Skips the steps that are not possible, as in a shrunk sequence."""
        try:
            if not self.take(FIRST_STEP).is_done:
                self.take(FIRST_STEP)  # another sequence may have changed the leader
            assert self.commands.now.replicas, "The first deployment failed:\n" + "\n".join(self.transcript)
            for step in steps:
                if step.variant in self.commands.variants().get(step.kind, []):
                    self.steps.append(step)
                    outcome = self.take(step)
                    self.counts[step.kind, "carried out" if outcome.is_done else "refused"] += 1
                    self.counts["(killed)", "carried out" if outcome.is_done else "refused"] += outcome.is_killed
        except Violation as violation:
            self.violation = violation
        finally:
            self.case.kubectl("delete", "namespace", self.name, "--wait=false", check=False)
            self.observer.api.close()
        return self

    def take(self, step: Step) -> Outcome:
        began = time.monotonic()
        command = self.commands.build(step.kind, step.variant)
        self.model.begin(command)
        self.transcript.append(f"{step}: {' '.join(command.words)}")
        plan = self.execute([*command.words, command.plan_option]) if command.plan_option else None
        outcome = self.execute(command.words, step.fault)
        outcome.plan = plan.output if plan and plan.status == 0 else None
        messages = [line for line in outcome.output.splitlines() if not PROGRESS.match(line)]
        self.transcript += [f"    | {line}" for line in messages[-MAX_TRANSCRIPT_LINES:]]
        self.transcript.append(f"    status {outcome.status} after {time.monotonic() - began:.1f} s")

        after = self.check(command, outcome)
        is_reached = all(goal(after) for goal in command.goals.values())
        has_begun = outcome.is_killed or after.pods != self.commands.now.pods  # the connection may have been lost
        outcome.is_done = outcome.status == 0 or (has_begun and is_reached)
        self.model.advance(command, outcome, after)
        self.commands.now = after

        for role in list(after.rows):
            token = self.commands.token(f"row-{role}")
            self.observer.write_row(after.service(role), token)
            self.model.add_row(role, token, after)
        self.transcript.append(f"    checked after {time.monotonic() - began:.1f} s: {after}")
        return outcome

    def execute(self, words: list[str], fault: str = "") -> Outcome:
        """Runs a client. Meanwhile, it visits the site, and injects the fault once the cluster has begun."""
        if words[0] == "kubectl":
            line = self.case.kubectl_command(*words[1:])
        else:
            line = [program("qdctl"), "--config", self.case.config_directory(), *words]
        idle = wait_for(self.activity, 15, "the API responds") if fault else None
        deadline = time.monotonic() + COMMAND_SECONDS

        with tempfile.TemporaryFile("w+") as output, subprocess.Popen(
                line, cwd=self.commands.root, stdin=subprocess.DEVNULL, stdout=output, stderr=output) as client:
            try:
                if fault:
                    wait_for(lambda: client.poll() is not None or self.activity() not in (idle, None),
                             COMMAND_SECONDS, "the command begins")
                if fault == "kill":
                    client.kill()
                elif fault == "leader":
                    self.case.change_leader()
                while client.poll() is None:
                    self.visit()
                    if time.monotonic() > deadline:
                        raise Violation("6.hang", f"the command has not ended within {COMMAND_SECONDS} s")
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        client.wait(VISIT_INTERVAL_SECONDS)
            finally:
                client.kill()
            output.seek(0)
            return Outcome(client.returncode, output.read(), is_killed=fault == "kill" and client.returncode < 0)

    def activity(self) -> object:
        try:
            return self.observer.activity()
        except Unsettled:
            return None

    def visit(self) -> None:
        for host in self.model.locked | set(self.model.private):
            for violation in self.counted(self.model.check_visit(host, *self.observer.visit(host))):
                raise violation

    def counted(self, violations: Iterable[Violation]) -> list[Violation]:
        found = []
        for each in violations:
            if each.check.startswith(self.ignored):
                self.tolerated.setdefault(each.check, len(self.steps))
            else:
                found.append(each)
        return found

    def check(self, command: Command, outcome: Outcome) -> Snapshot:
        """The application once it is at rest and satisfies the rules."""
        settle_deadline, grace_deadline, due = time.monotonic() + SETTLE_SECONDS, None, 0.0

        def attempt() -> Snapshot | None:
            nonlocal grace_deadline, due
            if time.monotonic() < due:
                return None
            self.visit()
            try:
                after, reachable = self.observer.snapshot(), self.observer.reachable_tokens()
            except Unsettled as cause:
                if time.monotonic() > settle_deadline:
                    raise Violation("6.unsettled", f"after {SETTLE_SECONDS} s, {cause}") from None
                return None
            finally:
                due = time.monotonic() + OBSERVE_INTERVAL_SECONDS

            found = self.counted(self.model.violations(command, outcome, self.commands.now, after, reachable))
            grace_deadline = grace_deadline or time.monotonic() + GRACE_SECONDS
            if found and (found[0].check[0] in FINAL_RULES or time.monotonic() > grace_deadline):
                self.transcript.append(f"    found: {after}")
                raise found[0]
            return None if found else after
        return wait_for(attempt, SETTLE_SECONDS + GRACE_SECONDS, "the application is checked")
