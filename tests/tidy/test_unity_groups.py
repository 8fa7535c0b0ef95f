# SPDX-License-Identifier: GPL-3.0-or-later
"""Which sources may share a unity batch."""
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "cmake"))
import unity_groups  # noqa: E402

DECLARES = "namespace {\nint parse(int);\n} // namespace\n"
CALLS = "int value = parse(1);\n"


def source(namespace, body):
    return f"// A comment.\nnamespace {namespace} {{\n{body}}} // namespace {namespace}\n"


def batches(*texts, size=16):
    return unity_groups.assign_batches(list(map(unity_groups.parse, texts)), size)


class Batches(unittest.TestCase):
    def test_a_local_name_is_kept_from_those_that_would_see_it(self):
        local = source("qd::kube", DECLARES)
        for other in (local, source("qd::kube", CALLS), source("qd::kube::dns", CALLS), f"\n{DECLARES}",
                      source("qd::ingress", f"using namespace kube;\n{CALLS}"),
                      source("qd::ingress", "") + source("qd::kube", CALLS)):
            with self.subTest(other):
                self.assertEqual(batches(local, other), [0, 1])
                self.assertEqual(batches(other, local), [0, 1])

    def test_unrelated_namespaces_may_repeat_a_name(self):
        self.assertEqual(batches(*(source(f"qd::{name}", DECLARES) for name in ("kube", "kubeclient", "dns"))), [0] * 3)

    def test_a_full_batch_takes_no_more(self):
        self.assertEqual(batches(*[source("qd", CALLS)] * 5, size=2), [0, 0, 1, 1, 2])


if __name__ == "__main__":
    unittest.main()
