# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the jobs of one stage, and records each attempt as it ends."""
import os
import re
import signal
import subprocess
import time
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace

from . import plan
from .plan import Attempt, Job, State
from .workspace import Workspace

POLL_SECONDS = 0.1
STOP_SECONDS = 20
# These variables, such as QD_TEST_STORE, could change a result without changing its key.
NOT_INHERITED = re.compile(r"(QD_(?!JOBS$)|QT|QML|CMAKE_).*|.*(FLAGS|SAN_OPTIONS)|PYTHON(PATH|OPTIMIZE)")


@dataclass
class Limits:
    deadline: float
    slots: int
    busy: bool

    @property
    def seconds_left(self) -> float:
        return self.deadline - time.monotonic()


class Process:
    def __init__(self, workspace: Workspace, job: Job, log: str, held: Sequence[int], enforce_bounds: bool,
                 seed: str) -> None:
        self.job = job
        self._log = workspace.directory / log
        self._missed = self._log.with_suffix(".bounds")
        self._began = time.monotonic()
        self._kill_at = float("inf")
        self._stopped: tuple[State, str] | None = None
        self._log.parent.mkdir(parents=True, exist_ok=True)
        self._missed.write_text("")
        inherited = {name: value for name, value in os.environ.items() if not NOT_INHERITED.fullmatch(name)}
        environment = {**inherited, **job.environment, "QD_TEST_SEED": seed,
                       "QD_MISSED_BOUNDS": str(self._missed), "QD_TIME_BOUNDS": str(int(enforce_bounds)),
                       "QD_PROOFS": str(workspace.proofs(job.key))}
        with self._log.open("w") as file:
            print(f"Commit {workspace.commit}, QD_TEST_SEED={seed}", file=file, flush=True)
            # If this program is killed, a test ends with it. A build's compilers may not, so they hold the locks.
            self._child = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *job.command], cwd=workspace.tree / job.directory, env=environment,
                stdin=subprocess.DEVNULL, stdout=file, stderr=file, process_group=0,
                pass_fds=held if job.output else ())

    def stop(self, state: State, detail: str) -> None:
        if not self._stopped and self._child.poll() is None:
            self._stopped, self._kill_at = (state, detail), time.monotonic() + STOP_SECONDS
            os.killpg(self._child.pid, signal.SIGINT)

    def interrupt(self) -> None:
        if not self._stopped:
            self.stop(*plan.judge_interrupted(self.job, self._log.read_text(errors="replace")))

    def poll(self) -> Attempt | None:
        seconds = time.monotonic() - self._began
        if seconds > self.job.timeout:
            self.stop(State.FAILED, f"timed out after {self.job.timeout:.0f} s")
        status = self._child.poll()
        if status is None:
            if time.monotonic() > self._kill_at:
                os.killpg(self._child.pid, signal.SIGKILL)
            return None
        missed = self._missed.read_text(errors="replace").rpartition("\t")[2].strip()
        self._missed.unlink()
        state, detail = self._stopped or plan.judge(self.job, status, self._log.read_text(errors="replace"), missed)
        return Attempt(self.job.key, state, round(seconds, 1), str(self._log), detail)


class StageRun:
    def __init__(self, workspace: Workspace, stage: str, stage_lock: int, limits: Limits) -> None:
        self._workspace, self._stage, self._limits = workspace, stage, limits
        self._held = (workspace.tree_lock, stage_lock)
        self._history = workspace.history(stage)
        self._pending: list[Job] = []
        self._running: dict[Process, ExitStack] = {}

    def run(self, jobs: Sequence[Job]) -> None:
        for job in sorted(jobs, key=lambda job: -job.cost):
            self._enqueue(job)
        while self._pending or self._running:
            for job in list(self._pending):
                if plan.can_start(job, [process.job for process in self._running], self._limits.slots):
                    self._try_start(job)
            time.sleep(POLL_SECONDS)
            self._collect()

    def _enqueue(self, job: Job) -> None:
        history = self._history[job.name]
        if not self._limits.busy:
            self._pending.append(replace(job, serial=plan.runs_alone(job, history)))
        elif plan.verdict(job, history).state != State.LATE:
            self._pending.append(job)
        self._pending.sort(key=lambda job: job.serial)

    def _record(self, job: Job, attempt: Attempt) -> None:
        self._workspace.record(self._stage, job.name, attempt)
        self._history[job.name].append(attempt)

    def _try_start(self, job: Job) -> None:
        history = self._history[job.name]
        if (expected := plan.expected_seconds(job, history)) >= self._limits.seconds_left:
            self._pending.remove(job)
            if self._limits.seconds_left > 0:
                print(f"{self._stage}: {job.name}: not started, because it takes {expected:.0f} s", flush=True)
            return
        with ExitStack() as locks:
            if any(self._workspace.lock(locks, f"resource-{name}") is None for name in job.locks):
                return
            self._pending.remove(job)
            self._record(job, Attempt(job.key, State.NOT_RUN))
            enforce_bounds = job.serial and job.has_time_bounds and not self._limits.busy
            log = f"logs/{self._stage}/{job.name}.{len(history)}.log"
            process = Process(self._workspace, job, log, self._held, enforce_bounds, plan.seed(job, history))
            self._running[process] = locks.pop_all()

    def _collect(self) -> None:
        for process in list(self._running):
            if self._limits.seconds_left <= 0:
                process.interrupt()
            if attempt := process.poll():
                self._running.pop(process).close()
                self._record(process.job, attempt)
                result = attempt.detail if attempt.state == State.NOT_RUN else attempt.state.value
                print(f"{self._stage}: {process.job.name}: {result} ({attempt.seconds:.0f} s)", flush=True)
                if attempt.state == State.LATE and not self._limits.busy and not process.job.serial:
                    self._enqueue(process.job)
