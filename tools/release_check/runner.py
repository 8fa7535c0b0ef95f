# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs suites and their builds. A suite starts as soon as its own builds are done, beside the remaining ones."""
import os
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from . import plan
from .plan import Job, Outcome
from .workspace import Workspace

POLL_SECONDS = 0.1
STOP_SECONDS = 20
# These variables, such as QD_TEST_STORE, could change a result.
NOT_INHERITED = re.compile(r"(QD_|QT|QML|CMAKE_).*|.*(FLAGS|SAN_OPTIONS)|PYTHON(PATH|OPTIMIZE)")
INHERITED = ("QD_JOBS", "QD_QT_FLAGS")


@dataclass
class Limits:
    deadline: float
    slots: int
    busy: bool

    @property
    def seconds_left(self) -> float:
        return self.deadline - time.monotonic()


@dataclass(frozen=True)
class Attempt:
    job: Job
    outcome: Outcome
    cpu_seconds: float
    wall_seconds: float


class Process:
    def __init__(self, workspace: Workspace, job: Job, enforce_bounds: bool) -> None:
        self.job = job
        self._log, self._missed, self._cpu = (workspace.state / f"logs/{job.name}.{kind}"
                                              for kind in ("log", "bounds", "cpu"))
        self._began = time.monotonic()
        self._kill_at = float("inf")
        self._stopped: tuple[Outcome, str] | None = None
        self._missed.write_text("")
        self._cpu.write_text("")
        proofs = workspace.state / "proofs" / job.name
        if proofs.exists():
            shutil.rmtree(proofs)
        inherited = {name: value for name, value in os.environ.items()
                     if name in INHERITED or not NOT_INHERITED.fullmatch(name)}
        environment = {**inherited, **job.environment, "QD_MISSED_BOUNDS": str(self._missed), "QD_PROOFS": str(proofs),
                       "QD_TIME_BOUNDS": str(int(enforce_bounds)), "QD_CPU_LOG": str(self._cpu)}
        with self._log.open("w") as file:
            print(f"Commit {workspace.commit}, QD_TEST_SEED={environment.get('QD_TEST_SEED')}", file=file, flush=True)
            # If this program is killed, a test ends with it. A build's compilers may not, so they hold the lock.
            self._child = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *job.command], cwd=workspace.tree / job.directory, env=environment,
                stdin=subprocess.DEVNULL, stdout=file, stderr=file, process_group=0,
                pass_fds=() if job.part else [workspace.lock])

    def _stop(self, outcome: Outcome, detail: str) -> None:
        self._stopped, self._kill_at = (outcome, detail), time.monotonic() + STOP_SECONDS
        os.killpg(self._child.pid, signal.SIGINT)

    def poll(self, must_stop: bool) -> Attempt | None:
        """Returns the attempt once it has ended, and prints its outcome."""
        seconds = time.monotonic() - self._began
        ended, status, usage = os.wait4(self._child.pid, os.WNOHANG)
        if not ended:
            if time.monotonic() > self._kill_at:
                os.killpg(self._child.pid, signal.SIGKILL)
            elif not self._stopped and must_stop:
                self._stop(*plan.judge_interrupted(self.job, self._log.read_text(errors="replace")))
            elif not self._stopped and seconds > self.job.timeout:
                self._stop(Outcome.FAILED, f"timed out after {self.job.timeout:.0f} s")
            return None

        self._child.returncode = os.waitstatus_to_exitcode(status)
        missed = self._missed.read_text(errors="replace").rpartition("\t")[2].strip()
        cpu_seconds = max(usage.ru_utime + usage.ru_stime, sum(map(float, self._cpu.read_text().split())))
        self._missed.unlink()
        self._cpu.unlink()
        outcome, detail = self._stopped or plan.judge(
            self.job, self._child.returncode, self._log.read_text(errors="replace"), missed)
        if outcome == Outcome.FAILED:  # kept when the suite passes later
            detail += f"; see {self._log.rename(self._log.with_suffix('.failed.log'))}"
        print(f"{'' if self.job.part else 'build '}{self.job.name}: {outcome.value} "
              f"({seconds:.0f} s, {cpu_seconds:.0f} s of CPU) {detail}".rstrip(), flush=True)
        return Attempt(self.job, outcome, cpu_seconds, seconds)


class Run:
    def __init__(self, workspace: Workspace, limits: Limits, record: Callable[[Attempt], None]) -> None:
        """`record` gets each suite that has passed or failed, if the tree has stayed clean."""
        self._workspace, self._limits, self._record = workspace, limits, record
        self._pending: list[Job] = []
        self._builds: Sequence[Job] = ()
        self._running: list[Process] = []
        self._built: set[str] = set()
        self._is_edited = False
        self.failed_builds: list[str] = []

    def run(self, suites: Sequence[Job], builds: Sequence[Job]) -> None:
        self._builds, self._pending = builds, plan.in_starting_order(suites)
        while self._start_next() or self._running:
            time.sleep(POLL_SECONDS)
            for process in list(self._running):
                if attempt := process.poll(self._must_stop):
                    self._running.remove(process)
                    self._finish(attempt)
        self._workspace.require_clean()

    @property
    def _must_stop(self) -> bool:
        return self._is_edited or self._limits.seconds_left <= 0

    def _start_next(self) -> bool:
        # An interrupted suite loses its work, so it starts only if it can finish. An interrupted build loses none.
        suites = [suite for suite in plan.buildable(self._pending, self._builds, self.failed_builds)
                  if suite.wall_seconds < self._limits.seconds_left]
        running = [process.job for process in self._running]
        builds = [build for build in plan.builds_for(suites, self._builds)
                  if build.name not in self._built and build not in running]
        ready = [job for job in (*builds, *suites) if self._built.issuperset(job.needs)]
        job = plan.next_to_start(ready, running, self._limits.slots)
        if job is None or self._must_stop:
            return False

        self._pending = [suite for suite in self._pending if suite is not job]
        enforce_bounds = job.serial and job.has_time_bounds and not self._limits.busy
        self._running.append(Process(self._workspace, job, enforce_bounds))
        return True

    def _finish(self, attempt: Attempt) -> None:
        job = attempt.job
        self._is_edited = self._is_edited or bool(self._workspace.edits())
        if self._is_edited or attempt.outcome == Outcome.INTERRUPTED:
            return
        if attempt.outcome == Outcome.LATE:
            if not self._limits.busy and not job.serial:
                self._pending.append(replace(job, serial=True))
        elif job.part:
            self._record(attempt)
        elif attempt.outcome == Outcome.PASSED:
            self._built.add(job.name)
        else:
            self.failed_builds.append(job.name)
