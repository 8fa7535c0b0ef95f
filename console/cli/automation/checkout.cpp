// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/automation/checkout.h"

#include "console/client/applications/git.h"
#include "console/client/kube/http_transport.h"
#include "console/client/session/kube_access.h"
#include "shared/formats/kube/application.h"
#include "shared/os/files.h"
#include "shared/os/process.h"

#include <QDir>
#include <QProcessEnvironment>

namespace qd::cli {
namespace {

constexpr int kCloneTimeoutMs = 300'000;

QStringList gitEnvironment(const automations::Job &job)
{
    QStringList variables = QProcessEnvironment::systemEnvironment().toStringList();
    variables << "GIT_TERMINAL_PROMPT=0"
              << "GIT_ALLOW_PROTOCOL=http:https";
    if (job.definition.file == applications::kFollowerFile) { // it must not get root's logins
        variables.removeIf([](const QString &each) { return each.startsWith(u"HOME="); });
        variables << "HOME=/nonexistent";
    }
    if (!job.secrets.contains("SECRET_GIT_PASSWORD"))
        return variables;
    const QString login = job.secrets.value("SECRET_GIT_USERNAME", "git").trimmed() + u':' +
                          job.secrets.value("SECRET_GIT_PASSWORD").trimmed();
    // The header would also go to the target of a redirect.
    return variables << "GIT_CONFIG_COUNT=2"
                     << "GIT_CONFIG_KEY_0=http.extraHeader"
                     << "GIT_CONFIG_VALUE_0=Authorization: Basic " + login.toUtf8().toBase64()
                     << "GIT_CONFIG_KEY_1=http.followRedirects"
                     << "GIT_CONFIG_VALUE_1=false";
}

Task<QString> runGit(QStringList arguments, QStringList environment)
{
    const os::Command command{
        .arguments = QStringList{"git"} + arguments,
        .timeoutMs = kCloneTimeoutMs,
        .environment = environment};
    QD_CO_TRY_ASSIGN(result, co_await os::run(command));
    if (result->exitCode != 0)
        co_return fail(code::io, QString::fromUtf8(result->errors).simplified());
    co_return QString::fromUtf8(result->output).trimmed();
}

Task<kubeclient::Endpoint> tokenEndpoint(session::Client *client, QByteArray token)
{
    QD_CO_TRY_ASSIGN(access, co_await fromFuture(session::kubeAccess(*client)));
    QSslConfiguration tls;
    tls.setPeerVerifyMode(QSslSocket::VerifyPeer);
    tls.setCaCertificates(QSslCertificate::fromData(access->authorityPem));
    co_return kubeclient::Endpoint{
        .host = access->host,
        .port = access->port,
        .tls = tls,
        .serverName = access->serverName,
        .token = token};
}

kubeclient::Client authorsClient(session::Client *client, const automations::Job &follower)
{
    const QByteArray token = follower.definition.script.section(u'\n', 1, 1).toLatin1();
    return kubeclient::Client(
        token.isEmpty()
            ? kubeclient::sessionTransport(*client)
            : kubeclient::httpTransport([client, token] { return tokenEndpoint(client, token); }));
}

/// The clone sends a Secret's password to the author's URL, so the author must still have access.
Task<> checkAuthor(session::Client *client, automations::Job follower)
{
    const kubeclient::Client server = authorsClient(client, follower);
    for (const QString &secret : std::as_const(follower.definition.secrets)) {
        auto reading = server.get(
            kube::resourceOf(kube::Kind::Secret), secret.section(u'/', 0, 0),
            secret.section(u'/', 1));
        QD_CO_TRY(co_await reading);
    }
    co_return {};
}

} // namespace

Task<QStringList> deployCheckout(session::Client *client, automations::Job job, QString commit)
{
    const QStringList &words = job.definition.arguments;
    applications::Checkout checkout{
        words.value(0), words.value(1), words.value(2), QDir::cleanPath(job.checkout), commit};
    for (const auto &[name, value] : job.secrets.asKeyValueRange()) {
        if (name != u"SECRET_GIT_PASSWORD")
            checkout.variables.insert(name.section(u'_', 1), value);
    }
    const kubeclient::Client server = authorsClient(client, job);
    co_return co_await applications::deployCommit(server, checkout);
}

Task<QString> cloneRepository(session::Client *client, automations::Job job)
{
    if (job.definition.file == applications::kFollowerFile)
        QD_CO_TRY(co_await checkAuthor(client, job));
    if (os::findProgram("git").isEmpty())
        co_return fail(code::notFound, "Install the package git on " + job.run.nodeName);
    if (!QDir(job.checkout).removeRecursively())
        co_return fail(code::io, "Cannot remove " + job.checkout);
    QD_CO_TRY(makeDirectory(job.checkout));
    QStringList clone{"clone", "--quiet", "--depth=1"};
    if (!job.definition.gitRef.isEmpty())
        clone.append("--branch=" + job.definition.gitRef);
    if (job.definition.file == applications::kFollowerFile)
        clone << "--config=core.symlinks=false"
              << "--config=http.followRedirects=false";
    clone << "--" << job.definition.git << job.checkout;
    QD_CO_TRY(co_await runGit(clone, gitEnvironment(job)));
    const QStringList commit{"-C", job.checkout, "rev-parse", "HEAD"};
    co_return co_await runGit(commit, gitEnvironment(job));
}

} // namespace qd::cli
