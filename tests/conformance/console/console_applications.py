# SPDX-License-Identifier: GPL-3.0-or-later
"""The Applications workspace, on the demo's data and against a real agent."""
import json
import os
import pathlib
import ssl
from unittest import mock

from console import ConsoleCase
from ingress_case import IngressCase
from kube_case import HTTPD, IMAGE, container, manifest, service, workload
from local_cluster import LocalCluster
from qdtest import main, proves, wait_for
from real_kubernetes import tool

OPEN = ["await text: live", "key G", "key Y", "await Filter applications"]
PLAN = ["click button Show plan", "await Review the plan"]
DONE = ["await All steps are complete", "picture done", "click button Close"]
APPLY = ["click button Apply", *DONE]
REMOVE = ["click button Remove…", "await Review the plan"]
ROLL_BACK = ["click button Revisions…", "await Revision 2", "picture revisions", "click button Roll back",
             "await Review the plan", "click button Apply"]


def fill(**fields: object) -> list[str]:
    return [act for name, text in fields.items() for act in (f"click #deploy.{name}", "key Ctrl+A", f"type {text}")]


def deploy(source: str, **fields: object) -> list[str]:
    return ["key N", f"click button {source}", *fill(**fields)]


def select(name: str) -> list[str]:
    return [f"await , {name},", "key /", f"type name={name}", "key Return", "key Home", f"await Details of {name}"]


class ApplicationsCase(ConsoleCase):
    def drive(self, acts: list[str], *options: str) -> None:
        console = self.console([*OPEN, *acts], *options)
        console.finish()
        self.assertNotIn("qrc:", console.said())


class Demo(ApplicationsCase):
    @proves()
    def test_health_causes_revisions_and_links(self) -> None:
        self.drive([
            "await Down, billing", "await shop/billing is unhealthy", "picture list",
            "key Down", "key End", "await https://shop.example.org", "key Home",
            *deploy("Form", name="x", image="y", ports="http"), "click button Show plan",
            'await Invalid port "http"', "key Escape", *select("api"), "key End", "picture details",
            "click button Revisions…", "await Revision 1: shop/api:3.1", "await added:", "click button Roll back",
            "await Cannot roll back api", "click button Service/api, 80/TCP", "await Service in namespace shop",
        ], "--demo", "--profile", "harbour")

    @proves()
    def test_the_form_checks_a_domains_options(self) -> None:
        self.drive([
            *deploy("Form", name="x", image="y", ports="80", domain="x.test"), "click #deploy.options.add", "key Down",
            "key Tab", "type office", "picture options", "click button Show plan", 'await Invalid allow-list "office"',
        ], "--demo", "--profile", "harbour")

    @proves()
    def test_buttons_act_on_the_selected_row(self) -> None:
        self.drive([
            "await Down, billing", "key Down", "key Down", "key Space", "key Down", "picture cursor",
            "click button Remove…", "await Remove shop/api", "key Escape", "gone Remove shop/api",
            "key /", "key Return", "key Down", "key Space", "await 2 selected", "await Remove… [disabled]",
        ], "--demo", "--profile", "harbour")

    @proves()
    def test_kubernetes_names_are_folded_away(self) -> None:
        self.drive([
            *deploy("Catalogue"), "await WordPress", "gone Untested", "key Escape",
            "await billing", "key /", "type name=web shop", "key Return", "key Home", "key Return",
            "await web, Running · node-1", "gone 6d4cf56db6", "gone Deployment/web",
            "click #applications.remove", "await This stops shop/web", "await Volume uploads, Keep",
            "gone Deployment/web, Delete", "click #deploy.objects", "await Deployment/web, Delete",
        ], "--demo", "--profile", "harbour")

    @proves()
    def test_the_page_of_a_unit_leads_to_its_logs_and_actions(self) -> None:
        self.drive([
            *select("backup"), "key Return", "await #application.unitLogs", "picture unit", "click #application.unit",
            "await Details of backup.", "await #unitEdit", "go applications", "click #application.unitLogs",
            "await pane: Journal",
        ], "--demo", "--profile", "harbour")


class Unused(ApplicationsCase):
    @proves()
    def test_opening_the_workspace_does_not_activate_pods(self) -> None:
        self.cluster = cluster = LocalCluster(1, "127.0.0.71").start()
        self.addCleanup(cluster.stop)
        options = ["--config", os.path.join(cluster.dir, "console"), "--profile", "local"]
        self.drive(["await No applications"], *options)
        self.assertNotIn("registry", cluster.ctl("store", "ls", "/").stdout)
        self.drive([*deploy("Form", name="idle", image=IMAGE, replicas=0), *PLAN, *APPLY], *options)
        self.assertIn("registry", cluster.ctl("store", "ls", "/").stdout)
        self.drive(["await Stopped, idle"], *options)


class Live(IngressCase, ApplicationsCase):
    NETWORK = "own"

    def play(self, *acts: str, role: str = "admin") -> None:
        self.drive(list(acts), "--config", self.config_directory(role), "--profile", "local")

    def file(self, name: str, *documents: dict) -> pathlib.Path:
        path = pathlib.Path(self.cluster.dir, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("\n---\n".join(map(json.dumps, documents)))
        return path

    def serves(self, host: str, text: str) -> None:
        tls = ssl.create_default_context(cadata=self.cluster.ctl("certificate", "ca").stdout)
        self.eventually(lambda: self.fetch(host, tls=tls), lambda reply: reply and text in reply.text, text)

    @proves("APP13")
    def test_a_form_is_served_over_https_edited_rolled_back_and_removed(self) -> None:
        script = "echo $WORD $KEY >/tmp/index.html; trap exit TERM; httpd -f -p 8080 -h /tmp & wait"
        self.play(*deploy("Form", name="site", image=IMAGE, ports=8080, domain="site.test", secrets="KEY=sesame",
                          variables="WORD=one", command=f'sh -c "{script}"'), "picture form",
                  *PLAN, "await Enable on all voters", "gone sesame", "picture plan", "click button Apply",
                  "await site is live", "await text: https://site.test", "picture live",
                  "await only inside the local cluster", "gone 192.168.231", *DONE,
                  "await Running, site", "await https://site.test", "picture site")
        self.serves("site.test", "one sesame")
        self.play(*select("site"), "click button Edit…", "await cannot point to a local cluster", "gone 192.168.231",
                  *fill(variables="WORD=two", volume="/data"), *PLAN, *APPLY)
        self.serves("site.test", "two sesame")
        self.play(*select("site"), *ROLL_BACK, *DONE)
        self.serves("site.test", "one sesame")
        self.play(*select("site"), "await Running, site", "await Remove… [disabled]", role="viewer")
        self.play(*select("site"), *REMOVE, "picture remove", "click button Remove", *DONE)
        self.assertIsNone(self.api.get("Deployment", "site"))
        self.assertIsNotNone(self.api.get("PersistentVolumeClaim", "site"))
        self.play(*deploy("Form", name="site", image=IMAGE, ports=8080, domain="site.test", volume="/data",
                          variables="WORD=three", command=f'sh -c "{script}"'),
                  *PLAN, "await kept with the volume: KEY", *APPLY)
        self.serves("site.test", "three sesame")
        self.play(*select("site"), *REMOVE, "click button Delete volumes and their data",
                  "await Volume site, Delete", "click button Remove", "await in the trash for 7 days",
                  "await Delete [disabled]", "picture confirm", "type site", "key Return", *DONE)
        self.assertIsNone(self.api.get("PersistentVolumeClaim", "site"))
        self.assertIsNone(self.api.get("Secret", "site"))

    @proves()
    def test_a_recorded_deployment_runs_as_a_script(self) -> None:
        project = {"services": {"web": {"image": IMAGE, "command": ["sh", "-c", HTTPD], "restart": "always"}}}
        self.play("key Ctrl+5", "click #recordScript", "go applications", "await Filter applications",
                  *deploy("Compose", file=self.file("again/compose.yaml", project)), *PLAN, *APPLY,
                  "key Ctrl+5", "await Stop recording (1)", "click #recordScript", "await cluster.compose.up",
                  "click #runScript", "click #askButton", "await text: Done", "picture recorded")

    @proves()
    def test_the_first_domain_replaces_a_published_port_80(self) -> None:
        self.cluster.ctl("ingress", "disable", "--yes")
        wait_for(lambda: not self.space.sh("ss -Hltn sport 80"), 30, "the ingress has stopped")
        path = self.file("plain/compose.yaml", {"services": {
            "web": {"image": IMAGE, "command": ["sh", "-c", HTTPD], "ports": ["80:8080"]}}})
        self.assertIn("takes port 80", self.cluster.ctl("compose", "-f", str(path), "up").stderr)
        self.play(*deploy("Compose", file=path, domain="plain.test"), *PLAN, *APPLY)
        self.serves("plain.test", "web-")

    @proves()
    def test_the_form_forgets_a_cancelled_edit(self) -> None:
        self.play(*deploy("Form", name="first", image=IMAGE, replicas=0, secrets="KEY=sesame"), *PLAN, *APPLY,
                  "await Details of first", "click button Edit…", "await Reveal", "gone sesame", "picture hidden",
                  "click button Cancel", *deploy("Form", name="second", image=IMAGE, replicas=0), *PLAN, *APPLY)
        self.assertIsNotNone(self.api.get("Deployment", "second"))
        self.assertIsNone(self.api.get("Secret", "second"))

    @proves("APP13")
    def test_compose_with_a_domain(self) -> None:
        server = {"image": IMAGE, "command": ["sh", "-c", HTTPD]}
        path = self.file("blog/compose.yaml", {"services": {
            "db": {**server, "ports": ["9000:8080"], "healthcheck": {"test": ["CMD", "true"], "interval": "1s"}},
            "my_web": {**server, "depends_on": {"db": {"condition": "service_healthy"}}}}})
        self.file("blog/compose.override.yaml", {"services": {"my_web": {"ports": ["9001:22", "80:8080"]}}})
        self.cluster.ctl("ingress", "enable")
        self.play(*deploy("Compose", file=path), "click button Show plan", "await 80/TCP is already in use",
                  *fill(domain="blog.test", service="my_web"), "click button Show plan",
                  "await for the domain: my-web:22, my-web:8080", *fill(service="my_web:8080"),
                  *PLAN, "click button Apply", "await only inside the local cluster", *DONE, "await Running, blog",
                  *deploy("Form", name="late", image=IMAGE, ports=80, replicas=0, domain="blog.test"), *PLAN,
                  "click button Apply", "await namespace blog", "gone All steps are complete", "click button Close")
        self.serves("blog.test", "web-")
        files = ("-f", str(path), "-f", str(path.with_name("compose.override.yaml")))
        self.assertIn("Ingress/blog-https: unchanged", self.cluster.ctl("compose", *files, "up").stdout)

    @proves("APP13")
    def test_manifests_are_pruned_and_cannot_take_the_objects_of_another_application(self) -> None:
        first = self.file("first.yaml", manifest("ConfigMap", "old"), workload("Job", "once", container(script="true")))
        second = self.file("second.yaml", workload("Job", "once", container(script="exit 7"), backoffLimit=0))
        self.play(*deploy("Manifests", name="batch", file=first), *PLAN, *APPLY,
                  *deploy("Manifests", name="other", file=first), "click button Show plan", "await It belongs to",
                  *fill(name="batch", file=second), *PLAN, "await Job/once, Replace", "await ConfigMap/old, Delete",
                  "click #deploy.rollsBack", "click button Apply", "await once: main exited with code 7",
                  "await #deploy.back", "click button Roll back now", "await Select a revision", "click #submitButton",
                  "await ConfigMap/old, Create", "click button Cancel", "await Down, batch")
        self.assertIsNone(self.api.get("ConfigMap", "old"))

    @proves()
    def test_an_interrupted_update_is_not_shown_as_current(self) -> None:
        def up(status: int, **services: dict) -> None:
            path = self.file("halted/compose.yaml", {"services": services})
            run = self.cluster.ctl("compose", "-f", str(path), "up", "--wait-timeout", "1" if status else "50",
                                   check=False)
            self.assertEqual(run.returncode, status, run.stderr)
        web = {"image": IMAGE, "restart": "always", "command": ["sh", "-c", HTTPD]}
        up(0, web=web)
        self.play(*select("halted"), "click button Revisions…", "await (current)")
        up(1, db={**web, "healthcheck": {"test": "false"}},
           web={**web, "environment": ["A=b"], "depends_on": {"db": {"condition": "service_healthy"}}})
        self.play(*select("halted"), "click button Revisions…", "await (not fully applied", "gone (current)")

    def chart(self) -> pathlib.Path:
        self.enterContext(mock.patch.dict(os.environ, PATH=os.path.dirname(tool("helm")) + ":" + os.environ["PATH"]))
        chart = self.file("chart/Chart.yaml", {"apiVersion": "v2", "name": "greeter", "version": "1.2.3"}).parent
        self.file("chart/templates/all.yaml", workload("Deployment", "greeter"),
                  manifest("ConfigMap", "word", data={"word": "{{ .Values.word }}"}))
        return chart

    @proves("APP13")
    def test_helm_installs_upgrades_rolls_back_and_uninstalls(self) -> None:
        chart = self.chart()
        hook = manifest("ClusterRole", "greeter")
        hook["metadata"]["annotations"] = {"helm.sh/hook": "pre-rollback"}
        self.file("chart/templates/hook.yaml", hook)
        consent = ["await Helm hook", "await It affects: ClusterRole/greeter", "type charts/hello", "key Return", *DONE]
        self.play(*deploy("Helm", name="hello", namespace="charts", chart=chart, values="word: one"), *PLAN, *APPLY,
                  "await Running, hello", "await greeter 1.2.3", "click button Edit…",
                  *fill(values="word: two"), *PLAN, "await added: word: two", *APPLY)
        self.assertEqual(self.api.get("ConfigMap", "word", "charts")["data"], {"word": "two"})
        self.play(*select("hello"), *ROLL_BACK, *consent)
        self.assertEqual(self.api.get("ConfigMap", "word", "charts")["data"], {"word": "one"})
        self.play(*select("hello"), *REMOVE, "click button Remove", *consent, "gone , hello,")
        self.assertIsNone(self.api.get("Deployment", "greeter", "charts"))

    @proves()
    def test_a_helm_update_finishes_with_the_window_closed(self) -> None:
        self.play(*deploy("Helm", name="late", namespace="closed", chart=self.chart(), values="word: one"), *PLAN,
                  *APPLY, "await Running, late", "click button Edit…", *fill(values="word: two"), *PLAN,
                  "click button Apply")
        self.assertEqual(self.api.get("ConfigMap", "word", "closed")["data"], {"word": "two"})
        release = self.api.get("Secret", "sh.helm.release.v1.late.v2", "closed")
        self.assertEqual(release["metadata"]["labels"]["status"], "deployed")

    @proves()
    def test_helm_in_the_tab_of_a_kubeconfig(self) -> None:
        self.play("key Ctrl+Shift+P", "await Section", "key O", "await Open a kubeconfig", f"type {self.kubeconfig()}",
                  "key Return", "await Context: test", "click button Connect", "gone #group.security",
                  "click button Applications", *deploy("Helm", name="guest", chart=self.chart()), *PLAN, *APPLY,
                  "await Running, guest")
        self.assertIsNotNone(self.api.get("Deployment", "greeter"))

    @proves()
    def test_plain_objects_are_grouped_rolled_back_and_removed(self) -> None:
        self.api.create(workload("Deployment", "plain"))
        self.api.create(service("plain"))
        self.wait_pods("app=plain", 1)
        self.api.patch("Deployment", "plain", {"spec": {"template": {"spec": {"nodeSelector": {"no": "node"}}}}})
        self.play(*select("plain"), "await Degraded, plain", "click button Revisions…", "await removed: nodeSelector",
                  "click button Roll back", "await Running, plain", *REMOVE, "click button Remove", *DONE)
        self.assertIsNone(self.api.get("Service", "plain"))


if __name__ == "__main__":
    main()
