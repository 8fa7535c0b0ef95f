# SPDX-License-Identifier: GPL-3.0-or-later
"""`qdctl pod` and the script calls `cluster.kube`, against a node that runs pods."""
import json
import os
import time

from kube_case import IMAGE, KubeCase, container, is_ready, manifest, pod, workload
from qdctl_case import Background
from qdtest import SOURCE, main, proves, wait_for

QUICK = ("--update-period", "0", "--poll-interval", "50ms")


def controller(app, version, image=IMAGE, **spec):
    """APP-VERSION, whose pods have the labels app and version."""
    result = workload("ReplicationController", f"{app}-{version}", container(image=image), **spec)
    result["spec"]["selector"] = result["spec"]["template"]["metadata"]["labels"] = {"app": app, "version": version}
    return result


class Clients(KubeCase):
    NETWORK = "own"

    def file(self, name, content):
        path = os.path.join(self.cluster.dir, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(content if isinstance(content, str) else json.dumps(content))
        return path

    def update(self, *words, check=True):
        return self.cluster.ctl("pod", "rolling-update", *words, check=check, timeout=240)

    def script(self, text, *words, role="admin"):
        """The lines that it prints, and its standard error."""
        run = Background(self.cluster, "run", self.file("script.js", text), *words, config=self.config_directory(role))
        self.addCleanup(run.process.kill)
        self.assertEqual(run.process.wait(timeout=240), 0, run.text(run.errors))
        return run.lines(), run.text(run.errors)

    def controllers(self, app):
        return {each["metadata"]["name"]: each["spec"]["replicas"] for each in self.api.list("ReplicationController")
                if each["spec"]["selector"]["app"] == app}

    @proves("P102", "P189", "P190", "P191", "P195", "P196", "P197", "P198")
    def test_update_from_a_file(self):
        created = self.api.create(controller("a", "1", replicas=2))
        path = self.file("a.json", controller("a", "2"))
        self.assertIn("name: a-2", self.update("a-1", "-f", path, "--dry-run").stdout)
        self.assertEqual(self.controllers("a"), {"a-1": 2})
        self.wait_pods("app=a", 2)
        with self.api.watch("ReplicationController", resourceVersion=created["metadata"]["resourceVersion"]) as watch:
            started = time.monotonic()
            lines = self.update("a-1", "-f", path, "--update-period=300ms", "--poll-interval=50ms").stdout.splitlines()
            self.assertGreaterEqual(time.monotonic() - started, 0.6)
            counts, ready, history = {"a-1": 2, "a-2": 0}, 0, []
            while (event := next(watch))["type"] != "DELETED":
                name = event["object"]["metadata"]["name"]
                counts[name] = event["object"]["spec"]["replicas"]
                if name == "a-2":
                    ready = event["object"]["status"].get("readyReplicas", 0)
                self.assertGreaterEqual(counts["a-1"] + ready, 2)
                history.append((counts["a-2"], counts["a-1"]))
        self.assertEqual(list(dict.fromkeys(history)), [(0, 2), (1, 2), (1, 1), (2, 1), (2, 0)])
        self.assertEqual(lines[:2] + lines[-2:], ["Creating a-2", "Updating a-1 replicas: 2, a-2 replicas: 1",
                                                  "Update succeeded. Deleting a-1", "a-2"])
        self.assertEqual(self.controllers("a"), {"a-2": 2})
        self.wait_pods("app=a", 2, lambda each: each["metadata"]["labels"]["version"] == "2" and is_ready(each))

    @proves("P199", "P201")
    def test_image_update_resumes_and_keeps_the_name_and_the_pods(self):
        self.api.create(controller("b", "1", image="busybox", replicas=1))
        first = Background(self.cluster, "pod", "rolling-update", "b-1", "--image", IMAGE, "--update-period", "1h")
        self.addCleanup(first.process.kill)
        [new] = self.wait_pods("app=b,deployment", 1)
        self.assertEqual(first.end(), 130)
        temporary = new["metadata"]["ownerReferences"][0]["name"]
        self.assertIn("A different update", self.update("b-1", "--image", "other", check=False).stderr)
        lines = self.update("b-1", "--image", IMAGE, *QUICK).stdout.splitlines()
        self.assertEqual((lines[0], lines[-1]), (f"Continuing update with existing controller {temporary}.", "b-1"))
        self.assertEqual(self.controllers("b"), {"b-1": 1})
        [kept] = self.wait_pods("app=b", 1, lambda each: [
            owner["name"] for owner in each["metadata"].get("ownerReferences", [])] == ["b-1"]
            and "deployment" in each["metadata"]["labels"])
        self.assertEqual(kept["metadata"]["uid"], new["metadata"]["uid"])

    @proves("P200")
    def test_a_version_that_does_not_start_times_out_and_is_rolled_back(self):
        self.api.create(controller("c", "1", replicas=1))
        [old] = self.wait_pods("app=c", 1)
        broken = controller("c", "2", image="missing:1")
        broken["spec"]["template"]["spec"]["containers"][0]["imagePullPolicy"] = "Never"
        path = self.file("c.json", broken)
        while self.controllers("c") != {"c-1": 1, "c-2": 1}:  # on a busy machine, an earlier step can time out
            run = self.update("c-1", "-f", path, "--timeout", "300ms", *QUICK, check=False)
            self.assertEqual(run.returncode, 1)
            self.assertIn("Timed out: ", run.stderr)
        self.assertEqual(self.update("c-1", "--rollback", *QUICK).stdout.splitlines()[-2:],
                         ["Rollback succeeded. Deleting c-2", "c-1"])
        self.assertEqual(self.controllers("c"), {"c-1": 1})
        self.assertEqual(self.wait_pods("app=c", 1)[0]["metadata"]["uid"], old["metadata"]["uid"])

    @proves()
    def test_invalid_command_lines(self):
        for words, message in [((), "Must specify"), (("-f", "x", "--image", "y"), "can not both"),
                               (("--image", "y", "--timeout", "soon"), "--timeout"),
                               (("--image", "y", "-n", "a/b"), "Invalid namespace")]:
            run = self.update("none", *words, check=False)
            self.assertEqual(run.returncode, 2)
            self.assertIn(message, run.stderr)

    @proves()
    def test_list_logs_and_exec(self):
        script = "echo one; echo zwö; trap 'exit 0' TERM; sleep 100000 & wait"
        self.api.create(manifest("Namespace", "other"))
        self.api.create(pod("talker", container(script=script), labels={"app": "d"}, namespace="other"))
        address = self.wait_ready("talker", "other")["status"]["podIP"]
        row = self.cluster.ctl("pod", "list", "-A", "-l", "app=d").stdout.splitlines()[1].split()
        self.assertEqual(row[:5] + row[6:], ["other", "talker", "1/1", "Running", "0", address, "node-1"])
        self.assertEqual(self.cluster.items("pod", "list", "-l", "app=d"), [])
        self.assertEqual(len(self.cluster.items("pod", "list", "-n", "other")), 1)
        wait_for(lambda: self.cluster.ctl("logs", "pod/talker", "--namespace", "other", "-n", "1").stdout == "zwö\n",
                 60, "the last line of the log")
        line = f"qdctl --config {self.cluster.dir}/console --profile local logs --namespace other "
        wait_for(lambda: "pod/talker" in self.cluster.ctl("__complete", "fish", line).stdout.split(), 60, "its name")
        lines, _ = self.script("""
            const scope = {namespace: "other"};
            print(cluster.kube.exec("talker", ["sh", "-c", "tr a-z A-Z; echo e >&2; exit 3"],
                {namespace: "other", input: "hi"}));
            let log = "";
            const follower = cluster.kube.logs("talker", scope, function (text) {
                log += text;
                if (!log.endsWith("zwö\\n"))
                    return;
                follower.stop();
                print([log, cluster.kube.logs("talker", {namespace: "other", tailLines: 1})]);
            });""")
        self.assertEqual(list(map(json.loads, lines)), [{"out": "HI", "err": "e\n", "exitCode": 3},
                                                        ["one\nzwö\n", "zwö\n"]])

    @proves()
    def test_script_reads_writes_and_watches(self):
        lines, _ = self.script("""
            const kube = cluster.kube;
            function map(data) { return {apiVersion: "v1", kind: "ConfigMap", metadata: {name: "m"}, data: data}; }
            function code(call) { try { call(); } catch (error) { return error.code; } }
            kube.apply(map({a: "1"}), {dryRun: true});
            print(code(() => kube.get("cm", "m")), code(() => kube.list("nothing")),
                code(() => kube.list("pods", {lable: "a"})), code(() => kube.scale("rc", "r", 0.5)),
                code(() => kube.apply(Object.assign(map({}), {dta: 1}))));
            print(kube.apply("{apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {a: x}}\\n---\\n" + args[0])
                .map(object => object.kind));
            kube.scale("rc", "e-1", 0);
            print(kube.get("ReplicationController", "e-1").spec.replicas, code(() => kube.apply(args[0])),
                kube.list("rc", {labelSelector: "app=e-1", allNamespaces: true}).length);
            const watch = kube.watch("configmaps", function (event) {
                print(event.type, event.object.data);
                if (event.type === "ADDED")
                    kube.apply(map({b: "y"}));
                else if (event.type === "MODIFIED")
                    kube.remove("cm", "m");
                else
                    watch.stop();
            }, {fieldSelector: "metadata.name=m"});""", json.dumps(controller("e", "1", replicas=1)))
        self.assertEqual(lines, ["kube.NotFound bad_input bad_input bad_input kube.BadRequest",
                                 '["ConfigMap","ReplicationController"]', "0 kube.Conflict 1",
                                 'ADDED {"a":"x"}', 'MODIFIED {"b":"y"}', 'DELETED {"b":"y"}'])

    @proves()
    def test_script_has_the_role_of_its_user(self):
        lines, _ = self.script("""
            print(cluster.kube.get("ns", "default").status.phase);
            [() => cluster.kube.list("secrets"), () => cluster.kube.exec("any", ["true"])].forEach(function (call) {
                try { call(); } catch (error) { print(error.code); }
            });""", role="viewer")
        self.assertEqual(lines, ["Active", "kube.Forbidden", "kube.Forbidden"])

    @proves()
    def test_the_example_waits_for_its_rollout(self):
        run = self.cluster.ctl("run", os.path.join(SOURCE, "resources/scripts/examples/deploy.js"),
                               "example", IMAGE, "1", "sleep", "1000", timeout=240)
        self.assertEqual(run.stdout, "example: 1 of 1 replicas are available\n")
        self.assertEqual(list(map(is_ready, self.api.list("Pod", labelSelector="app=example"))), [True])


if __name__ == "__main__":
    main()
