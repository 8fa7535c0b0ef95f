# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's units on three nodes whose engine is systemd 252 (systemd_host.py), and what a node's own units tell.
docs/testing.md says how all stories of units and of fleet are played so."""
import os

os.environ["QD_TEST_ENGINE"] = "systemd"  # before the cluster's module looks

import node_units  # noqa: E402
import units  # noqa: E402
from qdtest import main  # noqa: E402

# Not those that are about the cluster alone: who gets a unit, and when.
STORIES = {
    units.Units: ("test_1_", "test_2_", "test_3_", "test_5b_", "test_5c_", "test_6_", "test_7_", "test_8b_", "test_8c_", "test_9_"),
    node_units.NodeUnits: ("test_1_", "test_2_", "test_4_")}


def load_tests(loader, _tests, _pattern):
    """unittest's hook."""
    suite = loader.suiteClass()
    for case, beginnings in STORIES.items():
        suite.addTests(case(name) for name in loader.getTestCaseNames(case) if name.startswith(beginnings))
    return suite


if __name__ == "__main__":
    main()
