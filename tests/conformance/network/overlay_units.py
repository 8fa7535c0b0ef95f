# SPDX-License-Identifier: GPL-3.0-or-later
"""flanneld.service, the modes of --overlay and flannel's options, on one machine with an agent and a unit engine."""
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import control_groups
from bare_agents import BareAgent
from network_namespaces import NewNamespace
from overlay_case import DOCKER_OPTIONS, PREFIX, SUBNET_FILE
from qdtest import Case, main, program, proves, wait_for

RESOURCES = Path(__file__).parents[3] / "resources"
ETCDCTL = "/usr/bin/etcdctl --timeout 30s --total-timeout 60s"
SET_CONFIG = f"""{ETCDCTL} set {PREFIX}/config '{{ "Network": "10.1.0.0/16" }}'"""


class Machine(BareAgent):
    def places(self):
        return ["--state", f"{self.dir}/state", "--run", "/run/quarterdeck", "--log", f"{self.dir}/log"]


class OverlayUnits(Case):
    def setUp(self):
        super().setUp()
        self.node = self.enterContext(NewNamespace())
        self.node.sh("ip link add eth0 up type veth peer name eth1; ip link set eth1 up mtu 9001; "
                     "ip address add 192.168.9.1/24 dev eth0; ip address add 192.168.10.1/24 dev eth1; "
                     "mkdir -p /run/quarterdeck /run/systemd/system /run/flannel")
        self.agent = Machine("solo", "127.0.0.1")
        self.addCleanup(self.agent.stop)
        self.agent.before = self.node.enter
        subprocess.run([*self.node.enter, program("quarterdeckd"), "init", *self.agent.setup()], check=True,
                       capture_output=True)
        groups = control_groups.new()  # as systemd would, for the engine's service
        self.addCleanup(control_groups.remove, groups)
        engine = subprocess.Popen(
            [*self.node.enter, program("quarterdeck-unitd"), "--run", "/run/quarterdeck", "--kernel-log", "",
             "--log", f"{self.agent.dir}/log", "--stamps", f"{self.agent.dir}/stamps",
             "--private-socket", "/run/systemd/private", "--unit-path", "/run/systemd/system"],
            stderr=subprocess.DEVNULL, preexec_fn=lambda: control_groups.enter(groups))
        self.addCleanup(engine.wait)
        self.addCleanup(engine.terminate)
        wait_for(lambda: self.node.attempt("systemctl is-active basic.target").returncode == 0, 30, "the unit engine")

    def start_agent(self, mode):
        self.agent.start("--node-ip", "192.168.9.1", "--overlay", mode)
        wait_for(lambda: self.node.read("/run/quarterdeck/store.ready") is not None, 30, "the store")

    def write(self, path, text):
        inside = Path(f"/proc/{self.node.pid}/root{path}")
        inside.parent.mkdir(exist_ok=True)
        inside.write_text(text)

    def drop_in(self, text):
        self.write("/run/systemd/system/flanneld.service.d/50-network-config.conf", f"[Service]\n{text}\n")
        self.node.sh("systemctl daemon-reload")

    def await_status(self, text):
        wait_for(lambda: text in (self.node.read("/run/quarterdeck/overlay.status") or ""), 20, f"the status {text!r}")

    def assert_untouched(self):
        self.assertNotRegex(self.node.sh("ip link; iptables-save; ls /run/flannel /run/quarterdeck"),
                            "flannel[.0]|FLANNEL|subnet.env|network")
        self.assertFalse(os.path.exists(f"{self.agent.dir}/state/network"))

    @proves("P22", "P23", "P25", "P26", "P27", "P30", "P31", "P13", "P16", "P29")
    def test_auto_waits_for_the_unit(self):
        self.start_agent("auto")
        self.node.sh(f"""ETCDCTL_API=2 {ETCDCTL} set {PREFIX}/config '{{"Network": "10.9.0.0/16"}}'""")
        self.assertIn("Before=early-docker.target", self.node.sh("systemctl cat flanneld"))
        self.await_status("start flanneld.service")
        self.assert_untouched()

        self.write("/run/systemd/system/late.service",
                   "[Unit]\nRequires=early-docker.target\nAfter=early-docker.target\n"
                   f"[Service]\nType=oneshot\nExecStart=/bin/cp {DOCKER_OPTIONS} /run/seen\n")
        self.write("/run/systemd/system/all.target",
                   "[Unit]\nRequires=late.service flanneld.service\nAfter=late.service\n")
        self.drop_in(f"Environment=ETCDCTL_API=2\nExecStartPre={SET_CONFIG}")
        self.node.sh("systemctl start all.target; systemctl is-active flanneld")
        self.assertRegex(self.node.read("/run/seen"), r'^DOCKER_OPT_BIP="--bip=10\.1\.\d+\.1/25"\n')
        subnet = self.node.variables(SUBNET_FILE)["FLANNEL_SUBNET"]

        self.write("/run/flannel/options.env", "\ufeffFLANNELD_IFACE=eth1\r\nFLANNELD_ETCD_PASSWORD=secret\r\n")
        self.write(DOCKER_OPTIONS, "DOCKER_OPTS=--debug\n")
        self.drop_in("Environment=FLANNELD_IP_MASQ=false FLANNELD_PUBLIC_IP=192.168.9.1")
        self.node.sh("systemctl restart flanneld")
        self.assertEqual(self.node.variables(SUBNET_FILE), {"FLANNEL_NETWORK": "10.1.0.0/16", "FLANNEL_SUBNET": subnet,
                                                            "FLANNEL_MTU": "8973", "FLANNEL_IPMASQ": "false"})
        self.assertIn('"--ip-masq=true"\nDOCKER_OPT_MTU="--mtu=8973"\nDOCKER_OPTS=--debug\n',
                      self.node.read(DOCKER_OPTIONS))
        self.assertNotIn("MASQUERADE", self.node.sh("iptables-save"))
        self.assertIn("FLANNELD_ETCD_PASSWORD", self.agent.log())
        self.assertNotIn("secret", self.agent.log())

        self.node.sh("ip link add docker0 type bridge; ip address add 172.17.42.1/16 dev docker0")
        self.await_status("docker0 has the address 172.17.42.1/16, outside this node's subnet")

        self.agent.kill()
        wait_for(lambda: not self.node.ip("link show flannel0"), 10, "the TUN device ends with the agent")
        self.start_agent("auto")
        wait_for(lambda: self.node.ip("link show flannel0"), 20, "the overlay resumes without the unit")

    @proves()
    def test_off_fails_the_unit_with_the_reason(self):
        self.start_agent("off")
        self.assertNotEqual(self.node.attempt("systemctl start flanneld").returncode, 0)
        self.assertEqual(self.node.attempt("systemctl is-active flanneld").stdout, "failed\n")
        journal = f"journalctl --directory {self.agent.dir}/log/journal -u flanneld"
        wait_for(lambda: "--overlay off" in self.node.attempt(journal).stdout, 20, "the reason in the journal")
        self.assert_untouched()

    @proves("P9", "P15")
    def test_on_holds_containers_back_until_it_has_a_subnet(self):
        with tempfile.TemporaryDirectory() as directory:
            stand_in = shutil.copy("/bin/cat", f"{directory}/flanneld")
            with subprocess.Popen([*self.node.enter, stand_in], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  bufsize=0) as flanneld:
                flanneld.stdin.write(b"running\n")
                flanneld.stdout.readline()
                self.start_agent("on")
                self.await_status(f"flanneld (PID {flanneld.pid}) runs on this node")
        self.node.sh("systemctl start --no-block flanneld")
        self.await_status(f"set {PREFIX}/config")
        wait_for(lambda: self.node.attempt("systemctl is-active flanneld").stdout == "activating\n", 20,
                 "the queued start job runs")
        self.assertEqual(self.node.read("/run/quarterdeck/network/pending"), "")
        self.node.sh(f"ETCDCTL_API=2 {SET_CONFIG}; systemctl start flanneld")
        self.assertIsNone(self.node.read("/run/quarterdeck/network/pending"))

        script = RESOURCES / "flannel/mk-docker-opts.sh"
        self.assertEqual(self.node.sh(f"{script} -d /run/options -i; cat /run/options"), self.node.read(DOCKER_OPTIONS))
        self.assertRegex(self.node.sh(f"{script} -d /run/options -c -m -k X; cat /run/options"),
                         r'^X=" --bip=\S+ --mtu=1472"\n$')

        # The unit that the generator writes for systemd follows the same protocol.
        self.node.sh(f"systemctl stop flanneld; rm {SUBNET_FILE}; mkdir /run/generated; "
                     f"{RESOURCES}/systemd/quarterdeck-generator /run/generated; "
                     "cp /run/generated/flanneld.service /run/systemd/system; systemctl daemon-reload")
        self.assertIn("quarterdeck-generator", self.node.sh("systemctl cat flanneld; systemctl start flanneld"))
        self.assertIsNotNone(self.node.read(SUBNET_FILE))


if __name__ == "__main__":
    main()
