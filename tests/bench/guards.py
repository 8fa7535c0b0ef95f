# SPDX-License-Identifier: GPL-3.0-or-later
"""Guards: ratios and sizes that may not get worse than their recorded baseline.

Each run adds one sample of each guard to a file in the build directory. Only the last three samples count, and only
while the programs stay the same. Their median becomes the baseline in guards.json if the guard has none, and is
otherwise compared with it. No run changes an existing baseline, so small losses add up until the guard breaks.
"""
import enum
import json
import math
import os
import statistics
import sys
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from report import Figure

BASELINES = Path(__file__).with_name("guards.json")
RUNS = 3
TOLERANCE = 0.2


class Verdict(enum.Enum):
    NOT_RECORDED = "not yet recorded"
    RECORDED = "recorded"
    NOT_JUDGED = "not yet judged"
    HELD = "held"
    BROKEN = "BROKEN"


@dataclass(frozen=True)
class Baseline:
    median: float
    spread: float  # the largest sample minus the smallest

    def limit(self, more_is_better: bool) -> float:
        """The worst median that holds. The spread of later samples is ignored, so that noise cannot hide a loss."""
        margin = max(TOLERANCE * abs(self.median), self.spread)
        return self.median - margin if more_is_better else self.median + margin


def judge(samples: Sequence[float], baseline: Baseline | None, more_is_better: bool) -> Verdict:
    if baseline is None:
        return Verdict.NOT_RECORDED if len(samples) < RUNS else Verdict.RECORDED
    if len(samples) < RUNS:
        return Verdict.NOT_JUDGED
    median, limit = statistics.median(samples), baseline.limit(more_is_better)
    holds = median >= limit if more_is_better else median <= limit
    return Verdict.HELD if holds else Verdict.BROKEN


@dataclass(frozen=True)
class Guards:
    """The guards of one benchmark, by the names of its figures."""

    benchmark: str
    ratios: Sequence[str] = ()  # guarded by their ratio to the peer
    values: Sequence[str] = ()  # guarded by our own figure
    neutral_options: Sequence[str] = ()  # those besides --json that do not change what a guarded figure means

    def reason_to_skip(self) -> str | None:
        """Why this run is not comparable with the baselines, if it is not."""
        if os.environ.get("QD_BENCH_SHORT_RUN"):
            return "this is a short run"
        for word in sys.argv[1:]:
            if word.startswith("--") and word.split("=")[0] not in ("--json", *self.neutral_options):
                return f"{word} changes what the figures mean"
        return None if build_directory().name == "release" else "this is not the release build"

    def check_files(self) -> None:
        """Exits on a damaged file, before the benchmark spends its time."""
        if (self.ratios or self.values) and not self.reason_to_skip():
            read_baselines()
            read_samples()

    def judge_run(self, figures: Sequence["Figure"]) -> bool:
        """Stores the run's samples and new baselines, and prints the verdicts. Returns whether a guard is broken."""
        guarded = [figure for figure in figures if figure.name in (*self.ratios, *self.values)]
        if not guarded:
            return False
        if reason := self.reason_to_skip():
            print(f"Guards are neither recorded nor judged: {reason}.")
            return False

        baselines, history = read_baselines(), read_samples()
        verdicts = set()
        for figure in guarded:
            key, is_ratio = f"{self.benchmark}: {figure.name}", figure.name in self.ratios
            has_ratio = figure.peer and (figure.ours or figure.more_is_better)  # a time of 0 is too short to compare
            if is_ratio and not has_ratio:
                print(f"guard not judged: {figure.name} (no ratio to the peer)")
                continue
            sample = figure.ratio() if is_ratio else figure.ours
            samples = history[key] = [*history.get(key, []), sample][-RUNS:]
            more_is_better = is_ratio or figure.more_is_better
            verdict = judge(samples, baselines.get(key), more_is_better)
            verdicts.add(verdict)
            if verdict is Verdict.RECORDED:
                baselines[key] = Baseline(statistics.median(samples), max(samples) - min(samples))
            print(f"guard {verdict.value}: {figure.name} ({describe(samples, baselines.get(key), more_is_better)})")

        write_json(samples_file(), {build_stamp(): history})
        if Verdict.RECORDED in verdicts:
            write_json(BASELINES, {key: asdict(baseline) for key, baseline in baselines.items()})
            print(f"Commit the new baselines in {BASELINES}.")
        if verdicts & {Verdict.NOT_RECORDED, Verdict.NOT_JUDGED}:
            print(f"A guard needs {RUNS} runs of the same build. Run the benchmark again.")
        if Verdict.BROKEN in verdicts:
            print(f"To accept a worse figure, delete its entry from {BASELINES} and run the benchmark again.")
        return Verdict.BROKEN in verdicts


def describe(samples: Sequence[float], baseline: Baseline | None, more_is_better: bool) -> str:
    text = f"{len(samples)} of {RUNS} runs: " + ", ".join(f"{sample:.4g}" for sample in samples)
    if baseline is None:
        return text
    bound = "minimum" if more_is_better else "maximum"
    return f"{text}; baseline {baseline.median:.4g}, {bound} {baseline.limit(more_is_better):.4g}"


def build_directory() -> Path:
    return Path(os.environ["QD_BUILD_DIR"])


def samples_file() -> Path:
    return build_directory() / "guard-samples.json"


def build_stamp() -> str:
    """Changes when a program is linked again."""
    return str(max((path.lstat().st_mtime_ns for path in build_directory().glob("bin/*")), default=0))


def finite(value: Any) -> float:
    if not math.isfinite(value):
        raise ValueError(f"{value} is not a finite number")
    return value


def read_baselines() -> dict[str, Baseline]:
    return read_json(BASELINES, lambda entry: Baseline(finite(entry["median"]), finite(entry["spread"])),
                     "Restore it from Git")


def read_samples() -> dict[str, list[float]]:
    """The samples of the current build, by guard."""
    if not samples_file().exists():
        return {}
    builds = read_json(samples_file(), lambda entry: {key: list(map(finite, each)) for key, each in entry.items()},
                       "Delete it")
    return builds.get(build_stamp(), {})


def read_json(path: Path, parse_entry: Callable[[Any], Any], remedy: str) -> dict[str, Any]:
    try:
        return {key: parse_entry(entry) for key, entry in json.loads(path.read_text(encoding="utf-8")).items()}
    except (OSError, ValueError, TypeError, KeyError, AttributeError) as error:
        sys.exit(f"{path} is missing or damaged ({type(error).__name__}: {error}). {remedy}.")


def write_json(path: Path, content: dict[str, Any]) -> None:
    """Replaces the file atomically. Under sudo it keeps its owner, and a new file gets that of its directory."""
    owner = (path if path.exists() else path.parent).stat()
    temporary = path.with_name(f"{path.name}.{os.getpid()}")
    temporary.write_text(json.dumps(content, indent=1, sort_keys=True) + "\n", encoding="utf-8")
    if os.geteuid() == 0:
        os.chown(temporary, owner.st_uid, owner.st_gid)
    temporary.replace(path)
