# SPDX-License-Identifier: GPL-3.0-or-later
"""Deployments with real containers: they pull first, outlast their client and the agent, and undo themselves."""
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import sample_images
from kube_case import IDLE, KubeCase, container, is_ready, manifest, wait_for_api, workload
from qdtest import SOURCE, main, program, proves, wait_for
from real_kubernetes import RealKubernetes

Json = dict[str, Any]
SERVE = f"httpd -p 8080 -h /data; echo ok >/data/index.html; {IDLE}"
NEVER_READY = {"readinessProbe": {"exec": {"command": ["false"]}}}
MIGRATE = f"echo new >/data/schema; {IDLE}"
DRIVER = program("qd-deploy-driver")
HELM = Path(SOURCE, "build/kube-tools/bin")


def web(script: str = SERVE, pull_secrets: tuple[Json, ...] = (), **fields: Any) -> list[Json]:
    """A workload with a volume, whose pod stops before the next one starts."""
    claim = manifest("PersistentVolumeClaim", "data",
                     spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})
    spec = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
            "imagePullSecrets": pull_secrets, "terminationGracePeriodSeconds": 1}
    server = container("web", script, volumeMounts=[{"name": "data", "mountPath": "/data"}], **fields)
    return [claim, workload("Deployment", "web", server, pod_spec=spec, strategy={"type": "Recreate"})]


class DeploymentCase(KubeCase):
    NETWORK = "own"
    FLAGS = ("--host-ports", "5000")

    def setUp(self) -> None:
        self.ns = self._testMethodName[5:45].replace("_", "-").strip("-")
        self.path = f"/quarterdeck-deployments/v1/{self.ns}/web"
        self.config = self.kubeconfig()
        self.addCleanup(lambda: self.api.request("DELETE", f"/api/v1/namespaces/{self.ns}"))

    def plan(self, what: list[Json] | Json, **options: Any) -> subprocess.Popen:
        task = {"kubeconfig": self.config, "ns": self.ns, "name": "web", "source": "manifests", "options": options,
                **({"objects": what} if isinstance(what, list) else what)}
        client = self.enterContext(subprocess.Popen(
            [DRIVER, json.dumps(task)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env={**os.environ, "PATH": f"{HELM}:{os.environ['PATH']}", "HOME": self.cluster.dir}))
        self.addCleanup(client.kill)
        self.planned = json.loads(client.stdout.readline())
        self.assertIn("requests", self.planned)
        return client

    def follow(self, client: subprocess.Popen, phase: str) -> Json:
        client.stdin.close()
        state = None
        for line in client.stdout:
            state = json.loads(line)
            if state["phase"] == phase:
                return state
        self.fail(f"not {phase}: {state}")

    def deploy(self, what: list[Json] | Json, phase: str = "Succeeded", **options: Any) -> Json:
        """The client is killed at that phase. By default, what should succeed is not observed for long."""
        client = self.plan(what, **{"rollsBack": phase != "Succeeded", "timeoutSeconds": 120, **options})
        state = self.follow(client, phase)
        client.kill()
        return state

    def outcome(self, phase: str) -> Json:
        [end] = wait_for_api(lambda: [each for each in self.api.call("GET", self.path)["items"] if each["finishedMs"]],
                             180, "the deployment ends")
        self.assertEqual(end["phase"], phase, end)
        return end

    def shell(self, script: str) -> str:
        return self.kubectl("-n", self.ns, "exec", self.pod()["metadata"]["name"], "--", "sh", "-ec", script).stdout

    def pod(self) -> Json:
        return self.wait_pods("app=web", 1, namespace=self.ns)[0]

    def await_health(self, has_failed: bool) -> None:
        def matches() -> bool:
            health = json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)
            return has_failed == any(each["rule"] == "deployment.failed" and self.ns in each["object"]
                                     for each in health["problems"])
        wait_for(matches, 60, "health follows")

    def confine(self) -> None:
        self.config = os.path.join(self.cluster.dir, self.ns)
        Path(self.config).write_text(
            self.cluster.ctl("access", "invite", self.ns, "--role", "operator", "--namespace", self.ns).stdout)

    def registry(self, **settings: str) -> sample_images.Registry:
        registry = self.enterContext(sample_images.Registry(port=5000, **settings))
        file = Path(self.cluster.dir, "registries.conf")
        file.write_text(f'[[registry]]\nlocation = "{registry.host}"\ninsecure = true\n')
        for node in range(1, self.NODES + self.WORKERS + 1):
            self.cluster.in_node(node, "mount", "--bind", str(file), "/etc/containers/registries.conf")
        return registry

    def enable_backups(self) -> None:
        password = Path(self.cluster.dir, "password")
        password.write_text("a long password")
        self.cluster.ctl("backup", "target", f"{self.cluster.dir}/backups", "--password-file", str(password))

    def await_migration(self) -> None:
        wait_for(lambda: self.kubectl("-n", self.ns, "exec", "deploy/web", "--", "cat", "/data/schema",
                                      check=False).stdout == "new\n", 180, "the migration")


class Deployments(DeploymentCase):
    @proves("APP7")
    def test_a_wrong_image_fails_no_request(self) -> None:
        registry = self.registry()
        self.deploy(web())
        before = self.pod()
        loop = f"while :; do wget -qO- http://{before['status']['podIP']}:8080/ || echo failed; sleep 0.05; done"
        self.api.create(manifest("Pod", "visitor", None, self.ns, spec={"containers": [container(script=loop)]}))
        self.wait_ready("visitor", self.ns)

        def responses() -> list[str]:
            return self.kubectl("-n", self.ns, "logs", "visitor").stdout.split()
        wait_for(responses, 30, "the first response")
        self.assertRegex(self.deploy(web(image=f"{registry.host}/tpyo:1"), "Refused")["cause"], "Deployment/web.*tpyo")
        count = len(responses())
        wait_for(lambda: len(responses()) > count + 20, 30, "more responses")
        self.assertEqual(set(responses()), {"ok"})
        self.assertEqual(self.pod()["metadata"]["uid"], before["metadata"]["uid"])
        self.assertIsNone(self.api.get("Secret", "quarterdeck.web.v2", self.ns))

    @proves("APP7")
    def test_a_crash_rolls_back_without_the_client(self) -> None:
        self.confine()
        self.deploy([*web(env=[{"name": "OLD", "value": "1"}]), manifest("ConfigMap", "old", data={"a": "b"})])
        secret = manifest("Secret", "new", stringData={"PASSWORD": "hunter2!"})
        crashing = web("echo cannot use $PASSWORD; sleep 3; exit 7", envFrom=[{"secretRef": {"name": "new"}}])
        self.assertTrue(self.deploy([*crashing, secret], "Verifying")["isInCluster"])
        self.assertIn("is deploying", self.deploy(web(), "Error")["cause"])
        tampered = self.api.get("Secret", "quarterdeck.web.v2", self.ns)["data"]
        self.api.patch("Secret", "quarterdeck.web.v1", {"data": tampered}, self.ns)
        end = self.outcome("RolledBack")
        print("Seconds until rolled back:", (end["finishedMs"] - end["startedMs"]) / 1000)
        self.assertIn("web exited with code 7", end["cause"])
        self.assertEqual(end["log"], ["cannot use ***"])
        self.assertEqual(self.shell("echo $OLD"), "1\n")
        self.assertEqual(self.api.get("ConfigMap", "old", self.ns)["data"], {"a": "b"})
        self.assertIsNone(self.api.get("Secret", "new", self.ns))
        self.await_health(True)
        wait_for(lambda: "deployment.rolledBack" in self.cluster.ctl("events", "--json").stdout, 30, "the event")
        self.deploy(web())
        self.assertEqual(self.shell("echo $OLD"), "\n")  # the application owns the restored fields
        self.await_health(False)

    @proves()
    def test_it_outlasts_the_agent(self) -> None:
        self.deploy(web())
        client = self.plan(web(env=[{"name": "NEW", "value": "1"}]))
        self.follow(client, "Verifying")
        os.kill(self.cluster.agent_pid(1), signal.SIGKILL)
        self.follow(client, "Succeeded")
        self.assertEqual(self.shell("echo $NEW"), "1\n")

    @proves()
    def test_it_has_only_its_authors_rights(self) -> None:
        self.confine()
        self.deploy(web())
        outside = manifest("ConfigMap", "outside", namespace="default")
        order = {"baseRevision": 1, "changes": [{"action": 0, "object": outside}], "options": {"rollsBack": False}}
        token = self.kubectl("config", "view", "--raw", "-ojsonpath={.users[0].user.token}", kubeconfig=self.config)
        confined = self.client(role=None, headers={"Authorization": f"Bearer {token.stdout}"})
        confined.call("POST", self.path, order)
        self.assertIn("forbidden", self.outcome("Failed")["cause"])
        self.assertIsNone(self.api.get("ConfigMap", "outside"))
        writes = {(f"{self.ns}/web", "Ok"), (f"{self.ns}/data", "Ok"), ("default/outside", "Refused")}
        wait_for(lambda: writes <= {(each["target"], each["result"])
                                    for each in self.cluster.items("audit", "--caller", self.ns)
                                    if each["action"] != "deployment.start"}, 15, "each write is audited")
        for method in ("POST", "PATCH", "DELETE"):
            self.assertEqual(self.client(role="viewer").request(method, self.path, order).code, 403)
        for path in ("/quarterdeck-deployments/v1", "/quarterdeck-deployments/v1/default"):
            self.assertEqual(confined.request("GET", path).code, 403)
        self.deploy(web(**NEVER_READY), "Verifying")
        self.api.call("DELETE", f"/api/v1/namespaces/quarterdeck-users/serviceaccounts/{self.ns}")
        self.assertIn("lost access", self.outcome("Failed")["cause"])

        known = {each["id"] for each in self.cluster.items("access", "list")}
        self.config = self.kubeconfig(role="operator")
        self.deploy(web(IDLE, **NEVER_READY), "Verifying")
        [added] = {each["id"] for each in self.cluster.items("access", "list")} - known
        self.cluster.ctl("access", "revoke", added, "--yes")
        self.assertEqual(self.client(role="operator").request("GET", self.path).code, 401)
        self.assertIn("lost access", self.outcome("Failed")["cause"])

    @proves()
    def test_a_stale_plan_is_refused(self) -> None:
        maps = [manifest("ConfigMap", f"map-{number}", data={"a": "1"}) for number in range(20)]
        self.deploy(maps)
        self.assertEqual(self.planned["replaces"], "")
        self.assertEqual(self.deploy(maps)["revision"], 1)
        self.assertLessEqual(self.planned["requests"], 5)
        client = self.plan([*maps, manifest("ConfigMap", "more")])
        self.assertIn("replaces the existing application", self.planned["replaces"])
        self.api.patch("ConfigMap", "map-7", {"data": {"a": "2"}}, self.ns)
        self.assertIn("ConfigMap/map-7 was changed", self.follow(client, "Refused")["cause"])
        self.assertIsNone(self.api.get("ConfigMap", "more", self.ns))

    @proves("APP9")
    def test_a_moved_tag_is_deployed_and_undone(self) -> None:
        registry = self.registry(htpasswd=sample_images.HTPASSWD)

        def push(text: str) -> str:
            return registry.push(sample_images.image("private:1", {"/text": text}),
                                 options=["--dest-creds", f"deploy:{sample_images.PASSWORD}"])
        login = {"auths": {registry.host: {"username": "deploy", "password": sample_images.PASSWORD}}}
        objects = [*web(pull_secrets=({"name": "login"},), image=push("one")),
                   manifest("Secret", "login", type="kubernetes.io/dockerconfigjson",
                            stringData={".dockerconfigjson": json.dumps(login)})]
        self.deploy(objects)
        before = self.pod()["metadata"]["uid"]
        push("two")
        self.deploy(objects)
        self.deploy(objects, pullsNewest=True, onlyPrepares=True)
        self.assertEqual(self.pod()["metadata"]["uid"], before)
        self.assertEqual(self.deploy(objects)["revision"], 2)
        self.assertEqual(self.shell("cat /text"), "two")
        self.cluster.ctl("image", "prune")
        self.deploy({"revision": 1})
        self.assertEqual(self.shell("cat /text"), "one")

    @proves()
    def test_pods_without_pins_stay_and_come_back(self) -> None:
        """The cluster does not act for a user who cannot read service accounts, so the client runs the first ones."""
        self.import_images(sample_images.image("built:1", {"/text": "one"}))
        self.confine()
        for words in ("delete rolebindings --all",
                      "create role few --verb=* --resource=secrets,pods,pods/log,deployments,persistentvolumeclaims",
                      f"create rolebinding few --role=few --serviceaccount=quarterdeck-users:{self.ns}"):
            self.kubectl("-n", self.ns, *words.split())
        self.assertIn("must stay open", str(self.deploy(web(image="built:1"))["notes"]))
        self.assertIn("tpyo", self.deploy(web(image=f"{self.registry().host}/tpyo:1"), "Refused")["cause"])
        self.assertFalse(self.deploy(web(**NEVER_READY), "RolledBack", timeoutSeconds=1)["isInCluster"])
        self.config = self.kubeconfig()
        before = self.pod()["metadata"]["uid"]
        self.assertEqual(self.deploy(web(image="built:1"))["revision"], 3)
        self.assertEqual(self.pod()["metadata"]["uid"], before)
        self.import_images(sample_images.image("built:1", {"/text": "two"}))
        self.deploy(web(image="built:1", **NEVER_READY), "Verifying")
        self.wait_pods("app=web", 1, lambda pod: pod["metadata"]["uid"] != before, self.ns)
        self.api.call("PATCH", self.path)
        self.assertIn("Aborted by", self.outcome("RolledBack")["cause"])
        self.assertEqual(self.shell("cat /text"), "one")
        self.deploy(web(image="built:1"))
        self.assertEqual(self.shell("cat /text"), "two")
        self.deploy({"revision": 3})
        self.assertEqual(self.shell("cat /text"), "one")

    @proves()
    def test_a_pin_selects_no_image_of_another_name(self) -> None:
        def start(name: str, image: str, pin: str = "") -> None:
            pod = manifest("Pod", name, None, self.ns, spec={"containers": [container(image=image)]})
            pod["metadata"]["annotations"] = {"quarterdeck/images": json.dumps({image: pin})} if pin else {}
            self.api.create(pod)

        def text_in(name: str) -> str:
            self.wait_ready(name, self.ns)
            return self.kubectl("-n", self.ns, "exec", name, "--", "cat", "/text").stdout
        for name in ("allowed", "other"):
            self.import_images(sample_images.image(f"{name}:1", {"/text": name}))
        [digest] = [each["digest"] for each in self.cluster.items("image", "list") if each["name"] == "other:1"]
        self.api.create(manifest("Namespace", self.ns))
        start("owner", "other:1")
        self.assertEqual(text_in("owner"), "other")
        self.import_images(sample_images.image("other:1", {"/text": "newer"}))  # the first one now has no name
        for name in ("allowed", "other"):
            start(name, f"{name}:1", digest)
        self.assertEqual(text_in("other"), "other")
        wait_for(lambda: "no longer available" in str(self.api.get("Pod", "allowed", self.ns)["status"]), 30,
                 "the refusal")
        start("missing", f"{self.registry().host}/missing:1", digest)
        wait_for(lambda: "ImagePull" in str(self.api.get("Pod", "missing", self.ns)["status"]), 30, "the pull fails")

    @proves()
    def test_too_many_backups_of_a_confined_user_are_refused(self) -> None:
        self.confine()
        self.deploy(web())
        self.cluster.ctl("backup", "disable", check=False)  # failed attempts count too, and are fast
        command = ("app", "backup", f"{self.ns}/web")
        errors = [self.cluster.ctl(*command, "--kubeconfig", self.config, check=False).stderr for _ in range(11)]
        self.assertEqual(["10 backups an hour" in error for error in errors], [False] * 10 + [True], errors)
        self.enable_backups()
        self.assertIn("10 backups an hour", self.deploy(web(MIGRATE), "Refused", backsUp=True)["cause"])
        self.cluster.ctl(*command, timeout=300)

    @proves("APP8")
    def test_going_back_restores_the_data(self) -> None:
        self.confine()
        self.deploy(web())
        self.shell("echo old >/data/schema")
        self.assertIn("ackups", self.deploy(web(MIGRATE), "Refused", backsUp=True)["cause"])
        self.enable_backups()
        self.deploy(web(MIGRATE, **NEVER_READY), "Verifying", restoresData=True)
        self.await_migration()
        self.api.call("PATCH", self.path)
        backup = self.outcome("RolledBack")["backup"]
        self.assertEqual(self.shell("cat /data/schema; echo later >/data/schema"), "old\n")
        wait_for(lambda: f"{self.ns}/data" in self.cluster.ctl("trash", "list").stdout, 60, "the displaced data")
        self.deploy({"revision": 1}, "Refused", restoreFrom="19990101-000000", rollsBack=False)
        self.assertEqual(self.shell("cat /data/schema"), "later\n")
        self.deploy({"revision": 1}, restoreFrom=backup)
        self.assertEqual(self.shell("cat /data/schema"), "old\n")

    @proves()
    def test_running_out_of_memory_rolls_back(self) -> None:
        self.deploy(web())
        greedy = web("exec dd if=/dev/zero of=/dev/null bs=200M", resources={"limits": {"memory": "32Mi"}})
        self.assertIn("web ran out of memory; its limit is 32Mi", self.deploy(greedy, "RolledBack")["cause"])

    @proves()
    def test_a_service_takes_no_volume_of_another_project(self) -> None:
        self.api.create(manifest("Namespace", self.ns))
        kept = manifest("PersistentVolumeClaim", "db.volumes-0", None, self.ns, spec=web()[0]["spec"])
        kept["metadata"]["annotations"] = {"app.quarterdeck/owner": f"{self.ns}/removed"}
        self.api.create(kept)
        file = Path(self.cluster.dir, "compose.yaml")
        file.write_text(json.dumps({"services": {"db": {"image": "busybox", "scale": 0}}}))
        up = ("compose", "-p", self.ns, "-f", str(file), "up")
        self.assertIn(f"belongs to the application {self.ns}/removed", self.cluster.ctl(*up, check=False).stderr)
        own = {"metadata": {"annotations": {"app.quarterdeck/owner": f"{self.ns}/{self.ns}"}}}
        self.api.patch("PersistentVolumeClaim", "db.volumes-0", own, self.ns)
        self.cluster.ctl(*up)

    @proves()
    def test_jobs_and_stateful_sets_roll_back(self) -> None:
        def objects(script: str, **fields: Any) -> list[Json]:
            job = workload("Job", "job", container(script=script))
            job["metadata"]["annotations"] = {"quarterdeck/may-keep-running": "true"}
            return [workload("StatefulSet", "web", container(**fields), serviceName="web"), job]
        self.deploy(objects(IDLE))
        self.deploy(objects(f"true; {IDLE}", **NEVER_READY), "RolledBack", timeoutSeconds=5)
        self.assertNotIn("readinessProbe", self.pod()["spec"]["containers"][0])
        [again] = self.wait_pods("app=job", 1, namespace=self.ns)
        self.assertEqual(again["spec"]["containers"][0]["command"][2], IDLE)

    @proves()
    def test_a_definition_precedes_its_objects(self) -> None:
        for field in ("size", "colour"):
            schema = {"openAPIV3Schema": {"type": "object", "properties": {field: {"type": "string"}}}}
            self.deploy([
                {"apiVersion": "shop.test/v1", "kind": "Hat", "metadata": {"name": "hat"}, field: "a"},
                {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                 "metadata": {"name": "hats.shop.test"},
                 "spec": {"group": "shop.test", "scope": "Namespaced", "names": {"kind": "Hat", "plural": "hats"},
                          "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}])
            self.assertEqual(self.api.call("GET", f"/apis/shop.test/v1/namespaces/{self.ns}/hats/hat")[field], "a")

    @proves()
    def test_a_helm_release_rolls_back(self) -> None:
        if not (HELM / "helm").exists():
            self.skipTest("helm is not installed")
        chart = Path(self.cluster.dir, "chart")
        (chart / "templates").mkdir(parents=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: web, version: 1.0.0}")
        self.api.create(manifest("Namespace", self.ns))
        for fields, phase, seconds in (({}, "Succeeded", 60),
                                       ({"image": f"{self.registry().host}/tpyo"}, "Refused", 60),
                                       (NEVER_READY, "RolledBack", 2)):
            (chart / "templates/all.yaml").write_text("\n---\n".join(map(json.dumps, web(**fields))))
            self.deploy({"source": "helm", "input": {"chart": str(chart)}}, phase, timeoutSeconds=seconds)
            self.assertNotIn("readinessProbe", self.pod()["spec"]["containers"][0])
        self.assertEqual(self.api.get("Secret", "sh.helm.release.v1.web.v3", self.ns)["metadata"]["labels"]["status"],
                         "deployed")

    @proves()
    def test_another_kubernetes_rolls_back(self) -> None:
        """It has no nodes, so no workload becomes ready."""
        real = self.enterContext(RealKubernetes(controllers=True))
        self.config = real.kubeconfig
        path = f"/api/v1/namespaces/{self.ns}/configmaps/map"
        self.deploy([manifest("ConfigMap", "map", data={"a": "1"})])
        end = self.deploy([manifest("ConfigMap", "map", data={"a": "2"}), *web()], "RolledBack", timeoutSeconds=1)
        self.assertIn("must stay open", str(end["notes"]))
        self.assertEqual(real.request("GET", path)[1]["data"], {"a": "1"})
        self.deploy([manifest("ConfigMap", "map", data={"b": "1"})])
        self.assertEqual(real.request("GET", path)[1]["data"], {"b": "1"})


class Claims(DeploymentCase):
    def database(self, script: str = IDLE, **spec: Any) -> list[Json]:
        claims = [{"metadata": {"name": name, "annotations": {"quarterdeck/backup": saved}}, "spec": web()[0]["spec"]}
                  for name, saved in (("data", "true"), ("cache", "false"))]
        mounts = [{"name": name, "mountPath": f"/{name}"} for name in ("data", "cache")]
        return [workload("StatefulSet", "web", container("web", script, volumeMounts=mounts), serviceName="web",
                         replicas=1, volumeClaimTemplates=claims, **spec)]

    @proves()
    def test_a_stopped_set_with_a_cache_is_saved_and_restored(self) -> None:
        self.enable_backups()
        self.deploy(self.database())
        self.shell("echo old >/data/schema")
        self.cluster.ctl("app", "stop", f"{self.ns}/web")
        update = self.deploy(self.database(f"true; {IDLE}"), backsUp=True)
        self.assertIn("Backups exclude the volume cache-web-0", update["notes"])
        self.shell("echo new | tee /data/schema /cache/entry")
        before = self.pod()["metadata"]["uid"]
        self.api.create(manifest("Pod", "reader", None, self.ns, spec={
            "containers": [container()], "terminationGracePeriodSeconds": 1,
            "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data-web-0"}}]}))
        self.assertIn("Pod/reader", self.deploy({"revision": 1}, "Refused", restoreFrom=update["backup"])["cause"])
        self.assertEqual(self.pod()["metadata"]["uid"], before)
        self.api.delete("Pod", "reader", self.ns)
        self.deploy({"revision": 1}, restoreFrom=update["backup"])
        self.assertEqual(self.shell("cat /data/schema /cache/entry"), "old\nnew\n")

    @proves()
    def test_nothing_stops_a_set_that_would_lose_its_claims(self) -> None:
        self.deploy(self.database(persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete"},
                                  updateStrategy={"type": "OnDelete"}))
        before = self.pod()["metadata"]["uid"]
        for verb in ("stop", "restart"):
            self.assertIn("would delete", self.cluster.ctl("app", verb, f"{self.ns}/web", check=False).stderr)
        self.assertIn("would delete", self.deploy({"revision": 1}, "Refused", restoreFrom="19990101-000000")["cause"])
        self.assertEqual(self.pod()["metadata"]["uid"], before)


class TwoNodes(DeploymentCase):
    WORKERS = 1

    def await_nodes(self) -> None:
        wait_for(lambda: sum(is_ready(node) and not node["spec"].get("taints") for node in self.api.list("Node")) == 2,
                 60, "both nodes take pods")

    def on_node(self, node: str, **fields: Any) -> Json:
        return workload("Deployment", "web", container(**fields),
                        pod_spec={"nodeSelector": {"kubernetes.io/hostname": node}})

    def after(self, *command: str) -> str:
        """The image's text in the pod that this command of kubectl leads to."""
        before = self.pod()["metadata"]["uid"]
        self.kubectl("-n", self.ns, *command)
        self.wait_pods("app=web", 1, lambda pod: pod["metadata"]["uid"] != before and is_ready(pod), self.ns, 90)
        return self.shell("cat /text")

    def moved_to(self, node: str) -> str:
        selector = {"nodeSelector": {"kubernetes.io/hostname": node}}
        return self.after("patch", "deploy/web", "-p", json.dumps({"spec": {"template": {"spec": selector}}}))

    @proves()
    def test_both_pull_and_a_pod_waits_for_its_image(self) -> None:
        registry = self.registry()

        def push(text: str) -> Json:
            return container(image=registry.push(sample_images.image("moving:1", {"/text": text})))

        def on(node: str) -> Json:
            return {"nodeSelector": {"kubernetes.io/hostname": node}}
        self.await_nodes()
        self.deploy([workload("DaemonSet", "web", push("one"))], onlyPrepares=True)
        pulled = {each["nodeName"]: each["digest"] for each in self.cluster.items("image", "list")
                  if "/moving" in each["name"]}
        self.assertEqual(pulled["node-1"], pulled["node-2"])
        self.cluster.ctl("image", "pull", f"{registry.host}/moving:1", "--node", "node-2")  # so far only by digest
        self.deploy([workload("Deployment", "web", push("two"), pod_spec=on("node-1"), strategy={"type": "Recreate"})],
                    pullsNewest=True)
        self.assertEqual(self.shell("cat /text"), "two")
        registry.cleanup.close()
        self.api.patch("Deployment", "web", {"spec": {"template": {"spec": on("node-2")}}}, self.ns)
        wait_for(lambda: "Cannot get the deployed image" in json.dumps(self.api.list("Pod", self.ns)), 60, "the cause")
        self.assertEqual([pod["status"]["phase"] for pod in self.api.list("Pod", self.ns)], ["Pending"])

    @proves()
    def test_only_a_deployment_picks_up_an_import(self) -> None:
        def deploy() -> str:
            job = workload("Job", "job", container(script="cat /text", image="mine:1"))
            nightly = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "nightly"},
                       "spec": {"schedule": "@yearly", "jobTemplate": {"spec": job["spec"]}}}
            self.deploy([self.on_node("node-1", image="mine:1"), nightly])
            return self.shell("cat /text")

        def output_of_a_job(name: str) -> str:
            stored = self.api.call("GET", f"/apis/batch/v1/namespaces/{self.ns}/cronjobs/nightly")
            self.api.create(manifest("Job", name, None, self.ns, spec=stored["spec"]["jobTemplate"]["spec"]))
            self.kubectl("-n", self.ns, "wait", "--for=condition=complete", f"job/{name}")
            return self.kubectl("-n", self.ns, "logs", f"job/{name}").stdout.strip()

        def replaced() -> int:
            return len(json.loads(self.cluster.ctl("store", "get", "/_qd/images/catalog").stdout)["replaced"])
        self.await_nodes()
        self.import_images(sample_images.image("mine:1", {"/text": "one"}))
        self.assertEqual(deploy(), "one")
        for text in ("two", "three"):
            self.import_images(sample_images.image("mine:1", {"/text": text}))
        self.cluster.ctl("image", "prune")
        self.assertEqual(replaced(), 1)

        self.cluster.ctl("app", "stop", f"{self.ns}/web")
        self.cluster.ctl("app", "start", f"{self.ns}/web")
        self.assertEqual(self.shell("cat /text"), "one")
        self.assertEqual(self.after("rollout", "restart", "deploy/web"), "one")
        self.assertEqual(self.moved_to("node-2"), "one")  # it has never run there
        self.assertEqual(output_of_a_job("before"), "one")

        self.assertEqual(deploy(), "three")
        self.assertEqual(output_of_a_job("after"), "three")
        self.kubectl("-n", self.ns, "delete", "job", "before", "--cascade=foreground")
        wait_for(lambda: self.cluster.ctl("image", "prune") and replaced() == 0, 60, "the old image goes")

    @proves()
    def test_only_a_deployment_picks_up_a_moved_tag(self) -> None:
        registry = self.registry()

        def push(text: str) -> str:
            return registry.push(sample_images.image("pulled:1", {"/text": text}))

        def deploy(node: str = "node-1", **fields: Any) -> str:
            self.deploy([self.on_node(node, image=name, **fields)])
            return self.shell("cat /text")
        self.await_nodes()
        name = push("one")
        self.assertEqual(deploy(), "one")
        for node in ("node-1", "node-2"):
            self.cluster.ctl("image", "pull", push("two"), "--node", node)
        self.assertEqual(deploy(), "one")  # nothing has changed
        self.assertEqual(self.after("delete", "pod", "--all"), "one")
        self.assertEqual(self.moved_to("node-2"), "one")
        self.assertEqual(deploy("node-2", script=f"true; {IDLE}"), "two")  # it replaces the pod anyway

        push("three")
        self.assertEqual(deploy("node-2", imagePullPolicy="Always"), "three")
        push("four")
        self.assertEqual(self.after("rollout", "restart", "deploy/web"), "three")
        self.assertEqual(self.moved_to("node-1"), "three")
        self.deploy({"revision": 1})
        self.assertEqual(self.shell("cat /text"), "one")


class Failover(DeploymentCase):
    NODES = 3
    WORKERS = 1

    @proves()
    def test_the_next_leader_restores_the_data(self) -> None:
        def on_worker(objects: list[Json]) -> list[Json]:
            objects[1]["spec"]["template"]["spec"]["nodeSelector"] = {"kubernetes.io/hostname": "node-4"}
            return objects
        self.enable_backups()
        self.deploy(on_worker(web()))
        self.shell("echo old >/data/schema")
        self.deploy(on_worker(web("echo new | tee /data/schema; exit 1")), "BackingUp", restoresData=True)
        leader = self.cluster.await_leader()
        self.cluster.crash(leader)
        self.api = self.client(node=leader % 3 + 1)
        self.assertEqual(self.outcome("RolledBack")["log"], ["new"])
        self.assertEqual(self.kubectl("-n", self.ns, "exec", "deploy/web", "--", "cat", "/data/schema",
                                      node=leader % 3 + 1).stdout, "old\n")


if __name__ == "__main__":
    main()
