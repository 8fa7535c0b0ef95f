# SPDX-License-Identifier: GPL-3.0-or-later
"""What CoreOS unit files and cloud-configs expect of a node: etcd.service, etcd2.service, fleet.service and a working
etcdctl. Also the agent's log in the node's journal. Each test runs with both unit engines."""
import glob
import socket
from pathlib import Path

from local_cluster import ETCDCTL_TIMEOUTS, LocalCluster, get, put
from qdtest import SOURCE, Case, main, program, proves, wait_for

STOCK_UNITS = ("etcd.service", "etcd2.service", "fleet.service")
NEEDS_STORE = "[Unit]\nRequires=etcd.service\nAfter=etcd.service\n[Service]\nExecStart=/bin/sleep 900\n"
ETCDCTL = f"/usr/bin/etcdctl {ETCDCTL_TIMEOUTS}"
ONESHOT = "[Service]\nType=oneshot\nRemainAfterExit=yes\n"
CLOUD_CONFIG = "#cloud-config\ncoreos:\n  units:\n" + "".join(
    f"    - name: {unit}\n      command: start\n" for unit in STOCK_UNITS)


class AnyEngine:
    """The tests build on each other and run in name order."""

    def node(self, *command, check=True):
        return self.cluster.in_node(1, *command, check=check).stdout.strip()

    def launch(self, name, text):
        path = Path(self.cluster.dir, name)
        path.write_text(text)
        self.cluster.ctl("unit", "submit", str(path))
        self.cluster.ctl("unit", "start", name)
        wait_for(lambda: self.node("systemctl", "is-active", name, check=False) == "active", 20, name)

    @proves()
    def test_1_etcdctl_in_a_unit_reaches_the_nodes_store(self):
        # There is no EnvironmentFile=/etc/environment: a node installed from the packages has nothing in it.
        self.launch("announce.service", ONESHOT + f"ExecStart={ETCDCTL} set /seen/%H yes\n")
        self.assertEqual(get(self.cluster.endpoint(1), "/seen/node-1"), "yes")
        self.launch("elsewhere.service", ONESHOT + "ExecStart=/bin/sh -c '! etcdctl --peers http://127.0.0.1:9 ls'\n")

    @proves()
    def test_2_a_unit_can_require_the_store(self):
        self.launch("needs-store.service", NEEDS_STORE)
        self.assertEqual(self.node("systemctl", "is-active", "etcd", "etcd2").split(), ["active", "active"])

    @proves("A97")
    def test_3_a_cloud_config_can_start_them(self):
        path = Path(self.cluster.dir, "user-data")
        path.write_text(CLOUD_CONFIG)
        output = self.node(program("quarterdeck-cloudinit"), f"--from-file={path}")
        for unit in STOCK_UNITS:
            self.assertIn(f'Result of "start" on "{unit}": done', output)
            self.assertEqual(self.node("systemctl", "is-active", unit), "active")

    @proves()
    def test_4_restarting_and_stopping_them_affects_only_their_dependents(self):
        def dependent():
            return self.node("systemctl", "show", "needs-store", "-P", "InvocationID")
        agent, before = self.cluster.agent_pid(1), dependent()
        self.node("systemctl", "restart", "etcd2", "fleet")
        wait_for(lambda: dependent() not in ("", before), 20, "the dependent unit to restart")
        self.cluster.ctl("unit", "stop", "needs-store.service")
        self.node("systemctl", "stop", "etcd", "fleet")
        wait_for(lambda: "keeps running: it is part of quarterdeckd" in self.node("journalctl", "-t", "echo"), 10,
                 "the explanation in the journal")
        self.assertEqual(self.cluster.agent_pid(1), agent)
        self.assertEqual(get(self.cluster.endpoint(1), "/seen/node-1"), "yes")


class Systemd(AnyEngine, Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, "127.0.0.63")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start("--host", f"{SOURCE}/tests/support/systemd_host.py")
        # The node boots on an overlay of this machine's root, where Debian's etcd-server is installed.
        cls.cluster.in_node(1, "sh", "-ec", 'test "$(findmnt -no FSTYPE -T /usr/lib/systemd/system)" = overlay; '
                            'test "$(findmnt -no FSTYPE -T /etc/init.d)" = overlay; '
                            'test "$(hostname)" = node-1; '
                            'rm -f /usr/lib/systemd/system/etcd.service /etc/init.d/etcd; '
                            "systemctl daemon-reload")

    @proves()
    def test_5_only_the_clusters_units_get_etcdctls_environment(self):
        self.assertNotIn("ETCDCTL", self.node("systemctl", "show-environment"))
        self.launch("v3.service", ONESHOT + "Environment=ETCDCTL_API=3\nExecStart=/usr/bin/test ${ETCDCTL_API} = 3\n")
        self.assertIn("v3.service.d", self.node("ls", "/run/systemd/system"))
        self.cluster.ctl("fleet", "destroy", "v3.service")
        wait_for(lambda: "v3.service" not in self.node("ls", "/run/systemd/system"), 20, "the drop-in to be removed")


class BundledEngine(AnyEngine, Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, "127.0.0.62")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()

    def agent_log(self, *options):
        return self.cluster.ctl("journal", "-u", "quarterdeckd", *options, check=False).stdout

    @proves()
    def test_5_the_agents_log_is_in_the_journal(self):
        first_message = self.cluster.agent_log(1).splitlines()[0].split(None, 2)[2]
        wait_for(lambda: first_message in self.agent_log(), 10, "the message from before the unit engine was up")
        self.node("sh", "-c", "journalctl --sync; kill -KILL $(pgrep -P 1 -x quarterdeck-uni)")
        wait_for(lambda: self.agent_log().count("connected to the unit engine") >= 2, 20, "a message after the restart")
        with socket.create_connection((self.cluster.base, 7443), timeout=10) as control:
            control.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")
            wait_for(lambda: "the peer does not use TLS" in self.agent_log("-p", "warning"), 10, "a warning")
        self.assertNotIn("connected to the unit engine", self.agent_log("-p", "warning"))

    @proves()
    def test_6_rotation_does_not_use_journalds_socket(self):
        def files():
            return glob.glob(f"{self.cluster.dir}/node-1/log/journal/*/*.journal")
        wait_for(lambda: self.node("systemctl", "is-system-running", check=False) == "running", 20, "the unit engine")
        self.node("rm", "/run/systemd/journal/io.systemd.journal")
        before = files()
        self.cluster.ctl("journal", "--rotate")
        self.assertGreater(len(files()), len(before))

    @proves()
    def test_7_a_unit_that_starts_at_boot_waits_for_the_store(self):
        Path(self.cluster.dir, "node-1/etc/systemd/system/early.service").write_text(
            f"[Unit]\nRequires=etcd2.service\nAfter=etcd2.service\n{ONESHOT}ExecStart={ETCDCTL} set /early yes\n"
            "[Install]\nWantedBy=multi-user.target\n")
        self.node("systemctl", "enable", "early")
        self.cluster.crash(1)
        self.cluster.start_node(1)
        self.assertEqual(wait_for(lambda: get(self.cluster.endpoint(1), "/early"), 20, "the unit's key"), "yes")

    @proves()
    def test_8_the_store_unit_waits_for_etcdctls_environment(self):
        # As at a boot where the store is up before the agent has reached the unit engine.
        engine_socket, endpoint = "/run/quarterdeck/unitd.sock", self.cluster.endpoint(1)
        self.node("systemctl", "stop", "early", "etcd2")
        self.node("systemctl", "unset-environment", "ETCDCTL_API", "ETCDCTL_PEERS")
        self.node("mv", engine_socket, engine_socket + ".hidden")
        self.cluster.restart_agent(1)
        wait_for(lambda: put(endpoint, "/early", "no"), 20, "the store")
        self.node("systemctl", "start", "--no-block", "early")
        self.assertNotIn("store.ready", self.node("ls", "/run/quarterdeck"))
        self.node("mv", engine_socket + ".hidden", engine_socket)
        wait_for(lambda: get(endpoint, "/early") == "yes", 20, "the unit's key")


if __name__ == "__main__":
    main()
