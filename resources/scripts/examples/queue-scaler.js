// SPDX-License-Identifier: GPL-3.0-or-later
// Scales a Deployment on the length of a queue. URL must return JSON with the field "messages", as
// RabbitMQ's /api/queues/VHOST/NAME does.
//
//   qdctl automation create scaler queue-scaler.js --always --allow-net mq.example.org \
//       DEPLOYMENT URL [PER_POD [MAX [SECONDS]]]

const [name, url, ...numbers] = args;
const [perPod = 100, maximum = 10, seconds = 15] = numbers.map(Number);
if (!url) {
    print("usage: queue-scaler.js DEPLOYMENT URL [PER_POD [MAX [SECONDS]]]");
    exit(2);
}

async function adjust() {
    const response = await fetch(url, { signal: AbortSignal.timeout(10_000) });
    const messages = response.ok ? (await response.json()).messages : undefined;
    if (!Number.isFinite(messages))
        throw new Error(`${url} gave no queue length (status ${response.status})`);
    const replicas = Math.min(maximum, Math.max(1, Math.ceil(messages / perPod)));
    if (cluster.kube.get("deployment", name).spec.replicas === replicas)
        return;
    cluster.kube.scale("deployment", name, replicas);
    print(`${messages} messages: scaled ${name} to ${replicas}`);
}

// An error ends the run. The cluster then reports it, and starts another.
for (;;) {
    await adjust();
    await new Promise(resolve => setTimeout(resolve, seconds * 1000));
}
