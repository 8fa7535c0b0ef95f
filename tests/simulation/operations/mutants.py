#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts defects into the product's sources, and requires a test to notice each one.

    mutants.py [NAME...]                           those of the table below, in qd-simulate-mutants
    mutants.py --file rules.txt [NAME...]          those of a file; rules.txt explains the format
    mutants.py --try FILE OLD NEW [--test COMMAND]...

The last two compile only the edited files, and need the tests' programs in QD_BUILD_DIR (default: build/dev).
With --write, it generates the source of qd-simulate-mutants, in which QD_MUTANT selects one defect.
With --check, it only requires that each mutant of the file still applies to the sources.
"""
import argparse
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from mutant_runner import SOURCE, Edit, Runner, batches, mutate, read_edits

BUILD = Path(os.environ.get("QD_BUILD_DIR", SOURCE / "build/dev"))
PLANNER_TESTS = ("tst_arbiter_rules", "tst_device_rules", "tst_move_rules", "tst_volume_replicas", "tst_volume_moves",
                 "tst_drbd_commands")
SIMULATION = "qd-simulate-operations --sweep --sample 1 --seeds 8"


class Mutant(NamedTuple):
    name: str
    path: str
    original: str  # occurs once; white space may differ
    replacement: str  # MUTANT is true if this one is selected, and ORIGINAL is the original
    arguments: str = ""  # empty for a further edit of the same mutant
    finding: str = ""


MUTANTS = [
    Mutant("action-outlives-its-term", "agent/operations/core/controller.cpp",
           "before >= controller->m_spec.scope", "!MUTANT && ORIGINAL",
           "--seeds 60 --workflows runtime", "outlived its term"),
    Mutant("call-lost-with-its-link", "agent/cluster/control/node_links.cpp",
           "!gone.waiting.isEmpty()", "!MUTANT && ORIGINAL",
           "--seeds 2000 --workflows move", "unfinished"),
    Mutant("interrupted-restore", "agent/operations/volumes/old_copies.cpp",
           "hasStalePods(*volume)", "!MUTANT && ORIGINAL",
           "--sweep --workflows copy-guards", "writes to an outdated copy"),
    Mutant("drain-of-deleted-claim", "agent/kube/nodes/engine/node_plan.cpp",
           "state.find(key); claim && claim->deleting", "ORIGINAL && !MUTANT",
           "--sweep --workflows drain-deleted-claim", "a drain stopped the last user of a deleted claim"),
    Mutant("drain-of-deleted-claim", "agent/kube/nodes/engine/node_plan.cpp",
           "(claim->deleting || kinds::isEphemeralClaim(*claim))", "!MUTANT && ORIGINAL"),
    Mutant("switch-under-a-pod", "agent/operations/volumes/engine/move_plan.cpp",
           "placed.empty() && !needsTransfer(move, group, true)", "MUTANT || (ORIGINAL)",
           "--sweep --workflows move", "violated"),
    Mutant("removal-of-a-mounted-copy", "agent/host/trash/item_files.cpp",
           "isMountedIn(table, path)", "!MUTANT && ORIGINAL",
           "--sweep --workflows copy-guards", "a mounted copy was removed"),
    Mutant("restore-without-namespace", "agent/operations/trash/restore_steps.cpp",
           "!checked.contains(ns.name)", "!MUTANT && ORIGINAL",
           "--sweep --workflows trash-without-namespace", "not found"),
    Mutant("trash-expired-by-a-clock", "agent/host/trash/node_trash.cpp",
           "item.bytes < 0 ? kRetentionSeconds", "!MUTANT && ORIGINAL",
           "--sweep --workflows trash-clock-step", "the last copy"),
    Mutant("unlisted-old-copy", "agent/kube/kubelet/volume_reclaimer.cpp",
           "!place.old.isEmpty()", "(!MUTANT && ORIGINAL)",
           "--seeds 400 --workflows restore-volume,trash", "unfinished"),
    Mutant("unlisted-restored-copy", "agent/operations/trash/restore_steps.cpp",
           "kinds::VolumePlace::of((*live)->json).current.id == item.id", "MUTANT || ORIGINAL",
           "--seeds 400 --workflows restore-volume,trash", "no list has the rows"),
    Mutant("backup-of-a-dying-namespace", "agent/operations/backup/engine/volume_choice.cpp",
           "ns && ns->deleting", "!MUTANT && ORIGINAL",
           "--seeds 400 --workflows backup,restore-namespace", "violated"),
    Mutant("grant-without-outdating", "agent/operations/volumes/engine/device_plan.cpp",
           "m_report.request == m_record.grant && !m_record.isPeerCurrent()",
           "(MUTANT && m_device.isPrimary) || (ORIGINAL)",
           "--seeds 200 --workflows replica-outdated", "lost acknowledged rows"),
    Mutant("failover-to-an-outdated-copy", "agent/operations/volumes/engine/replica_plan.cpp",
           "report.link == ReplicaReport::Link::Mirroring && !m_record.peer.isEmpty()",
           "(MUTANT && m_record.isMounted()) || (ORIGINAL)",
           "--seeds 200 --failures 8 --workflows replica-outdated", "second writer"),
    Mutant("blind-rewrite", "agent/operations/encryption/rewrite.cpp",
           "store::write(*secrets, request)",
           "store::write(*secrets, MUTANT ? store::putRequest(node->key, *plaintext) : request)",
           "--seeds 500 --workflows key-rotation", "a write of a secret was undone"),
    Mutant("unshared-root-key", "agent/operations/encryption/rewrite.cpp",
           "auto record = secrets->nextRecord();",
           'if (MUTANT && recordIndex != 0) { QD_CO_TRY(secrets->useCa("private-----END")); } ORIGINAL',
           "--sweep --workflows key-rotation", "cannot decrypt"),
    Mutant("forgotten-notification", "agent/operations/alerts/dispatcher.cpp",
           "sent && !isResend ? plan.after : known", "!MUTANT && ORIGINAL",
           "--sweep --workflows alerts", "was repeated without a cause"),
    Mutant("unrecorded-alert", "agent/operations/alerts/dispatcher.cpp",
           "!m_channels[name].saveError.isEmpty()", "!MUTANT && ORIGINAL",
           "--sweep --seeds 40 --workflows alerts-full-store", "an alert's resolution"),
    Mutant("event-seen-twice", "agent/operations/automations/engine/lifecycle.cpp",
           "std::ranges::count(record.seenEvents, event.id, &SeenEvent::id) == 0", "(MUTANT || ORIGINAL)",
           "--sweep --workflows automations", "a trigger has queued two runs"),
    Mutant("lease-shorter-than-fence", "agent/operations/automations/catalog.cpp",
           "request.prevValue = request.value;", "ORIGINAL if (MUTANT) { request.ttl = 2; }",
           "--sweep --workflows automations", "execute at once"),
    Mutant("certificate-deleted-first", "agent/operations/ingress/controller.cpp",
           "names.takeLast()", "MUTANT ? names.takeFirst() : ORIGINAL",
           "--sweep --workflows ingress-disable", "a table without its certificates"),
    Mutant("deposed-publisher", "agent/operations/ingress/controller.cpp",
           "return store::ifUnchanged(",
           "if (MUTANT && !value.isEmpty()) { return store::putRequest(key, value); } ORIGINAL",
           "--seeds 100 --workflows ingress-deposed", "a deleted route has come back"),
    Mutant("shared-host", "agent/operations/ingress/engine/plan.cpp",
           "owner.isEmpty() || owner == source.ns,", "MUTANT || ORIGINAL",
           "--sweep --workflows ingress", "a host has one namespace"),
    Mutant("unrecorded-order", "agent/operations/certificates/manager.cpp",
           "noteStart(attempts, issuer, kubernetes.nowMs());", "if (!MUTANT) ORIGINAL",
           "--sweep --workflows certificates", "before the attempt was stored"),
    Mutant("abandoned-order", "agent/operations/certificates/manager.cpp",
           "if (!due.isEmpty() &&",
           "if (MUTANT && m_callbacks.isPublisher()) "
           "step.sustain({}, due.isEmpty() ? m_attempts.sync() : attemptFirst(due)); else ORIGINAL",
           "--seeds 200 --workflows certificates", "an order was abandoned"),
    Mutant("overwritten-secret", "agent/operations/certificates/engine/renewal.cpp",
           "isUsers ||", "(isUsers && !MUTANT) ||",
           "--sweep --workflows certificates", "a user's Secret was overwritten"),
    Mutant("short-vote", "agent/operations/addresses/engine/lease.cpp",
           "nowMs >= vote.castMs + kVoteMs", "ORIGINAL - (MUTANT ? 1'000 : 0)",
           "--sweep --workflows addresses", "is in two kernels"),
    Mutant("address-given-twice", "agent/operations/addresses/engine/allocation.cpp",
           "taken.insert(address);", "if (!MUTANT) ORIGINAL",
           "--sweep --workflows addresses", "has two owners"),
]


def write(output: Path) -> None:
    texts = mutate([Edit(each.name, each.path, each.original, each.replacement) for each in MUTANTS])
    output.write_text("".join(f'#line 1 "{path}"\n{text}' for path, text in texts.items()))
    paths = [str(path).replace(" ", "\\ ") for path in [output, *(SOURCE / each for each in texts)]]
    Path(f"{output}.d").write_text(f"{paths[0]}: {' '.join(paths[1:])}\n")


def is_found(mutant: Mutant) -> bool:
    """Some run fails with the defect, and passes without it."""
    command = [f"{BUILD}/bin/qd-simulate-mutants", *mutant.arguments.split()]
    # A mutant may end at an assertion, and ASan's report of that would fail this test.
    asan = os.environ.get("ASAN_OPTIONS", "") + ":handle_abort=0"
    result = subprocess.run(command, env=os.environ | {"QD_MUTANT": mutant.name, "ASAN_OPTIONS": asan}, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    found = result.returncode == 1 and mutant.finding in result.stdout
    for arguments in re.findall(r"simulate operations (.*) --trace", result.stdout):
        found &= subprocess.run([command[0], *arguments.split()]).returncode == 0
    print(f"{mutant.name}: {'found' if found else 'NOT FOUND'}\n{result.stdout}", flush=True)
    return found


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these mutants")
    parser.add_argument("--write", type=Path, metavar="OUTPUT")
    parser.add_argument("--file", type=Path)
    parser.add_argument("--check", type=Path, metavar="FILE")
    parser.add_argument("--try", dest="edit", nargs=3, metavar=("FILE", "OLD", "NEW"))
    parser.add_argument("--test", action="append", metavar="COMMAND",
                        help="a program with its arguments (default: the planners' tests and a short simulation)")
    parser.add_argument("--caller", default="", metavar="SOURCE",
                        help="if FILE is a header: a source that uses the function (default: the header's own)")
    options = parser.parse_args()
    if options.write:
        write(options.write)
        return True
    if options.check:
        edits = read_edits(options.check)
        for batch in batches(edits):
            mutate(batch)
        return bool(edits)
    if options.edit:
        tests = tuple(options.test or (*PLANNER_TESTS, SIMULATION))
        path, old, new = options.edit
        return Runner(BUILD).run([Edit("edit", path, old, new, tests, options.caller)])
    if options.file:
        edits = read_edits(options.file)
        return Runner(BUILD).run([edit for edit in edits if edit.name in options.names or not options.names])
    chosen = [mutant for mutant in MUTANTS if mutant.name in options.names or not options.names]
    outcomes = [is_found(mutant) for mutant in chosen if mutant.arguments]
    return bool(outcomes) and all(outcomes)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
