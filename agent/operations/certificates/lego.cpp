// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/certificates/lego.h"

#include "agent/operations/certificates/dns_api.h"
#include "shared/base/effect.h"
#include "shared/base/retry_after.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"
#include "shared/net/http/server.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/text_file.h"

#include <QDeadlineTimer>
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

QStringList environmentOf(const QString &directory, const api::IssuerSettings &settings)
{
    QStringList environment{"HOME=" + directory};
    for (const auto &[name, value] : settings.dnsCredentials.asKeyValueRange())
        environment << name + u'=' + value;
    for (const char *name : {"PATH", "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"}) {
        if (qEnvironmentVariableIsSet(name))
            environment << QString(name) + u'=' + qEnvironmentVariable(name);
    }
    return environment;
}

/// The runs of lego for one certificate, in a directory that lasts as long as this. It blocks.
class Order {
public:
    Order(QString program, QString directory, const Issuer &issuer, const CancelFlag &cancelled)
        : m_program(std::move(program))
        , m_directory(std::move(directory))
        , m_settings(issuer.settings)
        , m_key(issuer.accountKey.toLatin1())
        , m_cancelled(cancelled)
        , m_deadline(m_settings.dnsProvider.isEmpty() ? kHttpOrderTimeoutMs : kDnsOrderTimeoutMs)
    {
    }
    ~Order() { QDir(m_directory).removeRecursively(); }
    Q_DISABLE_COPY_MOVE(Order)

    Result<security::WebCertificate> obtain(const QStringList &hosts);

private:
    Result<os::Output> execute(const QStringList &words) const;
    Result<void> lego(const QStringList &command, QStringList options) const;
    QStringList runOptions(const QStringList &hosts) const;
    Result<void> writeAccount() const;
    Result<void> registerAccount() const;
    QString retryHint(const QString &failure) const;

    QString m_program;
    QString m_directory;
    api::IssuerSettings m_settings;
    QByteArray m_key;
    const CancelFlag &m_cancelled;
    QDeadlineTimer m_deadline;
    bool m_isVersion5 = false;
};

Result<os::Output> Order::execute(const QStringList &words) const
{
    const bool isLego = words.first() == m_program;
    QStringList environment =
        environmentOf(m_directory, isLego ? m_settings : api::IssuerSettings());
    if (!m_settings.serverCa.isEmpty())
        environment << (isLego ? "LEGO_CA_CERTIFICATES=" : "CURL_CA_BUNDLE=") + m_directory +
                           "/server-ca.pem";
    int pid = 0;
    // Unlike a timeout, this keeps the log: newer versions of lego sleep through a rate limit.
    const auto check = [&] {
        if (isLego && pid > 0 && m_deadline.hasExpired())
            kill(std::exchange(pid, 0), SIGKILL);
        return m_cancelled ? fail(code::cancelled, "Cancelled") : Result<void>();
    };
    return os::runBlocking(
        {.arguments = words,
         .input = words.contains(u"keyrollover") ? "y\n" : "",
         .environment = environment,
         .directory = m_directory,
         .closesDescriptors = true,
         .childSetup = [] { prctl(PR_SET_PDEATHSIG, SIGKILL); },
         .started = [&pid](int child) { pid = child; },
         .check = check});
}

Result<void> Order::lego(const QStringList &command, QStringList options) const
{
    options << "--path=" + m_directory << "--server=" + m_settings.server
            << "--email=" + m_settings.email << "--key-type=ec256";
    QD_TRY_ASSIGN(
        run, execute(
                 m_isVersion5 ? QStringList{m_program, "--log.format=json"} + command + options
                              : QStringList{m_program} + options + command));
    if (run->exitCode == 0)
        return {};
    const QString failure = (m_deadline.hasExpired() ? "lego timed out: " : "lego failed: ") +
                            legoFailure(run->output + run->errors, m_settings);
    if (failure.contains(u"unrecognized DNS provider"))
        return fail(
            code::unsupported,
            m_program + " has no DNS provider \"" + m_settings.dnsProvider +
                "\". Debian's build omits some that it lists; put a release of lego 4 or "
                "5 in /usr/local/bin on every voter, or use exec or httpreq");
    if (failure.contains(u"credentials information are missing"))
        return fail(code::unsupported, failure);
    return fail(code::io, failure + retryHint(failure));
}

/// lego does not print the Retry-After header, so this repeats the request once, without a body.
QString Order::retryHint(const QString &failure) const
{
    const Throttling throttling = throttlingOf(failure);
    if (throttling.cause == Throttling::Cause::None || throttling.untilMs)
        return {};
    static const QRegularExpression post(R"(POST (?::: )?(https://\S+))");
    const QString url = post.match(failure).captured(1);
    QStringList words{"curl", "--disable", "--silent",  "--globoff",   "--max-time",
                      "10",   "--output",  "/dev/null", "--write-out", "%header{retry-after}"};
    if (url.startsWith(m_settings.server.section(u'/', 0, 2) + u'/'))
        words += {"--header", "Content-Type: application/jose+json", "--data", "", url};
    else
        words << m_settings.server;
    const auto run = execute(words);
    const QDateTime now = QDateTime::currentDateTimeUtc();
    const auto seconds =
        run ? retryAfterSeconds(QString::fromLatin1(run->output), now) : std::nullopt;
    return seconds ? " (retry after " + now.addSecs(*seconds + 1).toString(Qt::ISODate) + u')'
                   : QString();
}

QStringList Order::runOptions(const QStringList &hosts) const
{
    QStringList words{"--accept-tos", m_isVersion5 ? "--cert.name=issued" : "--filename=issued"};
    for (const QString &host : hosts)
        words << "--domains=" + host;
    if (m_settings.dnsProvider.isEmpty()) // the web root only keeps lego from opening a port
        words += {"--http", "--http.webroot=" + m_directory};
    else
        words << "--dns=" + m_settings.dnsProvider;
    for (const QString &resolver : m_settings.dnsResolvers)
        words << "--dns.resolvers=" + resolver;
    if (m_isVersion5 && !m_settings.dnsProvider.isEmpty()) // as in version 4
        words << "--dns.propagation.disable-rns";
    if (m_settings.skipPropagationCheck)
        words << (m_isVersion5 ? "--dns.propagation.disable-ans" : "--dns.disable-cp");
    return words;
}

/// Without an account file, lego 4 registers the key, which finds an existing account too. lego 5
/// would replace the key; with a file that has no registration, it looks the account up.
Result<void> Order::writeAccount() const
{
    const QString &email = m_settings.email;
    const QString server = m_settings.server.section(u'/', 2, 2).replace(u':', u'_');
    const QString keys =
        m_directory + "/accounts/" + server + u'/' + email + (m_isVersion5 ? "" : "/keys");
    QD_TRY(makeDirectory(keys));
    if (m_isVersion5)
        QD_TRY(appendToFile(
            keys + "/account.json", compactJson(QJsonObject{{"id", email}, {"email", email}})));
    return appendToFile(keys + u'/' + email + ".key", m_key);
}

/// lego 5 registers only a key that it has generated, but the ingress needs the issuer's.
Result<void> Order::registerAccount() const
{
    if (!QDir(m_directory + "/accounts").removeRecursively())
        return fail(code::io, "Cannot remove the accounts in " + m_directory);
    QD_TRY(appendToFile(m_directory + "/account.key", m_key));
    QD_TRY(lego({"accounts", "register"}, {"--accept-tos"}));
    return lego({"accounts", "keyrollover"}, {"--private-key=account.key"});
}

Result<security::WebCertificate> Order::obtain(const QStringList &hosts)
{
    if (!QDir(m_directory).removeRecursively())
        return fail(code::io, "Cannot remove " + m_directory);
    QD_TRY(makeDirectory(m_directory));
    QD_TRY(appendToFile(m_directory + "/server-ca.pem", m_settings.serverCa.toUtf8()));
    // Debian's build reports no version.
    QD_TRY_ASSIGN(help, execute({m_program, "run", "--help"}));
    m_isVersion5 = help->output.contains("--cert.name");
    QD_TRY(writeAccount());
    auto done = lego({"run"}, runOptions(hosts));
    if (!done && m_isVersion5 && done.error().text().contains(u"acme:error:accountDoesNotExist"))
        done = registerAccount().and_then([&] { return lego({"run"}, runOptions(hosts)); });
    QD_TRY(done);
    const QString stem = m_directory + "/certificates/issued";
    QD_TRY_ASSIGN(chain, readFileBytes(stem + ".crt", security::kMaxWebPemBytes));
    QD_TRY_ASSIGN(key, readFileBytes(stem + ".key", security::kMaxWebPemBytes));
    return security::readWebCertificate(*chain, *key);
}

Task<security::WebCertificate>
orderWithFallback(QString program, QString directory, Issuer issuer, QStringList hosts)
{
    const auto orderWith = [&](const QString &lego) {
        return onWorker<security::WebCertificate>([=](const CancelFlag &cancelled) {
            return Order(lego, directory, issuer, cancelled).obtain(hosts);
        });
    };
    const auto ordered = co_await orderWith(program);
    if (ordered || ordered.error().code != code::unsupported)
        co_return ordered;
    // lego could not set the provider up, so it has read only the CA's directory.
    api::IssuerSettings &settings = issuer.settings;
    auto dns = dnsApi(settings.dnsProvider, settings.dnsCredentials);
    if (!dns && dns.error().code == code::unsupported) {
        const QString stable = os::findProgram("lego-stable");
        if (stable.isEmpty() || !ordered.error().text().contains(u"has no DNS provider"))
            co_return ordered;
        co_return co_await orderWith(stable);
    }
    QD_CO_TRY(dns);
    dns->environment = environmentOf(directory, settings);
    dns->directory = directory;
    const QString secret = u'/' + randomHex(16); // any local user can connect
    http::Server server([&](const http::Request &request, const http::Answer &answer) {
        if (sha256Hex(request.path.toByteArray().left(secret.size())) !=
            sha256Hex(secret.toUtf8())) {
            answer.send(http::text(404, "Not found"));
            return;
        }
        const bool adds = request.path.endsWith("/present");
        onWorker<void>(std::bind_front(changeTxt, *dns, adds, request.body.toByteArray()))
            .spawn(&server, [answer](const Result<void> &done) {
                answer.send(
                    done ? http::Response() : http::text(502, done.error().text().toUtf8()));
            });
    });
    QD_CO_TRY(server.listen(QHostAddress::LocalHost, 0));
    auto &variables = settings.dnsCredentials;
    const QString timeout = settings.dnsProvider.toUpper() + "_PROPAGATION_TIMEOUT";
    variables["HTTPREQ_PROPAGATION_TIMEOUT"] = variables.value(timeout, "900");
    variables["HTTPREQ_HTTP_TIMEOUT"] = "300";
    variables["HTTPREQ_ENDPOINT"] = "http://127.0.0.1:" + QString::number(server.port()) + secret;
    settings.dnsProvider = "httpreq";
    co_return co_await orderWith(program);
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
    return orderWithFallback(program, directory, issuer, hosts);
}

QString legoFailure(const QByteArray &log, const api::IssuerSettings &settings)
{
    QString text = QString::fromUtf8(log);
    // lego 5 logs JSON.
    if (const auto entry = parseJsonDocument(text.trimmed().section(u'\n', -1).toUtf8());
        entry && entry->object().contains(u"level"))
        text = (*entry)[u"error"].toString((*entry)[u"msg"].toString());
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
