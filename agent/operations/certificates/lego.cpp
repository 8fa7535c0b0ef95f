// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/certificates/lego.h"

#include "shared/async/file_worker.h"
#include "shared/base/effect.h"
#include "shared/base/visible.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QRegularExpression>
#include <QUrl>
#include <csignal>
#include <sys/prctl.h>

namespace qd::certificates {
namespace {

/// Some DNS providers take many minutes to publish a record.
constexpr int kDnsOrderTimeoutMs = 30 * 60'000;
constexpr int kHttpOrderTimeoutMs = 4 * 60'000;
constexpr qsizetype kMaxFailureLength = 800;
/// Shorter values are settings such as timeouts, and hiding them would garble the message.
constexpr qsizetype kMinCredentialLength = 4;

os::Command legoCommand(
    const QString &program, const QString &directory, const api::IssuerSettings &settings,
    const QStringList &hosts)
{
    const bool usesHttp = settings.dnsProvider.isEmpty();
    QStringList words{
        program,
        "--path=" + directory,
        "--server=" + settings.server,
        "--email=" + settings.email,
        "--accept-tos",
        "--key-type=ec256",
        "--filename=issued"};
    for (const QString &host : hosts)
        words << "--domains=" + host;
    if (usesHttp) // the web root only keeps lego from opening a port
        words << "--http"
              << "--http.webroot=" + directory;
    else
        words << "--dns=" + settings.dnsProvider;
    for (const QString &resolver : settings.dnsResolvers)
        words << "--dns.resolvers=" + resolver;
    if (settings.skipPropagationCheck)
        words << "--dns.disable-cp";
    words << "run";

    QStringList environment{"HOME=" + directory};
    for (const auto &[name, value] : settings.dnsCredentials.asKeyValueRange())
        environment << name + u'=' + value;
    for (const char *name : {"PATH", "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"}) {
        if (qEnvironmentVariableIsSet(name))
            environment << QString(name) + u'=' + qEnvironmentVariable(name);
    }
    if (!settings.serverCa.isEmpty())
        environment << "LEGO_CA_CERTIFICATES=" + directory + "/server-ca.pem";
    return {
        .arguments = words,
        .timeoutMs = usesHttp ? kHttpOrderTimeoutMs : kDnsOrderTimeoutMs,
        .environment = environment,
        .directory = directory,
        .closesDescriptors = true,
        .childSetup = [] { prctl(PR_SET_PDEATHSIG, SIGKILL); }};
}

/// With a key but no account file, lego registers the key, which finds an existing account too.
Result<void> prepareAccount(const QString &directory, const Issuer &issuer)
{
    const api::IssuerSettings &settings = issuer.settings;
    const QString server = settings.server.section(u'/', 2, 2).replace(u':', u'_');
    const QString keys = directory + "/accounts/" + server + u'/' + settings.email + "/keys";
    if (!QDir(directory).removeRecursively())
        return fail(code::io, "Cannot remove " + directory);
    QD_TRY(makeDirectory(keys));
    QD_TRY(appendToFile(directory + "/server-ca.pem", settings.serverCa.toUtf8()));
    return appendToFile(keys + u'/' + settings.email + ".key", issuer.accountKey.toLatin1());
}

Result<security::WebCertificate> order(const os::Command &command, const Issuer &issuer)
{
    const auto cleanUp = qScopeGuard([&] { QDir(command.directory).removeRecursively(); });
    QD_TRY(prepareAccount(command.directory, issuer));
    QD_TRY_ASSIGN(run, os::runBlocking(command));
    if (run->exitCode != 0)
        return fail(
            code::io, "lego failed: " + legoFailure(run->output + run->errors, issuer.settings));
    const QString stem = command.directory + "/certificates/issued";
    QD_TRY_ASSIGN(chain, readFileBytes(stem + ".crt", security::kMaxWebPemBytes));
    QD_TRY_ASSIGN(key, readFileBytes(stem + ".key", security::kMaxWebPemBytes));
    return security::readWebCertificate(*chain, *key);
}

} // namespace

Result<QString> requireProgram(const QString &name, const QString &nodeName)
{
    if (const QString path = os::findProgram(name); !path.isEmpty())
        return path;
    return fail(
        code::notFound,
        QStringLiteral("%1 is not installed on %2; run apt install %1 there").arg(name, nodeName));
}

QD_EFFECT Task<security::WebCertificate> runLego(
    const QString &program, const QString &directory, const Issuer &issuer,
    const QStringList &hosts)
{
    const os::Command prepared = legoCommand(program, directory, issuer.settings, hosts);
    return onWorker<security::WebCertificate>([prepared, issuer](const CancelFlag &cancelled) {
        os::Command command = prepared;
        command.check = [&cancelled] {
            return cancelled ? fail(code::cancelled, "Cancelled") : Result<void>();
        };
        return order(command, issuer);
    });
}

QString legoFailure(const QByteArray &log, const api::IssuerSettings &settings)
{
    QString text = QString::fromUtf8(log);
    QStringList secrets = settings.dnsCredentials.values();
    std::ranges::sort(secrets, std::greater(), [](const QString &each) { return each.size(); });
    for (const QString &secret : std::as_const(secrets)) {
        if (secret.size() >= kMinCredentialLength)
            text.replace(secret, "***")
                .replace(QString::fromLatin1(QUrl::toPercentEncoding(secret)), "***");
    }
    // Providers may put a part of a credential into a URL's query.
    static const QRegularExpression query(R"(\?[^\s"]+)");
    static const QRegularExpression timestamp(R"((?m)^\d{4}/\d\d/\d\d [\d:]{8} )");
    return visible(text.split(timestamp).last().remove(query).simplified().left(kMaxFailureLength));
}

} // namespace qd::certificates
