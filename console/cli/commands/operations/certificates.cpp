// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/certificates.h"
#include "console/cli/core/workload_output.h"
#include "shared/base/invalid.h"
#include "shared/formats/unitfile/environment.h"
#include "shared/os/text_file.h"

namespace qd::cli {
namespace {

constexpr qsizetype kMaxIssuerFileBytes = 64 << 10;

Result<QMap<QString, QString>> readDnsCredentials(const QString &path)
{
    QD_TRY_ASSIGN(text, readTextFileOrStdin(path, kMaxIssuerFileBytes));
    QStringList assignments;
    int number = 0;
    for (const QByteArray &line : text->split('\n')) {
        ++number;
        if (line.trimmed().isEmpty() || line.trimmed().startsWith('#'))
            continue;
        const QStringList parsed = unitfile::parseEnvironmentFile(line);
        if (!unitfile::isAssignment(parsed.value(0)))
            return invalid(path + QStringLiteral(", line %1: expected NAME=VALUE").arg(number));
        assignments += parsed;
    }
    return unitfile::environmentMap(assignments);
}

Result<api::IssuerSettings> issuerSettingsOf(const Values &values)
{
    api::IssuerSettings settings{
        .kind = values.text("KIND"),
        .server = values.text("server"),
        .email = values.text("email"),
        .acceptTerms = values.has("accept-terms"),
        .dnsProvider = values.text("dns"),
        .dnsResolvers = values.all("dns-resolver"),
        .skipPropagationCheck = values.has("skip-propagation-check")};
    if (values.has("server-ca")) {
        QD_TRY_ASSIGN(pem, readTextFile(values.text("server-ca"), kMaxIssuerFileBytes));
        QD_TRY(require(!pem->isEmpty(), values.text("server-ca") + " is empty"));
        settings.serverCa = QString::fromUtf8(*pem);
    }
    if (values.has("dns-credentials")) {
        QD_TRY_ASSIGN(credentials, readDnsCredentials(values.text("dns-credentials")));
        settings.dnsCredentials = *credentials;
    }
    return settings;
}

void showOrSetIssuer(Invocation &run)
{
    const auto print = [&run](const CertificateIssuer &issuer) {
        QString text = "Issuer: " + issuer.kind;
        if (issuer.kind == u"acme")
            text += "\nServer: " + issuer.server + "\nEmail: " + issuer.email + "\nChallenges: " +
                    (issuer.dnsProvider.isEmpty() ? "HTTP" : "DNS, with " + issuer.dnsProvider);
        run.succeed(codec::toJson(issuer), text);
    };
    if (!run.values().has("KIND")) {
        for (const Option &option : run.applet().options) {
            if (run.values().has(option.name))
                return run.wrongUsage("--" + option.name + " needs the kind acme");
        }
        return run.then(run.call(api::kCertificateGetIssuer), print);
    }
    const auto settings = issuerSettingsOf(run.values());
    if (!settings)
        return run.fail(settings.error());
    const session::CallOptions patient{60'000, {}}; // the agent tries the DNS provider
    run.then(run.call(api::kCertificateSetIssuer, *settings, patient), print);
}

void exportIssuerCa(Invocation &run)
{
    run.then(run.call(api::kCertificateGetIssuer), [&run](const CertificateIssuer &issuer) {
        if (issuer.caCertificate.isEmpty())
            return run.fail(
                {code::notFound, "There is no CA yet; run qdctl certificate issuer cluster"});
        run.succeed({{"caCertificate", issuer.caCertificate}}, issuer.caCertificate.trimmed());
    });
}

void listTlsCertificates(Invocation &run)
{
    run.then(run.call(api::kCertificateList), [&run](const api::Items<TlsCertificate> &list) {
        using State = TlsCertificate::State;
        const auto shown = [](const QDateTime &time) {
            return time.toLocalTime().toString("yyyy-MM-dd HH:mm");
        };
        Table table({"SECRET", "HOSTS", "ISSUER", "STATE", "EXPIRES", "NEXT ATTEMPT", "MESSAGE"});
        for (const TlsCertificate &row : list.items) {
            const bool isBad = row.state == State::Failed || row.state == State::Expired;
            const Cell state(
                codec::toJson(row).value("state").toString().toLower(), row.state == State::Valid
                                                                            ? Tone::Good
                                                                        : isBad ? Tone::Bad
                                                                                : Tone::Warning);
            table.add(
                {row.id, row.hosts.join(u','), row.issuer, state, shown(row.expires),
                 shown(row.nextAttempt), row.message});
        }
        if (run.json())
            run.out().json({{"items", jsonArrayOf(list.items)}});
        else if (table.isEmpty())
            run.out().note("No route names a TLS Secret, or the ingress is off.");
        else
            table.print(run.out());
        run.finish();
    });
}

void renewTlsCertificate(Invocation &run)
{
    const QString name = run.values().text("SECRET");
    run.then(run.call(api::kCertificateRenew, {name}), [&run, name] {
        run.succeed(
            {{"requested", name}}, "Renewal requested. For the result, run qdctl certificate list");
    });
}

} // namespace

QD_COMMAND(645)
QList<Applet> tlsCertificateApplets()
{
    Applet issuer;
    issuer.words = QStringList{"certificate", "issuer"};
    issuer.summary = "Show or set the issuer of the ingress's certificates.";
    issuer.details = "The issuer creates and renews the missing TLS Secrets of routes. The options "
                     "are for acme, and replace all earlier ones.";
    issuer.arguments = {{"KIND", "acme, cluster or none", Argument::Count::Optional}};
    issuer.options = {
        singleOption("server", "URL", "the ACME directory"),
        singleOption("email", "ADDRESS", "the account's contact"),
        {"accept-terms", {}, "agree to the CA's terms of service"},
        singleOption("server-ca", "FILE", "the CA of a private ACME server"),
        singleOption("dns", "PROVIDER", "use DNS challenges; see lego dnshelp"),
        singleOption("dns-credentials", "FILE", "the provider's NAME=VALUE lines; - is stdin"),
        {"dns-resolver", "HOST:PORT", "look up records there; may be repeated"},
        {"skip-propagation-check", {}, "do not query the authoritative name servers"}};
    issuer.examples = QStringList{"qdctl certificate issuer", "qdctl certificate issuer cluster"};
    issuer.run = showOrSetIssuer;

    Applet ca;
    ca.words = QStringList{"certificate", "ca"};
    ca.summary = "Print the CA certificate of the cluster's own issuer.";
    ca.examples = QStringList{"qdctl certificate ca"};
    ca.run = exportIssuerCa;

    Applet list;
    list.words = QStringList{"certificate", "list"};
    list.summary = "List the certificates that routes name.";
    list.examples = QStringList{"qdctl certificate list"};
    list.run = listTlsCertificates;

    Applet renew;
    renew.words = QStringList{"certificate", "renew"};
    renew.summary = "Renew a certificate now, or retry after a failure.";
    renew.arguments = {{"SECRET", "[NAMESPACE/]NAME"}};
    renew.examples = QStringList{"qdctl certificate renew shop/web-tls"};
    renew.run = renewTlsCertificate;
    return {issuer, ca, list, renew};
}

} // namespace qd::cli
