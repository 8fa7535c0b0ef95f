// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/kubeconfig.h"

#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Only parses, because using a context would read the files that it names.
Finding readKubeconfig(const QByteArray &input)
{
    const auto config = kubeclient::Kubeconfig::parse(input, {});
    if (!config)
        return {{}, config.error().code.toUtf8()};
    QByteArray way;
    for (const auto &context : config->contexts.mid(0, 4)) {
        const bool hasPlugin = !context.user.value("exec").toObject().isEmpty();
        if (hasPlugin && kubeclient::contextTransport(context))
            return {"a plug-in is accepted without confirmation", {}};
        way += char('0' + int(hasPlugin) + 2 * int(context.server().isEmpty()));
    }
    return {{}, way};
}

QByteArrayList kubeconfigSeeds()
{
    return {QByteArray(
        "current-context: c\ncontexts:\n- name: c\n  context: {cluster: k, user: u, namespace: n}\n"
        "clusters:\n- name: k\n  cluster: {server: 'https://127.0.0.1:1'}\n"
        "users:\n- name: u\n  user:\n    exec: {command: x, args: [a b], env: [{name: A, value: "
        "b}]}\n")};
}

} // namespace

Target kubeconfigTarget()
{
    return {"kubeconfig", kubeconfigSeeds, readKubeconfig};
}

} // namespace qd::fuzz
