# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods after the restore of a backup, and built-in objects after their deletion."""
import os
import subprocess
from unittest import mock

import sample_images
from bare_agents import BareAgent
from kube_case import IMAGE, ApiError, KubeCase, condition, is_ready, pod, workload
from local_cluster import call
from qdtest import Case, main, program, proves, wait_for

HOLD = "/_coreos.com/fleet/held/pods"


class Recovery(KubeCase):
    NETWORK = "own"

    def restore_backup(self):
        state = f"{self.cluster.dir}/node-1/state"
        subprocess.run([program("quarterdeckd"), "backup", "--state", state, "--backup-dir", f"{state}.copy"],
                       check=True, capture_output=True, timeout=60)
        self.cluster.crash(1)
        os.rename(state, f"{state}.lost")
        os.rename(f"{state}.copy", state)
        with mock.patch.dict(os.environ, ETCD_FORCE_NEW_CLUSTER="true"):
            self.cluster.start_node(1)

        def responds():
            try:
                return self.api.list("Namespace")
            except (OSError, ApiError):
                return None
        wait_for(responds, 30, "the API responds")
        self.import_images(sample_images.image(IMAGE))

    def wait_held(self, name):
        wait_for(lambda: any(event["reason"] == "Held" and HOLD in event["message"] for event in self.api.events(name)),
                 30, f"the event Held of {name}")

    @proves()
    def test_built_in_objects_are_recreated(self):
        for kind, name in (("Service", "kubernetes"), ("Namespace", "kube-node-lease")):
            uid = self.api.get(kind, name)["metadata"]["uid"]
            self.api.delete(kind, name)
            self.wait_object(kind, name, lambda each, uid=uid: each["metadata"]["uid"] != uid, "a new object")

    @proves()
    def test_restored_pods_start_only_on_request(self):
        self.api.create(pod("bare"))
        self.api.create(workload("Job", "batch"))
        self.wait_ready("bare")
        first = self.wait_pods("app=batch", 1)[0]["metadata"]["name"]
        self.restore_backup()

        self.api.create(pod("new"))
        self.wait_phase(first, "Failed")
        self.wait_object("Node", "node-1", lambda each: HOLD in condition(each, "Ready")["message"], "the reason")
        self.wait_held("bare")
        self.wait_object("Pod", "bare", lambda each: not is_ready(each), "not ready")
        self.assertEqual({each["metadata"]["name"] for each in self.api.list("Pod")}, {"bare", "new", first})
        self.assertEqual(self.api.get("Pod", "new")["status"].get("conditions", []), [])  # the scheduler is idle

        self.cluster.ctl("store", "rm", HOLD)
        self.wait_ready("bare")
        self.wait_ready("new")
        wait_for(lambda: any(map(is_ready, self.api.list("Pod", labelSelector="app=batch"))), 60, "the Job's next pod")


class WithoutPods(Case):
    @proves()
    def test_a_restore_holds_no_pods(self):
        agent = BareAgent("original", "127.0.0.176")
        self.addCleanup(agent.stop)
        agent.init().start().await_health()
        agent.stop(keep=True)
        state = f"{agent.dir}/state"
        os.rename(state, f"{state}.lost")
        agent.must("backup", "--state", f"{state}.lost", "--backup-dir", state)
        agent.start("--address", agent.address, "--force-new-cluster").await_health()
        wait_for(lambda: not os.path.exists(f"{state}/restored"), 30, "the hold is decided")
        self.assertEqual(call(f"http://{agent.address}:2379", "GET", f"/v2/keys{HOLD}?quorum=true")[0], 404)


if __name__ == "__main__":
    main()
