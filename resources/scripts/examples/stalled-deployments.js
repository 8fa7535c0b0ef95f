// SPDX-License-Identifier: GPL-3.0-or-later
// An alert rule for Deployments whose rollout has not finished after some seconds (default 300).
// As an automation, it sends its alerts to the cluster's receivers.
//
//   qdctl automation create stalled stalled-deployments.js --always --role viewer [SECONDS]

function progressOf({ metadata, spec, status }) {
    const [replicas, updated, available] =
        [status?.replicas ?? 0, status?.updatedReplicas ?? 0, status?.availableReplicas ?? 0];
    return {
        name: `${metadata.namespace}/${metadata.name}`,
        isComplete: spec.paused || [replicas, updated, available].every(n => n === spec.replicas),
        text: `${updated} of ${spec.replicas} pods are updated, and ${available} available`
    };
}

const holdSeconds = Number(args[0] ?? 300);
registerAlert({
    title: "Deployment stalled",
    source: () => cluster.kube.list("deployments", { allNamespaces: true }).map(progressOf),
    severity: "error",
    holdSeconds,
    intervalSeconds: Math.min(10, holdSeconds),
    when: deployment => !deployment.isComplete,
    message: deployment => deployment.text
});
