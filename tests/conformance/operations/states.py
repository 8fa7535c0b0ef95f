# SPDX-License-Identifier: GPL-3.0-or-later
"""One state in every client, planned work, and restarts of the agent that pods do not notice."""
import json
import os
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sample_images
from alert_receivers import Webhooks
from compose_sides import IDLE, BothSidesCase
from ingress_case import IngressCase
from kube_case import workload
from network_namespaces import node_namespace
from qdtest import main, proves, time_bound, wait_for

HOOK_PORT = 18095
FILES = {"/www/index.html": "up"}
SERVE = "trap exit TERM; echo serving; httpd -f -p 80 -h /www & wait"
ROUTER = "traefik.http.routers.a"


class StatesCase(IngressCase, BothSidesCase):
    FLAGS = ("--host-ports", str(HOOK_PORT))

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.webhooks = cls.enterClassContext(Webhooks(HOOK_PORT))
        cls.import_images(sample_images.image("web:latest", FILES, {"Cmd": ["sh", "-c", SERVE]}))
        cls.cluster.ctl("ingress", "enable")

    def deploy(self, name, web=(), **services):
        """The service "web" has the site NAME.test."""
        labels = {f"{ROUTER}.rule": f"Host(`{name}.test`)", "traefik.http.services.a.loadbalancer.server.port": 80}
        self.project = self.side(name, False)
        self.services = {"web": {"image": "web", "restart": "always", "labels": labels, **dict(web)}, **services}
        self.addCleanup(self.project.run, "down", "-v")
        self.up()
        self.responds(200, f"{name}.test")

    def up(self, *words, check=True):
        self.project.write({"compose.yaml": {"services": self.services, "volumes": {"data": None}}})
        return self.project.run("up", "-d", *words, check=check)

    def state(self, kind, name):
        return next(row for row in self.cluster.items("cluster", "states", "--kind", kind) if row["name"] == name)

    def await_state(self, kind, name, word, seconds=60):
        return self.eventually(lambda: self.state(kind, name), lambda row: row["state"] == word, word, seconds)

    def health(self):
        return json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)

    def script(self, text):
        path = Path(self.cluster.dir, "script.js")
        path.write_text(text)
        return self.cluster.ctl("run", str(path), timeout=400).stdout

    def alerts(self):
        return [alert for post in self.webhooks.posts for alert in post.json()["alerts"]]

    def add_receiver(self):
        self.webhooks.posts.clear()
        self.cluster.ctl("alert", "receiver", "set", "team", "webhook", "--url", self.webhooks.url("/"),
                         "--group-wait", "1s")
        self.addCleanup(self.cluster.ctl, "alert", "receiver", "remove", "team")


class OneServer(StatesCase):
    @proves()
    def test_a_dead_site_has_one_state(self):
        command = ["sh", "-c", f"[ ! -e /data/broken ] || exit 1; {SERVE}"]
        self.deploy("dead", {"volumes": ["data:/data"], "command": command})
        self.await_state("application", "dead", "Running")
        self.assertIn("serving", self.cluster.ctl("logs", "dead").stdout)
        self.add_receiver()
        self.project.run("exec", "-T", "web", "sh", "-c", "touch /data/broken; kill 1", check=False)
        since = self.await_state("application", "dead", "Down", 20)["since"]

        self.assertEqual([row["state"] for row in self.cluster.items("app", "list")], ["Down"])
        self.assertRegex(self.cluster.ctl("app", "show", "dead").stdout, r"State: +Down")
        self.assertEqual(self.script("print(cluster.apps.list().items[0].state)"), "Down\n")
        first = self.health()["incidents"][0]
        self.assertEqual((first["state"], first["sites"]), ("Down", ["dead.test"]))
        with time_bound():
            wait_for(lambda: "State: Down" in str(self.alerts()), 5, "the alert")
        wait_for(lambda: "State: Down" in str(self.alerts()), 60, "the alert")
        self.assertEqual(self.state("application", "dead")["since"], since)

    @proves()
    def test_a_route_is_served_or_refused_before(self):
        self.deploy("first")
        labels = self.services["web"]["labels"]
        labels |= {f"{ROUTER}.middlewares": "gz", "traefik.http.middlewares.gz.compress": "true",
                   "traefik.http.middlewares.www.redirectregex.regex": "^https://www"}
        self.assertIn("does not compress", self.up().stderr)
        labels[f"{ROUTER}.middlewares"] = "www"
        refusal = self.up(check=False)
        self.assertEqual(refusal.returncode, 1)
        self.assertRegex(refusal.stderr, "first.test would no longer be served.*redirectregex")
        self.responds(200, "first.test")

        self.deploy("second", other={"image": "web", "expose": [80]})
        self.refuses("the application first/first has it", "app", "domain", "add", "second", "first.test",
                     "--service", "other:80")
        self.assertIn("Visitors lose first.test, second.test with node-1",
                      self.cluster.ctl("update", "reboot", "node-1", "--dry-run").stderr)
        self.assertEqual(self.cluster.items("cluster", "work"), [])

    @proves()
    def test_a_wrong_port_and_a_killed_child_are_named(self):
        self.deploy("causes", hungry={"image": "web", "mem_limit": "16m"})
        self.project.run("exec", "-T", "hungry", "sh", "-c", "tail /dev/zero", check=False)
        self.services["web"]["labels"]["traefik.http.services.a.loadbalancer.server.port"] = 81
        self.services["web"]["environment"] = {"PORT": "81"}
        self.up("--wait-timeout", "5", check=False)
        for text in ("killed a process of the container hungry", "Nothing accepts connections at port 81"):
            wait_for(lambda: text in self.kubectl("-n", "causes", "get", "events").stdout, 40, text)

    @proves()
    def test_no_query_fails_while_the_agent_restarts(self):
        loop = ("trap exit TERM; until wget -qO- http://web; do sleep 0.1; done; "
                "while :; do wget -qO- http://web >/dev/null && echo ok || echo failed; usleep 10000; "
                "done >/results 2>&1")
        self.deploy("names", client={"image": "web", "command": ["sh", "-c", loop]})

        def results():
            return self.project.run("exec", "-T", "client", "cat", "/results", check=False).stdout.splitlines()
        for _ in range(2):
            count = len(wait_for(results, 30, "the client runs"))
            starts = self.cluster.agent_log(1).count(" running at ")
            os.kill(self.cluster.agent_pid(1), signal.SIGUSR2)
            wait_for(lambda: self.cluster.agent_log(1).count(" running at ") > starts, 30, "the agent runs again")
            wait_for(lambda: len(results()) > count + 50, 60, "the client continues")
        self.assertEqual(set(results()[:-1]), {"ok"})


class ThreeNodes(StatesCase):
    NODES = 3

    def boot_id(self, number):
        return self.cluster.in_node(number, "cat", "/proc/sys/kernel/random/boot_id", check=False).stdout

    def deploy_with_database(self, name):
        """Returns the number of the node that has the only copy of its data."""
        self.space = node_namespace(self.cluster, 1)  # a reboot has replaced it
        self.deploy(name, db={"image": "web", "restart": "always", "volumes": ["data:/data"],
                              "command": ["sh", "-c", IDLE]})
        volume, = (row for row in self.cluster.items("volume", "list") if row["claim"].startswith(f"{name}/"))
        self.cluster.ctl("cluster", "health", "--wait", "120", timeout=150)
        return int(volume["nodeName"][-1])

    @proves()
    def test_1_a_reboot_waits_for_a_backup_and_is_maintenance(self):
        number = self.deploy_with_database("shop")
        node, boot = f"node-{number}", self.boot_id(number)
        password = Path(self.cluster.dir, "password")
        password.write_text("correct horse battery")
        Path(self.cluster.dir, "backups").mkdir()
        self.cluster.ctl("backup", "target", f"{self.cluster.dir}/backups", "--password-file", str(password),
                         timeout=120)
        self.kubectl("-n", "shop", "annotate", "pods", "--all",
                     "quarterdeck/backup-before=touch /data/began; until [ -e /data/go ]; do sleep 1; done")
        self.add_receiver()
        with ThreadPoolExecutor() as pool:
            backup = pool.submit(self.cluster.ctl, "backup", "create", "--json", timeout=300)
            wait_for(lambda: backup.done() or self.project.run("exec", "-T", "db", "ls", "/data").stdout, 20,
                     "the hook")
            self.assertIn(f"Visitors lose shop.test with {node}", self.cluster.ctl("update", "reboot", node).stderr)
            wait_for(lambda: "Waiting for the backup" in self.cluster.ctl("update", "status", node).stdout, 60,
                     "the wait")
            self.assertEqual(self.boot_id(number), boot)
            self.project.run("exec", "-T", "db", "touch", "/data/go")
            self.assertEqual(json.loads(backup.result().stdout)["state"], "complete")

        # The script may be connected to the node that reboots.
        seen = json.loads(self.script("""
            const seen = {states: new Set(), failures: new Set(), problems: 0};
            waitUntil(() => {
                const health = cluster.api.cluster.health();
                seen.problems += health.problems.length;
                health.incidents.filter(each => !each.until && each.severity !== "Unknown")
                    .forEach(each => seen.failures.add(`${each.summary}: ${each.problems}`));
                seen.states.add(cluster.apps.list().items[0].state);
                return cluster.api.cluster.work().items.length === 0 && health.problems.length === 0
                    && seen.states.has("Maintenance");
            }, 300, "the reboot has ended");
            print(JSON.stringify({...seen, states: [...seen.states], failures: [...seen.failures]}));"""))
        self.assertNotEqual(self.boot_id(number), boot)
        self.assertEqual(seen["failures"], [])
        self.assertLessEqual(set(seen["states"]), {"Running", "Maintenance"})
        self.assertGreater(seen["problems"], 0)
        self.assertEqual(self.alerts(), [])

    @proves()
    def test_2_a_script_outlasts_its_node(self):
        boot = self.boot_id(1)
        self.script("""
            const queued = () => cluster.api.rebootlock.queues().items
                .flatMap(q => [...q.holders, ...q.waiting]).length;
            cluster.api.update.reboot({node: "node-1"});
            waitUntil(queued, 60, "it is queued");
            for (const end = Date.now() + 200000; queued() && Date.now() < end;)
                [cluster.nodes(), cluster.apps.list()];""")
        self.assertNotEqual(self.boot_id(1), boot)

    @proves()
    def test_3_health_names_the_budget_that_blocks_a_reboot(self):
        self.api.create(workload("Deployment", "only", pod_spec={"nodeSelector": {"kubernetes.io/hostname": "node-3"}}))
        self.wait_pods("app=only", 1, seconds=90)
        self.api.call("POST", "/apis/policy/v1/namespaces/default/poddisruptionbudgets", {
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "only"},
            "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "only"}}}})
        self.cluster.ctl("update", "reboot", "node-3")
        self.addCleanup(self.cluster.ctl, "update", "cancel", "node-3")

        def blocked():
            return [each for each in self.health()["incidents"] if "budget" in each["cause"] and not each["until"]]
        self.assertIn("only", wait_for(blocked, 180, "the budget is a problem")[0]["cause"])
        self.assertEqual(self.cluster.ctl("cluster", "health", "--strict", check=False).returncode, 1)

    @proves()
    def test_4_a_crash_is_no_maintenance(self):
        number = self.deploy_with_database("ledger")
        self.addCleanup(self.cluster.start_node, number)
        self.cluster.crash(number)
        self.await_state("node", f"node-{number}", "Down")
        first = self.health()["incidents"][0]
        self.assertEqual((first["state"], first["until"]), ("Down", None))


if __name__ == "__main__":
    main()
