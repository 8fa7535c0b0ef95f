// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/lock/reboot_lock.h"
#include "agent/update/tools/agent_call.h"
#include "agent/update/tools/commands.h"
#include "agent/update/tools/verb_table.h"
#include "shared/async/task.h"
#include "shared/net/http/client_tls.h"
#include "shared/net/http/network_reply.h"
#include "shared/options/go_parser.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"

#include <QCoreApplication>
#include <QJsonDocument>
#include <QNetworkAccessManager>
#include <QNetworkProxy>
#include <QRegularExpression>
#include <cstdio>
#include <unistd.h>

namespace qd::update::tools {
namespace {

constexpr int kEtcdRequestMs = 30'000;
constexpr qint64 kMaxEtcdResponseBytes = 4 << 20;

constexpr char kLocksmithUsage[] = R"(Usage: locksmithctl [FLAGS] COMMAND [ARGUMENT]

Commands:
  status               Print the free slots, the maximum and the holders
  lock [MACHINE-ID]    Take a slot for this or another machine
  unlock [MACHINE-ID]  Release a slot
  set-max N            Set the number of slots
  reboot               Take a slot, then drain and reboot this machine
  send-need-reboot     Act as if an update were waiting for a reboot
  help                 Print this text

Flags (also as LOCKSMITHCTL_ENDPOINT, LOCKSMITHCTL_ETCD_CAFILE and so on):
  -endpoint URL        etcd endpoints, repeated or separated by commas
  -group NAME          the lock group
  -etcd-cafile FILE, -etcd-certfile FILE, -etcd-keyfile FILE
  -etcd-username NAME, -etcd-password PASSWORD
  -debug               Print each request
  -version             Print the version
)";

const QList<options::Spec> kLocksmithFlags = {
    {"endpoint", true},
    {"group", true},
    {"etcd-cafile", true},
    {"etcd-certfile", true},
    {"etcd-keyfile", true},
    {"etcd-username", true},
    {"etcd-password", true},
    {"debug"},
    {"version"},
    {"help"},
    {"h"}};

using LocksmithFlags = QMap<QString, QString>;

bool isSwitchOn(const LocksmithFlags &flags, const char *name)
{
    return QStringList{"1", "t", "true"}.contains(flags.value(name), Qt::CaseInsensitive);
}

/// Where etcdctl would look, because a node's etcd API is not always on 127.0.0.1.
QString defaultEndpoints()
{
    for (const char *variable : {"ETCDCTL_ENDPOINTS", "ETCDCTL_PEERS"}) {
        if (!qEnvironmentVariableIsEmpty(variable))
            return qEnvironmentVariable(variable);
    }
    static const QRegularExpression line(
        QStringLiteral(R"(^\s*ETCDCTL_(?:ENDPOINTS|PEERS)=["']?([^"'\s]+))"),
        QRegularExpression::MultilineOption);
    const auto file = readTextFile(QStringLiteral("/etc/environment"), kMaxConfigFileBytes);
    const QString found = line.match(QString::fromUtf8(file.value_or(""))).captured(1);
    return found.isEmpty() ? QStringLiteral("http://127.0.0.1:2379,http://127.0.0.1:4001") : found;
}

/// The reads and writes of RebootLock, over the etcd v2 API.
class EtcdHttpStore final : public store::StoreClient {
public:
    EtcdHttpStore(LocksmithFlags flags, const QSslConfiguration &tls)
        : m_flags(std::move(flags))
        , m_endpoints(m_flags.value("endpoint").split(u',', Qt::SkipEmptyParts))
    {
        m_network.setProxy(QNetworkProxy::NoProxy);
        m_template.setSslConfiguration(tls);
        m_template.setTransferTimeout(kEtcdRequestMs);
        m_template.setAttribute(
            QNetworkRequest::RedirectPolicyAttribute, QNetworkRequest::SameOriginRedirectPolicy);
        m_template.setRawHeader("Content-Type", "application/x-www-form-urlencoded");
        const QString user = m_flags.value("etcd-username");
        const QByteArray credentials = (user + u':' + m_flags.value("etcd-password")).toUtf8();
        if (!user.isEmpty())
            m_template.setRawHeader("Authorization", "Basic " + credentials.toBase64());
    }

    void get(const store::GetRequest &request, store::EventHandler done) override
    {
        send("GET", pathOf(request.key) + "?quorum=true", {}, done);
    }
    void write(const store::WriteRequest &request, store::EventHandler done) override
    {
        const QByteArray condition = request.prevIndex > 0
                                         ? "?prevIndex=" + QByteArray::number(request.prevIndex)
                                         : "?prevExist=false";
        send(
            "PUT", pathOf(request.key) + condition, "value=" + request.value.toPercentEncoding(),
            done);
    }
    std::unique_ptr<store::Watch> watch(const store::WatchRequest &, store::WatchHandler) override
    {
        return nullptr;
    }
    Result<store::Event> getLocal(const store::GetRequest &) const override { return noReplica(); }
    Result<quint64> walkLocal(const store::GetRequest &, store::NodeVisitor &) const override
    {
        return noReplica();
    }
    Result<store::History> history(const QString &, bool) const override { return noReplica(); }
    bool isLeader() const override { return false; }

private:
    static tl::unexpected<Error> noReplica()
    {
        return fail(code::unsupported, QStringLiteral("no local replica"));
    }
    static QByteArray pathOf(const QString &key)
    {
        return "/v2/keys" + QUrl::toPercentEncoding(key, "/");
    }

    void send(
        const QByteArray &method, const QByteArray &path, const QByteArray &body,
        const store::EventHandler &done)
    {
        QString endpoint = m_endpoints.value(0).trimmed();
        while (endpoint.endsWith(u'/'))
            endpoint.chop(1);
        if (!endpoint.contains(QLatin1String("://")))
            endpoint.prepend(QLatin1String("http://"));
        QNetworkRequest request = m_template;
        request.setUrl(QUrl::fromEncoded(endpoint.toUtf8() + path));
        if (isSwitchOn(m_flags, "debug"))
            std::fprintf(stderr, "%s %s\n", method.constData(), qUtf8Printable(endpoint + path));
        QNetworkReply *const reply = m_network.sendCustomRequest(request, method, body);
        http::readReply(reply, kMaxEtcdResponseBytes, [=, this](const http::FinishedReply &got) {
            auto event = eventOf(got, endpoint);
            if (event || event.error().code != code::unreachable || m_endpoints.size() < 2)
                return done(event);
            m_endpoints.removeFirst();
            if (method == "GET")
                return send(method, path, body, done);
            done(fail(code::unknownOutcome, event.error().message)); // RebootLock finds out
        });
    }

    static Result<store::Event> eventOf(const http::FinishedReply &reply, const QString &endpoint)
    {
        const QJsonObject object = QJsonDocument::fromJson(reply.body).object();
        const QString message = object["message"].toString();
        if (reply.status >= 400 && reply.status < 500 && !message.isEmpty())
            return fail(store::etcdErrorCode(object["errorCode"].toInt()), message);
        if (!object["node"].isObject()) {
            const QString cause = reply.error == QNetworkReply::NoError
                                      ? QStringLiteral("not a response of etcd")
                                      : reply.errorText;
            return fail(code::unreachable, endpoint + ": " + (message.isEmpty() ? cause : message));
        }
        store::Event event;
        event.node.value = object["node"]["value"].toString().toUtf8();
        event.node.modifiedIndex = quint64(object["node"]["modifiedIndex"].toInteger());
        return event;
    }

    LocksmithFlags m_flags;
    QStringList m_endpoints; ///< those that have not failed
    QNetworkRequest m_template;
    QNetworkAccessManager m_network;
};

template <class T, class Method, class... Arguments>
Task<T> callLock(RebootLock *lock, Method method, Arguments... values)
{
    return fromCallback<T>([=](const auto &done) { (lock->*method)(values..., done); });
}

Task<> printLockStatus(RebootLock *lock, QString group)
{
    const auto state = co_await callLock<RebootLock::State>(lock, &RebootLock::read, group);
    if (!state)
        co_return fail(state.error().during("Error getting semaphore"));
    std::printf("Available: %lld\nMax: %lld\n", state->semaphore.free, state->semaphore.max);
    const QStringList holders = state->semaphore.holders.value_or(QStringList());
    if (!holders.isEmpty())
        std::printf("\nMACHINE ID\n%s\n", qUtf8Printable(holders.join(u'\n')));
    co_return {};
}

Task<> setLockMax(RebootLock *lock, QString group, QString text)
{
    bool isNumber = false;
    const qint64 max = text.toInt(&isNumber);
    if (text.isEmpty())
        co_return fail(code::badInput, "New maximum value must be set.");
    if (!isNumber || max < 0)
        co_return fail(code::badInput, "Invalid maximum value: " + text);
    const auto change =
        co_await callLock<RebootLock::Change>(lock, &RebootLock::setMax, group, max);
    if (!change)
        co_return fail(change.error().during("Error setting value"));
    std::printf("Old: %lld\nNew: %lld\n", change->before.semaphore.max, max);
    co_return {};
}

Task<> changeSlot(RebootLock *lock, QString group, QString machine, bool takes)
{
    if (takes) {
        const auto claim = co_await callLock<Claim>(lock, &RebootLock::take, group, machine);
        co_return claim ? Result<void>() : fail(claim.error().during("Error locking"));
    }
    const auto state =
        co_await callLock<RebootLock::State>(lock, &RebootLock::release, group, machine);
    co_return state ? Result<void>() : fail(state.error().during("Error unlocking"));
}

Task<> rebootWithLock(RebootLock *lock, QString group, QString machine)
{
    const auto state = co_await callLock<RebootLock::State>(lock, &RebootLock::read, group);
    if (!state)
        co_return fail(state.error().during("Error locking"));
    const bool wasHeld = state->semaphore.holds(machine);
    Result<void> slot;
    if (!wasHeld)
        slot = co_await changeSlot(lock, group, machine, true);
    QD_CO_TRY(slot);
    const auto queued = callAgent("POST", "/reboot");
    if (queued)
        co_return {};
    if (!wasHeld)
        slot = co_await changeSlot(lock, group, machine, false);
    if (!slot)
        printFailure(slot.error().text());
    co_return fail(queued.error().during("Error rebooting"));
}

Task<> lockCommand(RebootLock *lock, QString group, QString command, QString argument)
{
    if (command == u"status")
        co_return co_await printLockStatus(lock, group);
    if (command == u"set-max")
        co_return co_await setLockMax(lock, group, argument);
    if (argument.isEmpty())
        argument = QString::fromLatin1(readOrEmpty("/etc/machine-id", 64)).trimmed();
    if (argument.isEmpty())
        co_return fail(code::io, "Cannot read machine-id");
    if (command == u"reboot")
        co_return co_await rebootWithLock(lock, group, argument);
    const bool takes = command == u"lock";
    co_return co_await changeSlot(lock, group, argument, takes);
}

int runLockCommand(const LocksmithFlags &flags, const QString &command, const QString &argument)
{
    const auto tls = http::clientTls(
        {flags.value("etcd-certfile"), flags.value("etcd-keyfile"), flags.value("etcd-cafile")});
    if (!tls)
        return printFailure("Error initializing etcd client: " + tls.error().text());
    EtcdHttpStore etcd(flags, *tls);
    RebootLock lock(etcd);
    const auto finish = [](const Result<void> &done) {
        QCoreApplication::exit(done ? 0 : printFailure(done.error().text()));
    };
    QTimer::singleShot(0, &lock, [&] {
        lockCommand(&lock, flags.value("group"), command, argument).spawn(&lock, finish);
    });
    return QCoreApplication::exec();
}

/// Returns the operands. A flag overrides its environment variable.
Result<QStringList> parseLocksmithFlags(const QStringList &arguments, LocksmithFlags &flags)
{
    using Kind = options::Token::Kind;
    QStringList operands;
    for (options::GoParser parser(arguments); !parser.atEnd();) {
        const options::Token token = parser.next(kLocksmithFlags);
        if (token.kind == Kind::Operand)
            operands.append(token.text);
        else if (token.kind == Kind::Terminator)
            operands += parser.takeRest();
        else if (token.kind == Kind::MissingValue)
            return fail(code::badInput, "flag needs an argument: -" + token.name);
        else if (token.kind != Kind::Option)
            return fail(code::badInput, "flag provided but not defined: -" + token.name);
        else if (token.name == u"endpoint" && flags.contains(token.name))
            flags[token.name] += u',' + token.value;
        else
            flags[token.name] = token.value;
    }
    for (const options::Spec &spec : kLocksmithFlags) {
        const QByteArray variable =
            "LOCKSMITHCTL_" + spec.name.toLatin1().toUpper().replace('-', '_');
        if (!flags.contains(spec.name))
            flags[spec.name] = qEnvironmentVariable(variable.constData());
    }
    if (flags.value("endpoint").isEmpty())
        flags["endpoint"] = defaultEndpoints();
    return operands;
}

} // namespace

int runLocksmithctl(const QStringList &arguments)
{
    static const QMap<QString, qsizetype> maxArguments = {{"status", 0}, {"lock", 1},
                                                          {"unlock", 1}, {"set-max", 1},
                                                          {"reboot", 0}, {"send-need-reboot", 0}};
    LocksmithFlags flags;
    const auto operands = parseLocksmithFlags(arguments, flags);
    if (!operands)
        return printFailure(operands.error().text(), 2);
    const QString command = operands->value(0, QStringLiteral("help"));
    if (isSwitchOn(flags, "version")) {
        std::puts("locksmithctl version " QD_VERSION);
        return 0;
    }
    if (command == u"help" || isSwitchOn(flags, "help") || isSwitchOn(flags, "h")) {
        std::fputs(kLocksmithUsage, stdout);
        return 0;
    }
    if (!maxArguments.contains(command))
        return printFailure(
            "locksmithctl: unknown subcommand: \"" + command +
                "\"\nRun 'locksmithctl help' for usage.",
            2);
    if (operands->size() - 1 > maxArguments[command])
        return printFailure("locksmithctl: too many arguments for " + command, 2);
    if (operands->size() > 1 && operands->last().isEmpty()) // it must not mean this machine
        return printFailure("locksmithctl: empty argument for " + command, 2);
    if (command == u"reboot" && geteuid() != 0)
        return printFailure(QStringLiteral("Must be root to initiate reboot."));
    if (command != u"send-need-reboot")
        return runLockCommand(flags, command, operands->value(1));
    const auto sent = callAgent("POST", "/need-reboot");
    return sent ? 0 : printFailure("Error sending the signal: " + sent.error().text());
}

} // namespace qd::update::tools
