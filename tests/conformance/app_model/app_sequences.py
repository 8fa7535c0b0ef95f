# SPDX-License-Identifier: GPL-3.0-or-later
"""Random sequences of commands on several applications at once break none of the six rules in model.py.

    app_sequences.py --seeds 100-129 --steps 20
    app_sequences.py --replay 'up:rename-db remove:volumes+kill undelete:plain' --verbose

Each sequence begins with a deployment of project.py, which is not written as a step. A seed gives the same steps for as
long as the commands have the same outcomes; the printed steps do not depend on that.
"""
import argparse
import collections
import itertools
import sys
import threading
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor

from commands import WEIGHTS
from ingress_case import IngressCase
from project import database_image
from qdtest import SOURCE, main, proves
from sequence import Sequence, Step
from shrink import shrink

sys.path.append(f"{SOURCE}/tests/conformance/console")
from app import SourcesCase  # noqa: E402

MIN_CARRIED_OUT = 0.8
MIN_STEPS_FOR_SHARE = 50


def seeds(text: str) -> range:
    first, _, last = text.partition("-")
    return range(int(first), int(last) + 1) if last else range(1, int(first) + 1)


def steps(text: str) -> list[Step]:
    return [Step.parse(word) for word in text.split()]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=seeds, default="3", metavar="A-B|COUNT")
    parser.add_argument("--steps", type=int, default=20, help="of each sequence, after its opening")
    parser.add_argument("--parallel", type=int, default=3, help="applications at once")
    parser.add_argument("--minutes", type=float, default=float("inf"), help="begin no step after this time")
    parser.add_argument("--replay", type=steps, action="append", metavar="STEPS", help="may be repeated")
    parser.add_argument("--ignore", action="append", default=[], metavar="CHECK",
                        help="continue after a violation of a rule or check, such as 5 or 5.commit; may be repeated")
    parser.add_argument("--without", action="append", default=[], metavar="STEP",
                        help="never choose this kind, KIND:VARIANT or fault; may be repeated")
    parser.add_argument("--no-shrink", action="store_true")
    parser.add_argument("--shrink-minutes", type=float, default=4, help="for all failures together")
    parser.add_argument("--verbose", action="store_true", help="also print the transcripts of sequences that pass")
    return parser.parse_args()


def written(sequence: Iterable[Step]) -> str:
    return f"--replay '{' '.join(map(str, sequence))}'"


class Sequences(SourcesCase, IngressCase):
    NODES = 3
    options: argparse.Namespace

    def setUp(self) -> None:
        super().setUp()
        self.import_images(database_image())
        self.cluster.ctl("ingress", "enable")
        self.cluster.ctl("certificate", "issuer", "cluster")
        self.kubeconfig()  # written once, before the threads need it
        self.numbers = itertools.count(1)
        self.leader_lock = threading.Lock()

    def change_leader(self) -> None:
        with self.leader_lock:
            self.cluster.ctl("raft", "transfer", f"node-{self.cluster.await_leader() % self.NODES + 1}")

    def new_sequence(self) -> Sequence:
        return Sequence(self, f"app{next(self.numbers)}", self.options.ignore)

    def play(self, source: int | list[Step], deadline: float) -> Sequence | None:
        """Runs a seed or given steps, and prints the result."""
        if time.monotonic() > deadline:
            return None
        sequence, is_seed = self.new_sequence(), isinstance(source, int)
        chosen = sequence.random_steps(source, self.options.steps, self.options.without) if is_seed else source
        sequence.run(itertools.takewhile(lambda _: time.monotonic() < deadline, chosen))

        lines = [f"{f'Seed {source}' if is_seed else 'Replay'}: {sequence.violation or 'passed'}",
                 f"  {written(sequence.steps)}"]
        lines += [f"  ignored {check} at step {count}" for check, count in sequence.tolerated.items()]
        if sequence.violation or self.options.verbose:
            lines += [f"    {line}" for line in sequence.transcript]
        print("\n".join(lines), flush=True)
        return sequence

    def shorten(self, failed: Sequence, seconds: float) -> list[Step]:
        def reproduce(candidate: list[Step]) -> list[Step] | None:
            again = self.new_sequence().run(candidate)
            return again.steps if again.violation and again.violation.check == failed.violation.check else None
        return shrink(failed.steps, reproduce, self.options.parallel, seconds)

    def describe_failures(self, played: list[Sequence]) -> list[str]:
        """The shortest sequence for each check that has failed."""
        shortest: dict[str, Sequence] = {}
        for each in sorted(played, key=lambda each: len(each.steps)):
            if each.violation:
                shortest.setdefault(each.violation.check, each)
        seconds = 0 if self.options.no_shrink else 60 * self.options.shrink_minutes
        return [f"{each.violation}\n  {written(self.shorten(each, seconds / len(shortest)))}"
                for each in shortest.values()]

    @proves()
    def test_no_sequence_breaks_a_rule(self) -> None:
        began = time.monotonic()
        deadline = began + 60 * self.options.minutes
        with ThreadPoolExecutor(self.options.parallel) as pool:
            sources = self.options.replay or self.options.seeds
            played = list(filter(None, pool.map(lambda source: self.play(source, deadline), sources)))

        counts = sum((each.counts for each in played), collections.Counter())
        print(f"{'KIND':<14} CARRIED OUT  REFUSED")
        for kind in (*WEIGHTS, "(killed)"):
            print(f"{kind:<14} {counts[kind, 'carried out']:>11} {counts[kind, 'refused']:>8}")
        done, refused = (sum(counts[kind, result] for kind in WEIGHTS) for result in ("carried out", "refused"))
        print(f"{len(played)} sequences in {time.monotonic() - began:.0f} s: {done} carried out, {refused} refused",
              flush=True)

        failures = self.describe_failures(played)
        self.assertEqual(len(failures), 0, "\n" + "\n".join(failures))
        if done + refused >= MIN_STEPS_FOR_SHARE:
            self.assertGreaterEqual(done / (done + refused), MIN_CARRIED_OUT, "too many commands were refused")


if __name__ == "__main__":
    Sequences.options = parse_options()
    del sys.argv[1:]
    main()
