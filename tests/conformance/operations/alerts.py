# SPDX-License-Identifier: GPL-3.0-or-later
"""Alerts of real agents, sent to the test's own HTTP and SMTP servers."""
import email.header
import json
import ssl
import subprocess
from pathlib import Path
from unittest import mock

import local_cluster
from alert_receivers import MailServer, Webhooks
from certificates import Authority
from control_client import ControlClient
from kube_case import KubeCase
from qdtest import main, proves, wait_for

SECRET = 'hunter2 "quoted" \\ end'
ODD = "<!channel> & é\r\nBcc: x@example.org"


class AlertCase(KubeCase):
    def setUp(self) -> None:
        self.hooks = self.enterContext(Webhooks())
        self.addCleanup(self.hooks.released.set)

    def alert(self, *words: str, check: bool = True) -> subprocess.CompletedProcess:
        return self.cluster.ctl("alert", *words, check=check)

    def add_receiver(self, name: str, kind: str, url: str, *options: str, wait: str = "0") -> None:
        self.alert("receiver", "set", name, kind, "--url", url, "--group-wait", wait, *options)

    def file(self, name: str, text: str) -> str:
        path = Path(self.cluster.dir, name)
        path.write_text(text + "\n")
        return str(path)

    def call(self, method: str, request: dict, node: int = 1, role: str = "admin") -> dict:
        with ControlClient(self.cluster.addresses[node - 1], self.credentials(role)[1:]) as client:
            return client.call(method, request)

    def report(self, *keys: str, node: int = 1, ttl: int = 600, **fields: str) -> None:
        alerts = [{"rule": "queue", "key": key, "severity": "error", "summary": key, **fields} for key in keys]
        reply = self.call("alert.report", {"source": "test", "alerts": alerts, "ttlSeconds": ttl}, node)
        self.assertNotIn("error", reply)

    def listed(self, rule: str, node: int = 1) -> list[dict]:
        alerts = self.call("alert.status", {}, node, "viewer")["result"]["alerts"]
        return [alert for alert in alerts if alert["rule"] == rule]

    def wait_changes(self, rule: str, *expected: tuple[str, str], path: str = "/hook") -> None:
        wait_for(lambda: len(self.hooks.changes(path, rule)) >= len(expected), 60, f"{rule} has sent {expected}")
        self.assertEqual(self.hooks.changes(path, rule), list(expected))


class OneNode(AlertCase):
    def tearDown(self) -> None:
        for receiver in self.cluster.items("alert", "receiver", "list"):
            self.alert("receiver", "remove", receiver["name"])
        self.alert("forget", "test")

    def scrape(self) -> str:
        files = Path(self.cluster.dir, "prometheus")
        self.cluster.ctl("monitoring", "metrics", "enable", str(files))
        wait_for(lambda: "serving" in self.cluster.ctl("monitoring", "status").stdout, 20, "metrics are served")
        context = ssl.create_default_context(cafile=files / "quarterdeck-ca.crt")
        context.check_hostname = False
        context.load_cert_chain(files / "quarterdeck.crt", files / "quarterdeck.key")
        return local_cluster.call(f"https://{self.cluster.addresses[0]}:7445", "GET", "/metrics", context=context)[1]

    @proves()
    def test_reports_need_no_receiver_and_go_stale(self) -> None:
        self.report("orders", ttl=2)
        since = wait_for(lambda: self.listed("queue"), 10, "the alert is listed")[0]["since"]
        wait_for(lambda: self.listed("queue")[0]["stale"], 10, "the alert is stale")
        self.assertIn("orders", self.alert("list").stdout)
        self.report("orders")
        self.assertEqual([(each["stale"], each["since"]) for each in self.listed("queue")], [(False, since)])
        self.assertEqual(self.call("alert.report", {"source": "test"}, role="viewer")["error"]["code"], "denied")
        self.alert("forget", "test")
        wait_for(lambda: not self.listed("queue"), 10, "the source is forgotten")

    @proves("OPS14")
    def test_grouping_severity_and_silences(self) -> None:
        self.add_receiver("hook", "webhook", self.hooks.url("/hook"), "--min-severity", "error", wait="5s")
        silence = json.loads(self.alert("silence", "add", "que*", "--key", "c", "--json").stdout)["id"]
        self.report("a")
        self.report("a", "b", "c")
        self.wait_changes("queue", ("a", "firing"), ("b", "firing"))
        self.assertEqual(len(self.hooks.to("/hook")), 1)
        self.assertEqual([each["key"] for each in self.listed("queue") if each["silenced"]], ["c"])
        self.alert("silence", "remove", silence)
        self.report("b", "c")
        self.wait_changes("queue", ("a", "firing"), ("b", "firing"), ("c", "firing"), ("a", "resolved"))

    @proves("OPS14")
    def test_http_formats_beside_a_hanging_receiver(self) -> None:
        token = self.file("token", SECRET)
        self.add_receiver("a-hang", "webhook", self.hooks.url("/hang/hunter2"), "--password-file", token)
        self.add_receiver("slack", "slack", self.hooks.url("/slack"))
        self.add_receiver("ntfy", "ntfy", self.hooks.url("/topic"), "--password-file", token)
        self.add_receiver("prometheus", "alertmanager", self.hooks.url("/am/"))
        self.report("a", summary=ODD)
        wait_for(lambda: self.hooks.to("/hang/hunter2"), 20, "an attempt hangs")
        commands = [Path(f"/proc/{pid}/cmdline").read_bytes() for pid in [self.cluster.pid_of(1, "curl")] if pid]
        self.assertEqual([b"hunter2" in command for command in commands], [False])

        def post(path: str, text: bytes):
            return wait_for(lambda: [each for each in self.hooks.to(path) if text in each.body], 10, path)[0]
        self.assertIn("&lt;!channel&gt; &amp; é", post("/slack", b"channel").json()["text"])
        headers = post("/topic", b"channel").headers
        self.assertEqual((headers["Authorization"], headers["Bcc"]), ("Bearer " + SECRET, None))
        self.assertIn("& é", str(email.header.make_header(email.header.decode_header(headers["Title"]))))

        def sent_to_alertmanager() -> list[dict]:
            return [alert for each in self.hooks.to("/am/api/v2/alerts") for alert in each.json()
                    if alert["labels"]["alertname"] == "queue"]
        firing = wait_for(sent_to_alertmanager, 10, "Alertmanager has the alert")[0]
        self.assertEqual(firing["annotations"]["summary"], ODD)
        self.report()
        wait_for(lambda: sent_to_alertmanager()[-1]["endsAt"] < firing["endsAt"], 10, "its end is moved forward")
        self.assertEqual(sent_to_alertmanager()[-1]["labels"], firing["labels"])

        audit = self.cluster.ctl("audit", "--json").stdout
        self.assertIn("alert.setReceiver", audit)
        self.assertNotIn("alert.report", audit)
        for text in (audit, self.alert("receiver", "list", "--json").stdout, self.cluster.agent_log(1),
                     self.cluster.ctl("events", "--json").stdout):
            self.assertNotIn("hunter2", text)

    @proves()
    def test_a_failed_delivery_is_a_problem_and_is_retried(self) -> None:
        self.hooks.statuses["/flaky"] = 503
        self.add_receiver("flaky", "webhook", self.hooks.url("/flaky"))
        self.add_receiver("hook", "webhook", self.hooks.url("/hook"))
        self.assertIn("status 503", self.alert("receiver", "test", "flaky", check=False).stderr)
        self.report("a")
        self.wait_changes("alert.delivery", ("flaky", "firing"))
        self.assertIn("status 503", self.cluster.ctl("cluster", "health", check=False).stdout)
        self.assertIn("status 503", self.alert("receiver", "list").stdout)
        metrics = self.scrape()
        self.assertIn('quarterdeck_alert_receiver_failing{receiver="flaky"} 1', metrics)
        self.assertEqual(metrics.count("# TYPE quarterdeck_alert_notifications_total counter"), 1)
        del self.hooks.statuses["/flaky"]
        self.wait_changes("queue", ("a", "firing"), path="/flaky")
        self.wait_changes("alert.delivery", ("flaky", "firing"), ("flaky", "resolved"))
        self.assertIn("alert.recovered", self.cluster.ctl("events", "--json").stdout)

    @proves("OPS14")
    def test_mail(self) -> None:
        authority = Authority(self.cluster.dir, "mail")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.issue("mail", "127.0.0.1"))
        ca = ("--ca", authority.certificate)
        login = ("--username", "qd", "--password-file", self.file("password", SECRET))

        def try_out(server: MailServer, *options: str) -> str:
            self.add_receiver("mail", "smtp", server.url, "--from", "qd@example.org", "--to", "a@example.org",
                              "--to", "b@example.org", "--min-severity", "error", *options)
            return self.alert("receiver", "test", "mail", check=False).stderr

        with MailServer() as server:
            self.assertIn("STARTTLS", try_out(server))
            self.assertEqual(try_out(server, "--allow-plaintext"), "")
            self.assertEqual([mail.is_encrypted for mail in server.mails], [False])
        with MailServer(tls, implicit=True, login=("qd", "other")) as server:
            self.assertIn("not trusted", try_out(server, *login))
            self.assertIn("rejected the login", try_out(server, *login, *ca))
            server.login = ("qd", SECRET)
            self.assertEqual(try_out(server, *login, *ca), "")
        with MailServer(tls, login=("qd", SECRET)) as server:
            self.assertEqual(try_out(server, *login, *ca), "")
            self.report("a", summary=ODD, details="one\n.\nQUIT")
            mail = wait_for(lambda: server.mails[1:], 20, "the alert's mail")[0]
        self.assertEqual((mail.is_encrypted, mail.recipients), (True, ["a@example.org", "b@example.org"]))
        self.assertIn("<!channel> & é", mail.message["Subject"])
        self.assertIsNone(mail.message["Bcc"])
        self.assertIn("    .\r\n    QUIT", mail.message.get_content())


class FiveVoters(AlertCase):
    NODES = 5

    @proves()
    def test_leader_kill_then_loss_of_quorum(self) -> None:
        self.credentials("viewer")
        self.add_receiver("hook", "webhook", self.hooks.url("/hook"))
        self.add_receiver("prometheus", "alertmanager", self.hooks.url("/am"))
        leader = self.cluster.await_leader()
        survivor, other, *victims = [node for node in range(1, 6) if node != leader]
        self.report("stays", "ends", node=survivor)
        queue = [("ends", "firing"), ("stays", "firing")]
        self.wait_changes("queue", *queue)
        # A later message proves that the leader has recorded the first.
        self.alert("silence", "add", "node.lost", "--key", f"node-{victims[1]}")
        self.cluster.ctl("node", "cordon", f"node-{survivor}")
        self.wait_changes("node.cordoned", (f"node-{survivor}", "firing"))

        self.cluster.crash(leader)
        self.wait_changes("node.lost", (f"node-{leader}", "firing"))
        self.report("stays", node=other)
        queue.append(("ends", "resolved"))
        self.wait_changes("queue", *queue)
        self.cluster.ctl("node", "cordon", f"node-{other}")
        self.wait_changes("node.cordoned", (f"node-{survivor}", "firing"), (f"node-{other}", "firing"))

        for node in victims:
            self.cluster.crash(node)
        self.wait_changes("cluster.quorum", ("", "firing"))
        kept = wait_for(lambda: [each for each in self.hooks.to("/am/api/v2/alerts") if b"cluster.quorum" in each.body],
                        20, "Alertmanager is informed")
        self.assertIn(b"stays", kept[0].body)
        self.assertTrue(self.listed("queue", survivor)[0]["stale"])
        sender = next(each.json()["sender"] for each in self.hooks.to("/hook") if b"cluster.quorum" in each.body)
        reporter = int(sender.removeprefix("node-"))
        wait_for(lambda: [path for path in Path(self.cluster.dir, sender).rglob("quorum_alert.json")
                          if all(each["notified"] for each in json.loads(path.read_text())["deliveries"])],
                 10, "the reporter has recorded its messages")
        self.cluster.restart_agent(reporter)

        for node in (leader, *victims):
            self.cluster.start_node(node)
        self.wait_changes("cluster.quorum", ("", "firing"), ("", "resolved"))
        wait_for(lambda: (f"node-{leader}", "resolved") in self.hooks.changes("/hook", "node.lost"), 60, "its return")
        self.assertEqual(self.hooks.changes("/hook", "queue"), queue)
        self.assertNotIn((f"node-{survivor}", "resolved"), self.hooks.changes("/hook", "node.cordoned"))
        self.assertNotIn((f"node-{victims[1]}", "firing"), self.hooks.changes("/hook", "node.lost"))


class WithWorker(AlertCase):
    WORKERS = 1

    @proves()
    def test_a_problem_of_a_worker_outlasts_its_loss(self) -> None:
        self.add_receiver("hook", "webhook", self.hooks.url("/hook"))
        self.cluster.ctl("systemd-run", "--node", "node-2", "--unit", "broken", "/bin/false", check=False)
        self.wait_changes("unit.local", ("broken.service", "firing"))
        self.cluster.crash(2)
        self.wait_changes("node.lost", ("node-2", "firing"))
        wait_for(lambda: self.listed("unit.local")[0]["stale"], 30, "the worker's alert is stale")
        self.assertEqual(self.hooks.changes("/hook", "unit.local"), [("broken.service", "firing")])
        self.cluster.start_node(2)
        self.wait_changes("unit.local", ("broken.service", "firing"), ("broken.service", "resolved"))
        self.wait_changes("node.lost", ("node-2", "firing"), ("node-2", "resolved"))


class OnEtcd(AlertCase):
    NODES = 2

    @classmethod
    def setUpClass(cls) -> None:
        cls.enterClassContext(mock.patch.object(local_cluster, "ON_ETCD", True))
        super().setUpClass()

    @proves()
    def test_the_loss_of_etcd_is_reported_once(self) -> None:
        self.add_receiver("hook", "webhook", self.hooks.url("/hook"))
        self.report("a", node=2)
        self.wait_changes("queue", ("a", "firing"))
        self.cluster.etcd.kill()
        self.wait_changes("cluster.quorum", ("", "firing"))
        self.cluster.etcd.start_members()
        self.wait_changes("cluster.quorum", ("", "firing"), ("", "resolved"))
        self.report()
        wait_for(lambda: ("a", "resolved") in self.hooks.changes("/hook", "queue"), 60, "the resolution")


if __name__ == "__main__":
    main()
