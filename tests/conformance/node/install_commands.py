# SPDX-License-Identifier: GPL-3.0-or-later
"""Join commands, the checks of `--start`, and `reset`, on a machine without systemd. tests/hosts has the rest."""
import ctypes
import json
import os
import shlex
import socket
import subprocess
from pathlib import Path

from bare_agents import BareAgent, await_votes
from local_cluster import LocalCluster
from qdtest import SOURCE, Case, main, program, proves
from small_disk import own_mounts

CLONE_NEWNET = 0x40000000
OURS = """
ip link add qd0 type bridge
ip link add veth1 master qd0 type veth
ip link add flannel.1 type vxlan id 1 dstport 8472
ip link set flannel.1 alias 'Quarterdeck overlay'
ip address add 10.244.7.0/32 dev lo label lo:flannel
ip route add blackhole 10.244.0.0/16 protocol 113
nft add table ip quarterdeck
nft add table inet quarterdeck-policy
nft add table bridge quarterdeck-policy
iptables -N FLANNEL-FWD
iptables -A FORWARD -m comment --comment 'two words' -j FLANNEL-FWD
iptables -A FORWARD -m comment --comment quarterdeck-policy -j ACCEPT
iptables -t nat -N QD-NATIVE
iptables -t nat -A POSTROUTING -j QD-NATIVE
iptables -t nat -N CNI-DN-1a
iptables -t nat -A CNI-HOSTPORT-DNAT -m comment --comment 'dnat name: "quarterdeck" id: "1"' -j CNI-DN-1a
mkdir -p '/var/lib/quarterdeck/kube/pods/a b' /var/lib/quarterdeck/network /run/quarterdeck/native /run/volume
echo precious >/run/volume/file
mount --bind /run/volume '/var/lib/quarterdeck/kube/pods/a b'
mount -t tmpfs none /run/quarterdeck/native
touch /run/csi.json
install -D /run/csi.json /var/lib/quarterdeck/kube/pods/ours/csi.json
mount --mkdir --bind /run/volume /var/lib/kubelet/pods/ours/mount
mount --mkdir --bind /run/volume /var/lib/kubelet/plugins/kubernetes.io/csi/nas/globalmount
echo '{"removed": false}' >/var/lib/quarterdeck/identity.json
"""
FOREIGN = """
mount --mkdir -t tmpfs none /var/lib/kubelet/pods/foreign/mount
ip link add podman0 type bridge
nft add table inet filter
nft add table inet quarterdeck-admin
iptables -A INPUT -p tcp --dport 2380 -m comment --comment 'quarterdeck ports' -j DROP
iptables -A FORWARD -i podman0 -j ACCEPT
iptables -t nat -N CNI-HOSTPORT-DNAT
iptables -t nat -N CNI-DN-2b
iptables -t nat -A CNI-HOSTPORT-DNAT -m comment --comment 'dnat name: "podman" id: "2"' -j CNI-DN-2b
"""
STATE = ("ip -brief address; ip route; nft list tables; iptables -S; iptables -t nat -S; "
         "cut -d' ' -f5 /proc/self/mountinfo")


def shell(script):
    return subprocess.check_output(["sh", "-ec", script], text=True)


class JoinCommands(Case):
    @proves()
    def test_one_printed_command_adds_several_voters(self):
        first, *others = agents = [BareAgent(f"node-{number}", f"127.0.0.{220 + number}") for number in (1, 2, 3)]
        for agent in agents:
            self.addCleanup(agent.stop)
        first.init().start().await_health()
        *command, token = shlex.split(first.must("token", *first.places(), "--print-join-command"))
        self.assertEqual(command, ["quarterdeckd", "join", "--start"])
        self.assertEqual(token.split("@")[1], f"{first.address},10.100.0.0/16")
        for agent in others:  # the first address refuses the connection
            agent.must("join", token.replace("@", "@127.0.0.229,"), *agent.setup())
            agent.start().await_health()
        await_votes(agents)
        command = first.must("token", *first.places(), "--print-join-command", "--kind", "worker")
        self.assertIn(" --worker ", command)
        self.assertEqual(set(command.split("@")[1].split(",")[:-1]), {agent.address for agent in agents})

    @proves()
    def test_a_voter_token_can_be_piped_and_revoked(self):
        cluster = LocalCluster(1)
        self.addCleanup(cluster.stop)
        cluster.start()
        first, second = (BareAgent(f"extra-{number}", f"127.0.0.{230 + number}") for number in (1, 2))
        self.addCleanup(first.stop)
        self.addCleanup(second.stop)
        token = subprocess.check_output([program("quarterdeckd"), "token", "--print-join-command", "--state",
                                         f"{cluster.dir}/node-1/state"], text=True).split()[-1]
        subprocess.run([program("quarterdeckd"), "join", "-", *first.setup()], input=token + "\r\n", text=True,
                       check=True)
        cluster.ctl("cluster", "token", "--kind", "node")  # a single-use token is not listed
        [listed] = json.loads(cluster.ctl("token", "list", "--json").stdout)["items"]
        self.assertEqual((listed["name"], listed["valid"]), ("(admits voters)", True))
        cluster.ctl("token", "revoke", listed["id"])
        self.assertIn("Unknown token", second.command("join", token, *second.setup()).stderr)


class Machine(Case):
    """The test process gets its own network, /run, /var/lib and /var/log."""

    @classmethod
    def setUpClass(cls):
        own_mounts()
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "Cannot create a network namespace")
        shell("ip link set lo up; for directory in /run /var/lib /var/log; do mount -t tmpfs none $directory; done")

    @proves()
    def test_start_changes_nothing_if_a_check_fails(self):
        agent = BareAgent("node", "127.0.0.1")
        self.addCleanup(agent.stop)
        start = ["init", "--start", "--address", "127.0.0.1"]
        self.assertIn("needs systemd", agent.command(*start).stderr)
        os.makedirs("/run/systemd/system")
        self.addCleanup(os.rmdir, "/run/systemd/system")
        with socket.create_server(("127.0.0.1", 2379)):
            run = agent.command(*start)
        self.assertEqual(run.returncode, 1)
        self.assertIn("error: port 2379/tcp is in use by python", run.stderr)
        shell("ip link add vpn0 up type bridge; ip address add 10.244.3.1/24 dev vpn0")
        self.addCleanup(shell, "ip link delete vpn0")
        run = agent.command("join", "--start", f"qd1.{'a' * 32}.{'0' * 64}@127.0.0.2,10.244.0.0/16,10.100.0.0/16")
        self.assertRegex(run.stderr, "error: the cluster's range 10.244.0.0/16 overlaps .*vpn0")
        self.assertFalse(os.path.exists("/var/lib/quarterdeck"))

    @proves()
    def test_reset_can_keep_the_volumes_of_a_node_that_it_forgets(self):
        # The program finds its script beside it, as in an installation.
        installed, state = "/run/installed/bin/quarterdeckd", Path("/var/lib/quarterdeck")
        shell(f"install -D {SOURCE}/resources/systemd/quarterdeck-reset -t /run/installed/lib/quarterdeck; "
              f"install -D /dev/null {installed}; mount --bind {program('quarterdeckd')} {installed}")
        self.addCleanup(shell, f"umount {installed}; rm -rf /run/installed {state}")

        def agent(*words):
            return subprocess.run([installed, *words], capture_output=True, text=True, check=False)
        init = ("init", "--address", "127.0.0.1", "--machine-id", "1" * 32)
        self.assertEqual(agent(*init).returncode, 0)
        shell(f"mkdir -p {state}/kube/volumes/pvc-1 /run/quarterdeck; echo precious >{state}/kube/volumes/pvc-1/note")
        self.assertIn("reset --keep-volumes", agent(*init).stderr)
        self.assertEqual(agent("reset", "--keep-volumes", "--delete-data").returncode, 2)
        self.assertEqual(agent("reset", "--keep-volumes").returncode, 0)
        self.assertFalse(os.path.exists("/run/quarterdeck"))
        self.assertEqual(len(list(state.glob("former-*/pki/ca.key"))), 1)
        self.assertEqual(agent(*init).returncode, 0)
        self.assertEqual((state / "kube/volumes/pvc-1/note").read_text(), "precious\n")

    @proves()
    def test_reset_removes_only_what_the_node_added(self):
        def reset(*flags):
            return subprocess.run([f"{SOURCE}/resources/systemd/quarterdeck-reset", *flags], check=False).returncode
        shell(FOREIGN)
        before = shell(STATE)
        shell(OURS)
        dirty = shell(STATE)
        self.assertEqual((reset("--delete-data"), shell(STATE)), (1, dirty))
        self.assertEqual((reset(), shell(STATE)), (0, before))
        self.assertTrue(os.path.exists("/var/lib/quarterdeck/identity.json"))
        self.assertEqual(reset("--delete-data", "--force"), 0)
        self.assertEqual(os.listdir("/var/lib"), ["kubelet"])
        self.assertEqual(Path("/run/volume/file").read_text(), "precious\n")


if __name__ == "__main__":
    main()
