# SPDX-License-Identifier: GPL-3.0-or-later
"""The Operations workspace against a real agent."""
import os

from console import ConsoleCase
from kube_case import KubeCase, manifest, workload
from local_cluster import LocalCluster
from qdtest import main, proves


class Operations(ConsoleCase):
    @proves()
    def test_every_page_loads_and_the_forms_change_the_cluster(self):
        self.cluster = cluster = LocalCluster(1, "127.0.0.71").start()
        self.addCleanup(cluster.stop)
        self.console([
            "await text: live", "key G", "key B", "await No node runs the ingress", "await No routes",
            "key 2", "await No route uses TLS", "await Issuer: None",
            "key 3", "await No pools", "await With a pool",
            "key 4", "await Backup target: None", "click button Set backup target", "await field: Password",
            f"type {cluster.dir}/backups", "key Tab", "type sesame", "key Tab", "type sesame", "key Return",
            "await The backup target is set", "click button Set schedule", "await field: Keep last",
            "picture schedule", "key Return", "await No backups are scheduled", "await Schedule: None",
            "click button Set schedule", "await field: Keep last",
            "type 03:00", "key Return", "await Schedule: 03:00",
            "click button Back up now", "await dialog: Back up now", "key Tab", "key Space",
            "await The backup is complete", "await Last backup:",
            "key 5", "await No volumes", "key 6", "await Encryption: on",
            "key 7", "await Checkpoint", "key 8", "await Metrics port: None", "await Last scrape",
        ], "--config", os.path.join(cluster.dir, "console"), "--profile", "local").finish()
        self.assertEqual([each["state"] for each in cluster.items("backup", "list")], ["complete"])


class Backups(ConsoleCase, KubeCase):
    @proves()
    def test_a_drill_shows_its_result_and_a_backup_is_deleted(self) -> None:
        password = os.path.join(self.cluster.dir, "password")
        with open(password, "w", encoding="ascii") as file:
            file.write("sesame")
        self.cluster.ctl("backup", "target", f"{self.cluster.dir}/backups", "--password-file", password)
        self.cluster.ctl("backup", "create")
        self.api.create(workload("Deployment", "web", replicas=0))
        self.console(["await text: live", "key G", "key B", "await No routes", "key 4", "await No drills",
                      "click button Run drill", "await field: Application", "type default/web", "key Return",
                      "await has no workloads of default/web", "key Escape", "await row: failed",
                      "click row complete", "click button Delete backup", "await This cannot be undone",
                      "click #submitButton", "await The backup is deleted", "await No backups"],
                     "--config", self.config_directory(), "--profile", "local").finish()
        self.assertEqual(self.cluster.items("backup", "list"), [])


class Trash(ConsoleCase, KubeCase):
    def delete_and_open(self, *acts):
        self.kubectl("delete", "namespace", "wiki")
        self.console(["await text: live", "key G", "key B", "await No routes", "key 5", "await No volumes",
                      "click button Trash", "await row: ready", "click row ready", *acts, "await The trash is empty"],
                     "--config", self.config_directory(), "--profile", "local").finish()

    @proves()
    def test_an_entry_is_restored_and_is_erased_only_by_its_name(self):
        self.api.create(manifest("Namespace", "wiki"))
        self.api.create(manifest("ConfigMap", "settings", namespace="wiki", data={"a": "b"}))
        self.delete_and_open("click button Restore", "await dialog: Restore", *["key Tab"] * 3, "key Space",
                             "await Restored from the trash")
        self.assertEqual(self.api.get("ConfigMap", "settings", "wiki")["data"], {"a": "b"})
        self.delete_and_open("click button Delete permanently", "await field: Type its name", "key Return",
                             "await The name does not match", "type wiki", "key Return")
        self.assertEqual(self.cluster.items("trash", "list"), [])


if __name__ == "__main__":
    main()
