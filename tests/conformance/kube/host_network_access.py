# SPDX-License-Identifier: GPL-3.0-or-later
"""A container on the node's network is not the node's root."""
import base64
import json
import re
import subprocess

from kube_case import IDLE, KubeCase, container, manifest, pod
from local_cluster import call
from qdtest import main, proves, wait_for

SECRET = "/v2/keys/registry/secrets/default/password"
V3_PUT = json.dumps({"key": base64.b64encode(b"/registry/x").decode()})
# Each request with the status that root gets. In a local node, a relay serves 127.0.0.1.
REQUESTS = (("127.0.0.31 2379", f"GET {SECRET}", "", 200),
            ("127.0.0.1 4001", f"GET {SECRET}", "", 200),
            ("127.0.0.31 2379", "PUT /v2/keys/coreos.com/updateengine/x", "value=1", 200),
            ("127.0.0.31 2379", "POST /v3/kv/put", V3_PUT, 200),
            ("127.0.0.31 49153", "DELETE /fleet/v1/units/absent.service", "", 404))
# Prints the status of each. The client's input stays open until the response has arrived.
SCRIPT = "; ".join(
    rf"""{{ printf '{line} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}'; sleep 1; }} | """
    f"busybox nc {address} | head -n1 | cut -d' ' -f2" for address, line, body, _ in REQUESTS)
GRANTED = [str(status) for *_, status in REQUESTS]
DENIED = ["403"] * len(REQUESTS)


class HostNetwork(KubeCase):
    NETWORK = "own"

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.api.create(manifest("Secret", "password", stringData={"password": "hunter2"}))
        cls.cluster.ctl("store", "set", "/coreos.com/updateengine/x", "0")
        cls.api.create(pod("guest", container(script=f"{SCRIPT}; echo end; {IDLE}"), hostNetwork=True))

    def setUp(self) -> None:
        self.wait_ready("guest")

    def in_unit(self, name: str, *options: str, prelude: str = ":") -> list[str]:
        script = f"{self.cluster.dir}/requests.sh"
        with open(script, "w", encoding="ascii") as file:
            file.write(f"{prelude} && {{ {SCRIPT}; }} >/run/part; mv /run/part /run/{name}")
        self.cluster.in_node(1, "systemd-run", "--unit", name, *options, "sh", script)
        return wait_for(lambda: self.cluster.in_node(1, "cat", f"/run/{name}", check=False).stdout.split(), 30, name)

    @proves()
    def test_a_pod_is_refused(self) -> None:
        wait_for(lambda: "end" in self.api.logs("guest"), 30, "the requests")
        self.assertEqual(self.api.logs("guest").split(), [*DENIED, "end"])

    @proves()
    def test_a_command_in_it_is_refused_but_for_ordinary_keys(self) -> None:
        self.assertEqual(self.kubectl("exec", "guest", "--", "sh", "-c", SCRIPT).stdout.split(), DENIED)
        self.cluster.ctl("store", "set", "/greeting", "hello")
        listing = self.kubectl("exec", "guest", "--", "wget", "-qO-", "http://127.0.0.1:2379/v2/keys?recursive=true")
        self.assertIn("hello", listing.stdout)
        self.assertNotIn("/registry", listing.stdout)

    @proves()
    def test_a_port_forward_to_it_is_refused(self) -> None:
        forward = self.enterContext(subprocess.Popen(self.kubectl_command("port-forward", "guest", ":2379"),
                                                     stdout=subprocess.PIPE, text=True))
        self.addCleanup(forward.kill)
        assert forward.stdout
        port = re.findall(r":(\d+) ->", forward.stdout.readline())[0]
        status, body = call(f"http://127.0.0.1:{port}", "GET", SECRET)
        self.assertEqual(status, 403)
        self.assertIn("a container on the node's network", str(body))

    @proves()
    def test_root_and_units_keep_their_rights(self) -> None:
        self.assertEqual(call(self.cluster.endpoint(1), "GET", SECRET)[0], 200)
        self.assertEqual(self.cluster.in_node(1, "sh", "-c", SCRIPT).stdout.split(), GRANTED)
        self.assertEqual(self.in_unit("container-backup"), GRANTED)

    @proves()
    def test_a_cgroup_like_dockers_is_refused_outside_the_trusted_slice(self) -> None:
        self.assertEqual(self.in_unit("docker-" + "a" * 64), DENIED)
        self.assertEqual(self.in_unit("docker-" + "b" * 64, "--slice", "trusted.slice"), GRANTED)

    @proves()
    def test_a_container_cannot_make_its_own_trusted_slice(self) -> None:
        move = ("cd /sys/fs/cgroup; test ! -d unified || cd unified; "
                "group=.$(sed -n s/^0:://p /proc/self/cgroup)/trusted.slice/x; "
                "mkdir -p $group && echo $$ >$group/cgroup.procs")
        self.assertEqual(self.in_unit("docker-" + "c" * 64, "--property", "Delegate=yes", prelude=move), DENIED)

    @proves()
    def test_without_cgroup_v2_the_holder_of_the_socket_decides(self) -> None:
        if self.cluster.in_node(1, "test", "-d", "/sys/fs/cgroup/unified", check=False).returncode != 0:
            self.skipTest("needs a hybrid hierarchy")
        self.cluster.in_node(1, "mount", "-t", "tmpfs", "none", "/sys/fs/cgroup/unified")
        self.addCleanup(self.cluster.in_node, 1, "umount", "/sys/fs/cgroup/unified")
        self.assertEqual(self.kubectl("exec", "guest", "--", "sh", "-c", SCRIPT).stdout.split(), DENIED)
        # The node cannot see the relay's process, so that request is refused.
        self.assertEqual(self.cluster.in_node(1, "sh", "-c", SCRIPT).stdout.split(), ["200", "403", *GRANTED[2:]])


if __name__ == "__main__":
    main()
