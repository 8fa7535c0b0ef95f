# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the suites that depend on cgroups on a kernel with only cgroup v2, as on a stock Debian machine."""
import shlex
import unittest

import virtual_machine
from qdtest import BUILD, KERNEL_LACKS, SOURCE, Case, main, proves

# The layout of a login session under systemd: the scope has processes, and only two controllers reach it.
SESSION = """
set -e
mount -t cgroup2 -o nsdelegate,memory_recursiveprot cgroup2 /sys/fs/cgroup
cd /sys/fs/cgroup
for child in user.slice user-0.slice session-1.scope; do
    echo "+memory +pids" >cgroup.subtree_control
    mkdir $child
    cd $child
done
echo $$ >cgroup.procs
failed=0
"""
# Options of isolate.py, the suite and its arguments. With --host-cgroups, the suite starts in the session's scope.
SUITES = (
    (["--host-cgroups"], ["cgroups.py"]),
    (["--host-cgroups"], ["resources.py", "Resources", "Apart"]),
    ([], ["places.py", "-k", "scopes"]),
)


class CgroupV2(Case):
    @unittest.skipUnless(virtual_machine.SUPPORTED, KERNEL_LACKS + "x86-64 programs to run in the guest")
    @proves()
    def test_suites_pass(self):
        environment = [f"QD_BUILD_DIR={BUILD}", f"QD_SOURCE_DIR={SOURCE}", f"PYTHONPATH={SOURCE}/tests/support"]
        lines = [SESSION, shlex.join(["export", *environment]),
                 shlex.join(["cd", f"{SOURCE}/tests/conformance/units"])]
        lines += [shlex.join(["python3", "../../support/isolate.py", *options, "python3", *suite]) + " || failed=1"
                  for options, suite in SUITES]
        self.assertEqual(virtual_machine.run("\n".join([*lines, "exit $failed\n"])), 0)


if __name__ == "__main__":
    main()
