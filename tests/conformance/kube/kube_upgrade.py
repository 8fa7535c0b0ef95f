# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade's check, its findings in health, the decisions, and the migration."""
import json
from pathlib import Path

from kube_case import KubeCase, container, manifest, pod, service, workload
from pending_upgrade import RECORD, SWITCHES, UNDECIDED, begin_upgrade, findings, is_migrated
from qdtest import main, proves, wait_for

ROLE = "node-role.kubernetes.io/control-plane"
ADDRESSES = "quarterdeck/published-addresses"
EXPECTED = ["control-plane-label:Pod/default/placed", UNDECIDED, "kubelet-port:Pod/default/port",
            "preemption:Deployment/default/batch", "script-additions:Automation/greet"]


class Upgrade(KubeCase):
    def undecided(self) -> list[str]:
        problems = json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)["problems"]
        return sorted(each["object"] for each in problems if each["rule"] == "upgrade.undecided")

    def annotations(self, kind: str, name: str, namespace: str = "default") -> dict[str, str]:
        return self.api.get(kind, name, namespace)["metadata"].get("annotations", {})

    @proves()
    def test_1_a_new_cluster_has_nothing_to_migrate_and_keeps_its_record(self) -> None:
        self.api.create(pod("limited", container(resources={"limits": {"ephemeral-storage": "1Mi"}})))
        self.assertEqual(self.cluster.ctl("cluster", "upgrade", "check").stdout, "Nothing needs a decision.\n")
        self.api.delete("Pod", "limited", gracePeriodSeconds=0)
        record = self.annotations("Namespace", "kube-system")[RECORD]
        self.kubectl("annotate", "namespace", "kube-system", f"{RECORD}-")
        self.assertEqual(self.annotations("Namespace", "kube-system")[RECORD], record)

    @proves()
    def test_2_the_check_and_health_name_what_would_be_hurt(self) -> None:
        begin_upgrade(self, *SWITCHES)
        self.wait_object("Node", "node-1", lambda node: node["metadata"]["labels"][ROLE])
        self.kubectl("label", "node", "node-1", f"{ROLE}-")
        self.api.create(manifest("PriorityClass", "low", value=-1))
        self.api.create(workload("Deployment", "batch", replicas=2, pod_spec={"priorityClassName": "low"}))
        self.api.create(pod("memory", volumes=[{"name": "a", "emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}}]))
        self.api.create(pod("port", container(ports=[{"containerPort": 80, "hostPort": 10250}])))
        self.api.create(pod("placed", nodeSelector={ROLE: "true"}))
        for name, text in (("greet", "print('Hello %1'.arg('you'))"), ("standard", "print(`Hello ${1}`)")):
            script = Path(self.cluster.dir, f"{name}.js")
            script.write_text(text)
            self.cluster.ctl("automation", "create", name, str(script))
        self.wait_pods("app=batch", 2, bool)

        self.assertEqual(findings(self), EXPECTED)
        check = self.cluster.ctl("cluster", "upgrade", "check", check=False)
        self.assertEqual(check.returncode, 1)
        self.assertIn("Its script will fail where it uses String.prototype.arg", check.stdout)
        wait_for(lambda: self.undecided() == EXPECTED, 30, "the findings in health")

    @proves()
    def test_3_it_migrates_after_the_last_decision(self) -> None:
        self.api.create(manifest("Namespace", "shop"))
        for name, namespace, port in (("web", "default", 8081), ("gone", "shop", 8082)):
            self.api.create(service(name, port, namespace=namespace, type="LoadBalancer"))
        self.api.delete("Namespace", "shop")
        self.wait_gone("Namespace", "shop")

        self.assertIn('Nothing with the ID "banana"',
                      self.cluster.ctl("cluster", "upgrade", "accept", UNDECIDED, "banana", check=False).stderr)
        for words in ([], [UNDECIDED, "--all"]):
            self.assertEqual(self.cluster.ctl("cluster", "upgrade", "accept", *words, check=False).returncode, 2)
        self.assertEqual(findings(self), EXPECTED)

        self.cluster.ctl("automation", "remove", "greet")
        self.api.delete("Pod", "port", gracePeriodSeconds=0)
        self.assertIn("will be evicted", self.cluster.ctl("cluster", "upgrade", "accept", UNDECIDED).stderr)
        wait_for(lambda: self.undecided() == [EXPECTED[0], EXPECTED[3]], 30, "two findings are left")
        self.assertFalse(is_migrated(self))
        self.assertNotIn(ROLE, self.api.get("Node", "node-1")["metadata"]["labels"])

        self.cluster.ctl("cluster", "upgrade", "accept", "--all")
        wait_for(lambda: is_migrated(self) and not self.undecided(), 30, "the migration")
        self.assertEqual(self.api.get("Node", "node-1")["metadata"]["labels"][ROLE], "true")
        self.assertEqual(self.annotations("Service", "web")[ADDRESSES], "node")
        self.assertEqual({f"quarterdeck/{name}" for name in SWITCHES} & {*self.annotations("Namespace", "kube-system")},
                         set())

    @proves()
    def test_4_it_also_migrates_what_the_trash_brings_back_but_nothing_new(self) -> None:
        self.cluster.ctl("trash", "restore", "shop", timeout=120)
        self.assertEqual(self.annotations("Service", "gone", "shop")[ADDRESSES], "node")
        self.kubectl("annotate", "service", "web", f"{ADDRESSES}-")
        self.assertEqual(self.annotations("Service", "web")[ADDRESSES], "node", "only the value all opens it")
        self.api.create(service("new", 8083, type="LoadBalancer"))
        self.assertNotIn(ADDRESSES, self.annotations("Service", "new"))


if __name__ == "__main__":
    main()
