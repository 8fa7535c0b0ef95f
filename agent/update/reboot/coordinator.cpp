// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/node_lookup.h"
#include "agent/fleet/service.h"
#include "agent/update/lock/rebooter.h"
#include "agent/update/reboot/kernel.h"
#include "agent/update/reboot/procedure.h"
#include "agent/update/settings/window.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/proc.h"
#include "shared/protocol/api/methods/reboots.h"
#include "shared/protocol/model/pod_move.h"

namespace qd::update {

namespace {

constexpr int kImmediateRetryMs = 5'000;

bool rebootsByItself(const Settings &settings)
{
    return settings.strategy != Strategy::Off && !settings.isLocksmithStopped &&
           settings.rebootError.isEmpty();
}

} // namespace

RebootProcedure::RebootProcedure(
    const control::FeatureContext &context, SettingsSource &settings, Rebooter &rebooter,
    fleet::Service &fleet, control::Membership &membership)
    : m_clock(context.clock)
    , m_store(context.store)
    , m_links(context.links)
    , m_events(context.events)
    , m_settings(settings)
    , m_rebooter(rebooter)
    , m_fleet(fleet)
    , m_membership(membership)
    , m_self(context.machineId)
    , m_name(context.nodeName)
    , m_bootId(QString::fromLatin1(kernelBootId()))
    , m_runDirectory(context.workloads.runDirectory)
    , m_board(context, rebooter.lock(), fleet, membership)
    , m_files(context.workloads.runDirectory)
    , m_alarm([this] {
        m_isWoken = false;
        if (const auto resume = std::exchange(m_resume, nullptr))
            resume({});
    })
{
    const auto applySettings = [this] {
        m_files.setWatching(rebootsByItself(m_settings.current()));
        setStatus(m_status.phase, m_status.reason);
        wake();
    };
    m_progressRows.set(m_progress);
    rpc::serve(context.methods, api::kRebootProgress, m_progressRows);
    connect(&settings, &SettingsSource::changed, this, applySettings);
    connect(&m_board, &LockBoard::changed, this, &RebootProcedure::followClaim);
    connect(&m_files, &RunFiles::rebootRequiredChanged, this, &RebootProcedure::wake);
    connect(&rebooter, &Rebooter::released, this, &RebootProcedure::wake);
    connect(&fleet, &fleet::Service::tasksChanged, this, &RebootProcedure::wake);
    applySettings();
    rebooter.deferRelease(true);
    m_run = run().spawn(this, ignore);
}

RebootProcedure::~RebootProcedure()
{
    m_run.cancel();
}

void RebootProcedure::setStagedVersion(const QString &version)
{
    m_hasPackages = false;
    const QString before = std::exchange(m_staged, version);
    if (!before.isEmpty() && before != version && before == m_files.cancelledVersion())
        m_files.forgetCancelledVersion(); // it needs a reboot if it is staged again
    wake();
}

void RebootProcedure::setStagedPackages(const QString &version)
{
    if (m_hasPackages || !version.isEmpty())
        setStagedVersion(version);
    m_hasPackages = !version.isEmpty();
}

bool RebootProcedure::needsRestart() const
{
    return m_hasPackages && m_request.isEmpty() && !m_host.wantsTurn() &&
           m_staged != m_files.cancelledVersion();
}

void RebootProcedure::requestReboot(const QString &cause)
{
    m_request = cause.isEmpty() ? QStringLiteral("Requested") : cause;
    m_retryMs = 0;
    if (m_status.phase == Phase::None)
        setStatus(Phase::Pending, QStringLiteral("Joining the reboot queue"));
    wake();
}

void RebootProcedure::rebootImmediately(const QString &cause)
{
    m_run.cancel(); // the ticket stays, and the next boot continues from it
    m_rebooter.deferRelease(true);
    if (!std::exchange(m_isImmediate, true))
        record("reboot.rebooting", QStringLiteral("Rebooting at once: ") + cause, true);
    setStatus(Phase::Rebooting, QStringLiteral("Rebooting at once: ") + cause);
    m_rebooter.rebootWithoutLock([this, self = QPointer(this), cause](const Result<void> &started) {
        if (!self || started)
            return;
        setStatus(Phase::Rebooting, QStringLiteral("Cannot reboot: ") + started.error().text());
        QTimer::singleShot(kImmediateRetryMs, this, [this, cause] { rebootImmediately(cause); });
    });
}

void RebootProcedure::setTrialBoot(bool isTrial)
{
    m_isTrial = isTrial;
    wake();
}

void RebootProcedure::setHostWork(const HostWork &work)
{
    if (std::exchange(m_host, work) != work)
        wake();
}

/// An operator's reboot ends the hold of a node that has not passed its test.
bool RebootProcedure::isHeldForHost() const
{
    return m_host.need == HostWork::Need::Hold && (m_request.isEmpty() || m_host.isInstalling);
}

Result<void> RebootProcedure::cancelReboot()
{
    if (m_isCommitted || m_isImmediate)
        return fail(code::conflict, QStringLiteral("%1 is already rebooting.").arg(m_name));
    const bool isForHost = m_host.need != HostWork::Need::None && !m_host.isInstalling;
    if (isForHost)
        Q_EMIT hostWorkCancelled();
    const bool isPending = isForHost || !m_request.isEmpty() || m_files.isRebootRequired() ||
                           (!m_staged.isEmpty() && m_staged != m_files.cancelledVersion());
    if (isPending) {
        m_request.clear();
        m_files.cancel(m_staged);
        record("reboot.cancelled", QStringLiteral("The pending reboot was cancelled"));
    } else if (!m_isVerifying) {
        return fail(code::notFound, QStringLiteral("%1 has no pending reboot.").arg(m_name));
    } else if (m_isTrial) {
        return fail(
            code::conflict,
            QStringLiteral("%1 is testing a new version. Wait, or roll it back.").arg(m_name));
    } else {
        m_isVerifying = false;
        record("reboot.cancelled", QStringLiteral("The health check was cancelled"), true);
    }
    wake();
    return {};
}

/// Why the node needs a reboot; empty if it needs none.
QString RebootProcedure::cause() const
{
    if (!m_request.isEmpty())
        return m_request;
    if (m_host.wantsTurn())
        return m_host.cause;
    if (!m_staged.isEmpty() && m_staged != m_files.cancelledVersion())
        return "Update to " + m_staged + (m_hasPackages ? ", without a reboot" : "");
    return m_files.isRebootRequired() ? QStringLiteral("/run/reboot-required exists") : QString();
}

/// For health's advice. A new kernel alone is only reported, and causes no reboot.
QString RebootProcedure::dueReboot() const
{
    if (!cause().isEmpty())
        return cause() + ". " + scheduleObstacle();
    const auto kernel = findPendingKernel(m_runDirectory);
    return kernel ? kernel->cause() : QString();
}

/// Why the settings or the pods do not allow a reboot to begin now; empty if they do.
QString RebootProcedure::scheduleObstacle() const
{
    const Settings &settings = m_settings.current();
    const QString operatorMust = QStringLiteral("Waiting for an operator: ");
    const QString packageManager = QStringLiteral("Waiting for the package manager to finish");
    if (m_host.isInstalling)
        return packageManager;
    if (!m_request.isEmpty())
        return {};
    if (!settings.rebootError.isEmpty())
        return operatorMust + settings.rebootError;
    if (settings.strategy == Strategy::Off && !needsRestart() && !m_host.wantsTurn())
        return operatorMust + QStringLiteral("the reboot strategy is off");
    if (settings.isLocksmithStopped)
        return operatorMust + QStringLiteral("locksmithd.service is stopped");
    if ((m_staged.isEmpty() || m_hasPackages) && m_files.isPackageManagerBusy())
        return packageManager;
    if (m_host.wantsTurn())
        return m_host.obstacle.isEmpty() || hasBegun() ? podObstacle() : m_host.obstacle;
    const auto window = Window::parse(settings.windowStart, settings.windowLength);
    if (!window)
        return operatorMust + window.error().text();
    const QDateTime time = now();
    const QDateTime opens = *window ? (*window)->nextOpen(time) : time;
    if (opens <= time || hasBegun())
        return podObstacle(); // a reboot that has begun may outlast the window
    return QStringLiteral("Waiting for the maintenance window, which opens at ") +
           opens.toString(QStringLiteral("yyyy-MM-dd HH:mm t"));
}

/// On the only node, a drain would move nothing.
bool RebootProcedure::drains() const
{
    return !needsRestart() && m_settings.current().drainTimeoutSeconds > 0 &&
           m_membership.members().size() > 1;
}

/// Names the pods that nothing would replace after a drain; empty if there are none.
QString RebootProcedure::podObstacle() const
{
    const auto moves = drains() ? m_fleet.engine().podsOn(m_self).moves : QList<UnitMove>();
    if (const QString obstacle = deletedClaimObstacle(moves); !obstacle.isEmpty())
        return "Waiting, because " + obstacle;
    const QStringList pods = podsNeedingForce(moves);
    if (pods.isEmpty())
        return {};
    return QStringLiteral("Waiting for pods without a controller, which a drain would lose: %1. "
                          "Delete them, or run `qdctl node drain %2 --force`")
        .arg(podListText(pods), m_name);
}

bool RebootProcedure::isWanted() const
{
    return !cause().isEmpty() && scheduleObstacle().isEmpty();
}

void RebootProcedure::setStatus(Phase phase, const QString &reason)
{
    const Settings &settings = m_settings.current();
    const char *state = "running";
    if (phase == Phase::Rebooting)
        state = "rebooting";
    else if (!rebootsByItself(settings) && m_request.isEmpty())
        state = "disabled";
    else if (!m_isRecovered || m_isVerifying)
        state = "starting";
    else if (phase == Phase::Pending)
        state = "reboot-planned";
    m_files.publishState(strategyName(settings.strategy), QLatin1String(state));
    const RebootStatus status{phase, reason};
    if (std::exchange(m_status, status) == status)
        return;
    if (!reason.isEmpty())
        qCInfo(lcLocksmithd).noquote() << "Reboot:" << reason;
    Q_EMIT changed();
}

/// The deadline stays until the kind of obstacle changes, which its patience stands for.
void RebootProcedure::noteObstacle(const QString &obstacle, qint64 patienceSeconds)
{
    if (std::exchange(m_patienceSeconds, patienceSeconds) != patienceSeconds)
        m_progress.deadline = obstacle.isEmpty() ? QDateTime() : now().addSecs(patienceSeconds);
    m_progress.obstacle = obstacle;
    m_progressRows.set(m_progress);
}

void RebootProcedure::record(const char *kind, const QString &message, bool isWarning)
{
    ClusterEvent event;
    event.severity = isWarning ? ClusterEvent::Severity::Warning : ClusterEvent::Severity::Info;
    event.kind = QLatin1String(kind);
    event.subject = m_name;
    event.message = message;
    m_events.record(event);
}

/// Advances the fence past each change that left the slot alone. Otherwise a long drain would
/// outlast the store's event history, which the fenced check needs.
void RebootProcedure::followClaim()
{
    if (m_claim && m_ticket) {
        const LockEntry lock = m_board.facts().locks.value(m_ticket->group);
        if (lock.index > m_claim->fence) {
            m_isClaimLost |= !lock.semaphore.holds(m_self);
            m_claim->fence = m_isClaimLost ? m_claim->fence : lock.index;
        }
    }
    wake();
}

void RebootProcedure::wake()
{
    m_isWoken = true;
    if (m_resume)
        m_alarm.start(0);
}

/// Ends after `ms`, or when an input has changed since the last pause.
Task<> RebootProcedure::pause(qint64 ms)
{
    return fromCallback<void>([this, ms](const auto &done) {
        m_resume = done;
        m_alarm.start(m_isWoken ? 0 : int(std::clamp<qint64>(ms, 0, 60'000)));
    });
}

QDateTime RebootProcedure::now() const
{
    return QDateTime::fromMSecsSinceEpoch(m_clock.wallUs() / 1000);
}

void RebootProcedure::checkHealth(std::function<void(const Result<void> &)> done)
{
    health().spawn(this, std::move(done));
}

Task<> RebootProcedure::health()
{
    const auto facts = co_await m_board.read();
    if (!facts)
        co_return fail(facts.error().during(QStringLiteral("the store has no quorum")));
    if (!m_fleet.backend().isConnected())
        co_return fail(code::unreachable, QStringLiteral("the unit engine is not running"));
    const QStringList units =
        QStringList{QStringLiteral("default.target")} + m_settings.current().healthUnits;
    for (const QString &unit : units) {
        auto query = fromCallback<QMap<QString, QString>>(
            [&](auto done) { m_fleet.backend().properties(unit, done); });
        const auto properties = co_await query;
        const QString state = properties ? properties->value(QStringLiteral("ActiveState"))
                                         : properties.error().text();
        if (state != u"active" && state != u"reloading")
            co_return fail(
                code::conflict, QStringLiteral("%1 is not active (%2)").arg(unit, state));
    }
    if (!m_fleet.state().machines().contains(m_self))
        co_return fail(code::conflict, QStringLiteral("the node is not present in fleet"));
    co_return {};
}

std::unique_ptr<Coordinator> startCoordinator(
    const control::FeatureContext &context, SettingsSource &settings, Rebooter &rebooter,
    fleet::Service &fleet, control::Membership &membership)
{
    auto procedure =
        std::make_unique<RebootProcedure>(context, settings, rebooter, fleet, membership);
    const control::NodeLookup nodes(context);
    rpc::serve(context.methods, api::kUpdateReboot, [nodes, self = &*procedure](const auto &call) {
        if (!nodes.runsHere(call.raw(), call->node))
            return;
        if (self->isInstallingPackages())
            return call.reply(fail(code::conflict, "Cannot reboot during a package update"));
        self->requestReboot(QStringLiteral("Requested by an operator"));
        call.reply({});
    });
    rpc::serve(
        context.methods, api::kUpdateCancelReboot, [nodes, self = &*procedure](const auto &call) {
            if (nodes.runsHere(call.raw(), call->node))
                call.reply(self->cancelReboot());
        });
    return procedure;
}

} // namespace qd::update
