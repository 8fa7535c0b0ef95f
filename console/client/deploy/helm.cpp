// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "console/client/kube/open_context.h"
#include "console/client/session/kube_access.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/os/file_descriptor.h"
#include "shared/os/process.h"

#include <QProcessEnvironment>
#include <fcntl.h>
#include <sys/mman.h>

namespace qd::deploy {

using kube::stringAt;

Task<QByteArray> runHelm(session::Client &session, Application release, QStringList arguments)
{
    QD_CO_TRY(require(!os::findProgram("helm").isEmpty(), "Cannot find helm in PATH; install it"));
    QD_CO_TRY(require(kube::isDnsSubdomain(release.name), "Invalid name; use a-z, 0-9 and -"));
    os::Command command{{"helm", "--namespace=" + release.ns}, 15 * 60'000};
    command.input = stringAt(release.input, "values").toUtf8();
    command.environment = QProcessEnvironment::systemEnvironment().toStringList();
    command.environment->removeIf([](const QString &variable) { // they would redirect it
        return variable.startsWith(u"HELM_KUBE") || variable.startsWith(u"HELM_DRIVER");
    });
    const FileDescriptor file(
        memfd_create("kubeconfig", MFD_CLOEXEC)); // keeps the key off the disk
    if (const auto context = kubeclient::openContextOf(session)) {
        command.arguments << "--kubeconfig=" + context->path << "--kube-context=" + context->name;
    } else {
        QD_CO_TRY_ASSIGN(access, co_await fromFuture(session::kubeAccess(session)));
        QD_CO_TRY(require(!access->tunnel, "helm cannot use this profile's jump host"));
        const QByteArray config =
            "current-context: c\ncontexts: [{name: c, context: {cluster: c, user: c}}]\n"
            "clusters: [{name: c, cluster: {server: 'https://" +
            formatHostPort(access->host, access->port).toUtf8().replace('\'', "''") +
            "', certificate-authority-data: " + access->authorityPem.toBase64() +
            "}}]\nusers: [{name: c, user: {client-key-data: " + access->keyPem.toBase64() +
            ", client-certificate-data: " + access->certificatePem.toBase64() + "}}]\n";
        if (::write(file.get(), config.constData(), size_t(config.size())) != config.size())
            co_return fail(code::io, "Cannot pass the credentials to helm: " + qt_error_string());
        command.childSetup = [descriptor = file.get()] { ::fcntl(descriptor, F_SETFD, 0); };
        command.arguments << "--kubeconfig=/proc/self/fd/" + QString::number(file.get())
                          << "--kube-tls-server-name=" + access->serverName;
    }
    command.arguments += arguments;
    QD_CO_TRY_ASSIGN(ran, co_await os::run(command));
    QD_CO_TRY(require(ran->exitCode == 0, "helm: " + QString::fromUtf8(ran->errors).trimmed()));
    co_return ran->output;
}

QStringList helmUpgrade(const Application &release)
{
    return QString("upgrade --install --create-namespace --reset-values -f - -o json").split(u' ')
           << "--version=" + stringAt(release.input, "version") << "--" << release.name
           << stringAt(release.input, "chart");
}

Task<Plan> planHelm(session::Client &session, Application release)
{
    QD_CO_TRY(require(!stringAt(release.input, "chart").isEmpty(), "Enter a chart"));
    QStringList arguments = helmUpgrade(release);
    arguments.insert(1, "--dry-run=server");
    QD_CO_TRY_ASSIGN(output, co_await runHelm(session, release, arguments));
    QD_CO_TRY_ASSIGN(json, kube::parseJsonObject(output->mid(output->indexOf('{'))));
    QD_CO_TRY_ASSIGN(rendered, decodeRelease(*json));
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    QD_CO_TRY_ASSIGN(history, co_await revisions(client, release));
    release.input["version"] = rendered->input["version"];
    Plan result{release, compare(history->value(0).application.objects, rendered->objects)};
    QD_CO_TRY_ASSIGN(kept, co_await keptSecrets(client, release));
    result.warnings += replacedSecretWarnings(*kept, rendered->objects);
    for (const QJsonObject &hook : kube::objectsAt(*json, "hooks"))
        result.warnings += "The chart also has the hook " + stringAt(hook, "name");
    co_return result;
}

} // namespace qd::deploy
