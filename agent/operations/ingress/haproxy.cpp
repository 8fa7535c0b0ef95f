// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/haproxy.h"

#include "agent/host/nodeunits/settings.h"
#include "agent/operations/certificates/lego.h"
#include "shared/async/file_worker.h"
#include "shared/base/build_version.h"
#include "shared/base/effect.h"
#include "shared/base/invalid.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/replace_file.h"

#include <QDir>
#include <QLocalSocket>
#include <QNetworkProxy>
#include <QTcpServer>
#include <csignal>

namespace qd::ingress {
namespace {

constexpr int kSocketTimeoutMs = 5'000;
constexpr int kValidationTimeoutMs = 60'000;
constexpr std::chrono::seconds kLoadTimeout{15};
constexpr std::chrono::milliseconds kLoadPollInterval{50};
/// The master ignores the signal for a moment after it has started a worker.
constexpr std::chrono::seconds kSignalInterval{3};
/// A line must fit into HAProxy's buffer.
constexpr qsizetype kMaxCommandsPerLine = 50;

/// HAProxy closes the connection after its response.
Task<QString> exchangeLine(QString path, QString line)
{
    QLocalSocket socket;
    bool wasConnected = false;
    QObject::connect(&socket, &QLocalSocket::connected, [&] {
        wasConnected = true;
        socket.write(line.toLatin1() + '\n');
    });
    socket.connectToServer(path);
    auto closing = waitUntil(
        &socket, &QLocalSocket::disconnected,
        [&socket] { return socket.state() == QLocalSocket::UnconnectedState; },
        QDeadlineTimer(kSocketTimeoutMs));
    const auto closed = co_await closing;
    if (!closed)
        co_return fail(code::deadline, "HAProxy does not respond");
    if (!wasConnected)
        co_return fail(code::unreachable, "HAProxy is not running; see the journal of " + kUnit);
    co_return QString::fromLatin1(socket.readAll());
}

Result<void>
writeFiles(const QString &directory, const Configuration &configuration, const QString &mainFile)
{
    QD_TRY(makeDirectory(directory));
    QD_TRY(makeDirectory(directory + "/jail", 0755));
    for (const auto &[name, content] : configuration.files.asKeyValueRange()) {
        if (const QString path = directory + u'/' + name; !QFile::exists(path))
            QD_TRY(replaceFile(path, content, 0600));
    }
    return replaceFile(directory + u'/' + mainFile, configuration.text, 0600);
}

Result<void> installFiles(const QString &directory, const Configuration &configuration)
{
    QD_TRY(writeFiles(directory, configuration, "haproxy.cfg"));
    for (const QString &name : QDir(directory).entryList({"*.data"})) {
        if (!configuration.files.contains(name) && !QFile::remove(directory + u'/' + name))
            return systemError(u"Cannot remove", directory + u'/' + name);
    }
    return {};
}

Result<void> removeFiles(const QString &directory)
{
    return QDir(directory).removeRecursively() ? Result<void>()
                                               : fail(code::io, "Cannot remove " + directory);
}

/// A reload executes the path that HAProxy was started with, so that path must follow upgrades.
Result<QString> findHaproxy(const QString &nodeName)
{
    QD_TRY_ASSIGN(program, certificates::requireProgram("haproxy", nodeName));
    return isInstalledArchive() ? QStringLiteral("/opt/quarterdeck/current/tools/haproxy")
                                : *program;
}

} // namespace

Haproxy::Haproxy(const control::FeatureContext &agent)
    : m_directory(agent.workloads.runDirectory + kRunDirectory)
    , m_nodeName(agent.nodeName)
    // Nodes on loopback addresses share a machine, and are not meant to be reached from outside.
    , m_bindIp(agent.workloads.nodeIp.startsWith(u"127.") ? agent.workloads.nodeIp : "0.0.0.0")
    , m_engine({.socket = agent.engineSocket}, systemd::Client::Subscription::JobResults)
{
}

bool Haproxy::exists() const
{
    return QFile::exists(m_directory);
}

QD_EFFECT Task<QString> Haproxy::command(const QString &line) const
{
    return exchangeLine(m_directory + "/admin.sock", line);
}

Task<Haproxy::Info> Haproxy::info() const
{
    QD_CO_TRY_ASSIGN(text, co_await command("show info"));
    Info fields;
    for (const QString &line : text->split(u'\n'))
        fields.insert(line.section(u':', 0, 0).toLower(), line.section(u':', 1).trimmed());
    co_return fields;
}

QD_EFFECT Task<> Haproxy::checkNode(QList<int> ports, bool withIpv6) const
{
    QD_CO_TRY(certificates::requireProgram("haproxy", m_nodeName));
    const auto running = co_await info();
    if (!running && running.error().code != code::unreachable)
        co_return fail(running.error());
    const QStringList held = running.value_or(Info()).value("description").split(u' ');
    for (const int port : std::as_const(ports)) {
        QTcpServer probe;
        probe.setProxy(QNetworkProxy::NoProxy);
        if (!held.contains(QString::number(port)) &&
            !probe.listen(withIpv6 ? QHostAddress::Any : QHostAddress(m_bindIp), quint16(port)))
            co_return fail(
                code::conflict, QStringLiteral("Cannot listen on port %1 of %2: %3")
                                    .arg(QString::number(port), m_nodeName, probe.errorString()));
    }
    co_return {};
}

Task<> Haproxy::validate(Configuration configuration) const
{
    const QString file = "candidate.cfg";
    QD_CO_TRY_ASSIGN(program, findHaproxy(m_nodeName));
    QD_CO_TRY(co_await inWorker(fileWorkers(), &writeFiles, m_directory, configuration, file));
    const os::Command check{
        .arguments = {*program, "-c", "-f", file},
        .timeoutMs = kValidationTimeoutMs,
        .directory = m_directory};
    QD_CO_TRY_ASSIGN(run, co_await os::run(check));
    if (run->wasKilled)
        co_return fail(code::io, "The check of HAProxy's configuration was killed");
    const QStringList alerts = QString::fromUtf8(run->errors).split(u'\n').filter("[ALERT]");
    co_return require(
        run->exitCode == 0,
        "HAProxy rejects the configuration: " + alerts.value(0).section(" : ", 1).simplified());
}

Task<> Haproxy::save(const Configuration &configuration) const
{
    return inWorker(fileWorkers(), &installFiles, m_directory, configuration);
}

QD_EFFECT Task<QVariantList> Haproxy::callEngine(const char *method, const QVariantList &arguments)
{
    if (!m_engine.isOpen())
        m_engine.open();
    return fromCallback<QVariantList>(
        [this, method, arguments](const auto &done) { m_engine.manager(method, arguments, done); });
}

Task<> Haproxy::startOrReload()
{
    QD_CO_TRY_ASSIGN(program, findHaproxy(m_nodeName));
    const QStringList lines{
        "Description=Quarterdeck ingress", "Type=exec",
        "ExecStart=\"" + *program + "\" -W -db -f haproxy.cfg", "WorkingDirectory=" + m_directory,
        // jemalloc otherwise returns freed memory only while it allocates more.
        "Environment=MALLOC_CONF=dirty_decay_ms:0", "Restart=always", "RestartSec=1",
        "StartLimitIntervalSec=0", "KillMode=mixed", "KillSignal=SIGUSR1", "TimeoutStopSec=5",
        "NoNewPrivileges=yes", "CollectMode=inactive-or-failed"};
    QD_CO_TRY_ASSIGN(settings, nodeunits::settingsOf(kUnit, lines));
    const QVariantList unit{
        kUnit, "fail", QVariant::fromValue(*settings),
        QVariant::fromValue(QList<nodeunits::Companion>())};
    const QVariantList reload{kUnit, "main", SIGUSR2};
    auto result = co_await callEngine("StartTransientUnit", unit);
    if (!result && systemd::errorName(result.error()).endsWith(u".UnitExists"))
        result = co_await callEngine("KillUnit", reload);
    if (!result)
        co_return fail(result.error().during("Cannot start or reload " + kUnit));
    co_return {};
}

Task<> Haproxy::load(QString id)
{
    const auto before = co_await info();
    const QString oldPid = before.value_or(Info()).value("pid");
    QDeadlineTimer nextSignal(0);
    for (const QDeadlineTimer deadline(kLoadTimeout); !deadline.hasExpired();) {
        if (nextSignal.hasExpired()) {
            QD_CO_TRY(co_await startOrReload());
            nextSignal.setRemainingTime(before ? kSignalInterval : kLoadTimeout);
        }
        co_await sleepFor(kLoadPollInterval);
        const auto now = co_await info();
        if (now && now->value("description") == id && now->value("pid") != oldPid)
            co_return {};
    }
    co_return fail(
        code::deadline, "HAProxy did not load its configuration; see the journal of " + kUnit);
}

Task<bool> Haproxy::updateServers(Configuration configuration) const
{
    QString responses;
    for (bool isCheck = false;; isCheck = true) {
        QD_CO_TRY_ASSIGN(dump, co_await command("show servers state"));
        const ServerChanges changes = serverChanges(configuration, *dump);
        if (changes.commands.isEmpty())
            co_return changes.needsReload;
        if (isCheck)
            co_return fail(
                code::io,
                "HAProxy did not change its servers: " + responses.simplified().left(200));
        for (qsizetype i = 0; i < changes.commands.size(); i += kMaxCommandsPerLine) {
            const QString line = changes.commands.mid(i, kMaxCommandsPerLine).join(u';');
            QD_CO_TRY_ASSIGN(response, co_await command(line));
            responses += *response;
        }
    }
}

Task<> Haproxy::remove()
{
    const QVariantList arguments{kUnit, "replace"};
    const auto stopped = co_await callEngine("StopUnit", arguments);
    if (!stopped && stopped.error().code != code::notFound)
        co_return fail(stopped.error().during("Cannot stop " + kUnit));
    QD_CO_TRY(co_await inWorker(fileWorkers(), &removeFiles, m_directory));
    m_engine.close();
    co_return {};
}

} // namespace qd::ingress
