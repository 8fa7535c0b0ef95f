// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/container_units.h"

#include "agent/host/systemd/setting_types.h"
#include "shared/base/shutdown.h"

namespace qd::nativeruntime {
namespace {

/// How long the unit engine may take to come back after a restart.
constexpr std::chrono::seconds kEngineTimeout{15};
constexpr std::chrono::milliseconds kEngineRetryInterval{100};
/// Lines in the journal's interval of 30 seconds.
constexpr uint kLogBurst = 1'000'000;

/// The arguments of StartTransientUnit.
QVariantList
weightedUnitArguments(const QString &unit, QList<nodeunits::Setting> settings, int cpuWeight)
{
    if (cpuWeight > 0)
        settings.append({QStringLiteral("CPUWeight"), QDBusVariant(qulonglong(cpuWeight))});
    return {
        unit, QStringLiteral("fail"), QVariant::fromValue(settings),
        QVariant::fromValue(QList<nodeunits::Companion>())};
}

/// The slice that stops after the containers of `level`, and before those of lower levels.
QString barrierBelow(int level)
{
    return nodestop::kBarrierPrefix + QString::number(level - nodestop::kPauseLevel) + ".slice";
}

/// Units stop in the reverse of this order. Unlike the names of other containers, barriers hold
/// whichever container starts first, and cannot form a cycle.
QList<nodeunits::Setting> stopOrder(int level)
{
    QStringList after{"network.target"};
    const QStringList before{barrierBelow(level + 1)};
    // A barrier exists only on a node where a container of a level other than 0 has needed it.
    QStringList wants = level < 0 ? before : QStringList();
    for (int each = nodestop::kPauseLevel + 1; each <= level; ++each) {
        after += barrierBelow(each);
        if (each > 0)
            wants += barrierBelow(each);
    }
    QList<nodeunits::Setting> settings{
        {"After", QDBusVariant(after)}, {"Before", QDBusVariant(before)}};
    if (!wants.isEmpty())
        settings.append({"Wants", QDBusVariant(wants)});
    return settings;
}

QVariantList transientArguments(const TransientService &service)
{
    using nodeunits::Setting;
    const auto setting = [](const char *name, const auto &value) {
        return Setting{QLatin1String(name), QDBusVariant(QVariant::fromValue(value))};
    };
    // Not ExecStartEx with no-env-expand: systemd 252 loses that property in a reload.
    QStringList words = service.command;
    words.replaceInStrings(QStringLiteral("$"), QStringLiteral("$$"));
    const QList<nodeunits::CommandSetting> command{{service.command.first(), words, false}};
    const QString stopVariable =
        QStringLiteral("%1=%2").arg(monitor::kStopSecondsVariable).arg(service.stopSeconds);
    const auto stopUs = qulonglong(service.stopSeconds + nodestop::kCleanUpSeconds) * 1'000'000;
    QList<Setting> settings{
        setting("Description", service.description),
        setting("Type", QStringLiteral("exec")),
        setting("ExecStart", command),
        setting("Slice", service.slice),
        setting("Delegate", true),
        setting("TasksMax", std::numeric_limits<qulonglong>::max()),
        setting("OOMPolicy", QStringLiteral("continue")),
        setting("KillMode", QStringLiteral("mixed")),
        setting("Environment", QStringList{stopVariable}),
        setting("TimeoutStopUSec", stopUs),
        setting("CollectMode", QStringLiteral("inactive-or-failed")),
        setting("StandardOutput", QStringLiteral("journal")),
        setting("SyslogIdentifier", QStringLiteral("container")),
        setting("LogRateLimitBurst", kLogBurst)};
    QByteArrayList fields;
    for (const QString &field : service.logFields)
        fields += field.toUtf8();
    if (!fields.isEmpty())
        settings += setting("LogExtraFields", fields);
    return weightedUnitArguments(
        service.unit, settings + stopOrder(service.stopLevel), service.cpuWeight);
}

} // namespace

ContainerUnits::ContainerUnits(const QString &engineSocket)
    : m_client({.socket = engineSocket}, systemd::Client::Subscription::JobResults)
{
}

Task<> ContainerUnits::start(TransientService service)
{
    const QString method = QStringLiteral("StartTransientUnit");
    const QVariantList arguments = transientArguments(service);
    const QDeadlineTimer deadline(kEngineTimeout);
    for (int attempt = 0;; ++attempt) {
        const auto started = co_await runJob(method, arguments);
        if (started || !systemd::errorName(started.error()).endsWith(u".UnitExists") ||
            deadline.hasExpired())
            co_return started;
        // The unit of the previous run has not been collected yet.
        QD_CO_TRY(co_await stop(service.unit));
        if (attempt > 0)
            co_await sleepFor(kEngineRetryInterval);
    }
}

Task<> ContainerUnits::startSlice(QString slice, int cpuWeight)
{
    const QString method = QStringLiteral("StartTransientUnit");
    const QVariantList arguments = weightedUnitArguments(slice, {}, cpuWeight);
    const auto started = co_await runJob(method, arguments);
    if (!started && !systemd::errorName(started.error()).endsWith(u".UnitExists"))
        co_return started;
    co_return {};
}

Task<> ContainerUnits::setCpuWeight(QString unit, int cpuWeight)
{
    const QVariantList arguments{unit, true, weightedUnitArguments(unit, {}, cpuWeight).at(2)};
    if (!m_client.isOpen())
        m_client.open();
    auto call = fromCallback<QVariantList>([&](const auto &done) {
        m_client.manager(QStringLiteral("SetUnitProperties"), arguments, done);
    });
    QD_CO_TRY(co_await call);
    co_return {};
}

Task<> ContainerUnits::stop(QString unit)
{
    const QVariantList arguments{unit, QStringLiteral("replace")};
    const QString method = QStringLiteral("StopUnit");
    const auto stopped = co_await runJob(method, arguments);
    if (!stopped && stopped.error().code != code::notFound)
        co_return stopped;
    co_return {};
}

/// Waits for a unit engine that is restarting.
Task<> ContainerUnits::runJob(QString method, QVariantList arguments)
{
    const QDeadlineTimer deadline(kEngineTimeout);
    for (;;) {
        if (!m_client.isOpen())
            m_client.open();
        const auto done = co_await tryJob(method, arguments);
        if (done || done.error().code != code::unreachable)
            co_return done;
        if (deadline.hasExpired())
            co_return fail(Error(done.error()).as(code::nodeUnreachable));
        co_await sleepFor(kEngineRetryInterval);
    }
}

Task<> ContainerUnits::tryJob(QString method, QVariantList arguments)
{
    // The client does not notice a lost connection by itself.
    QTimer connectionCheck;
    connectionCheck.callOnTimeout([this] {
        if (!m_client.isOpen())
            QMetaObject::invokeMethod(&m_client, &systemd::Client::open, Qt::QueuedConnection);
    });
    connectionCheck.start(std::chrono::seconds(1));
    auto job = fromCallback<QString>([&](const auto &done) {
        m_client.runJob(
            method, arguments,
            [done](const Result<quint32> &id) {
                if (!id)
                    done(fail(id.error()));
            },
            [done](quint32, const Result<QString> &result) { done(result); });
    });
    QD_CO_TRY_ASSIGN(result, co_await job);
    if (*result != u"done")
        co_return fail(
            code::io, QStringLiteral("The job for %1 ended with \"%2\"; see its journal.")
                          .arg(arguments.first().toString(), *result));
    co_return {};
}

} // namespace qd::nativeruntime
