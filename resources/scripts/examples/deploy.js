// SPDX-License-Identifier: GPL-3.0-or-later
// Creates or updates a Deployment and waits for its rollout. Raises an alert for each pod that
// cannot start.
//
//   qdctl run deploy.js web busybox:latest 2 httpd -f

const name = args[0];
if (args.length < 2) {
    print("usage: qdctl run deploy.js NAME IMAGE [REPLICAS [COMMAND...]]");
    exit(2);
}
const replicas = Number(args[2] || 1);
const labels = { app: name };
const container = {
    name: name, image: args[1], imagePullPolicy: "IfNotPresent", command: Array.from(args).slice(3)
};
const generation = cluster.kube.apply({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: name },
    spec: {
        replicas: replicas,
        selector: { matchLabels: labels },
        template: { metadata: { labels: labels }, spec: { containers: [container] } }
    }
}, { force: true }).metadata.generation;

const reported = new Set();
cluster.kube.watch("pods", function (event) {
    const reason = event.object.status.containerStatuses?.[0].state.waiting?.reason ?? "";
    const problem = event.object.metadata.name + ": " + reason;
    if (/Err|BackOff/.test(reason) && !reported.has(problem)) {
        reported.add(problem);
        alert(problem);
    }
}, { labelSelector: "app=" + name });

cluster.kube.watch("deployments", function (event) {
    const status = event.object.status;
    if (event.type === "DELETED") {
        alert(name + " was deleted");
        exit(1);
    }
    if (!(status.observedGeneration >= generation))
        return;
    const counts = [status.replicas, status.updatedReplicas, status.availableReplicas];
    if (counts.every(function (count) { return (count || 0) === replicas; })) {
        print(name + ": " + replicas + " of " + replicas + " replicas are available");
        exit(0);
    }
    if (JSON.stringify(status.conditions || []).includes("ProgressDeadlineExceeded")) {
        alert(name + " exceeded its progress deadline");
        exit(1);
    }
}, { fieldSelector: "metadata.name=" + name });
