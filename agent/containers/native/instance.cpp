// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/instance.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/native/container_files.h"
#include "agent/host/trash/node_trash.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/os/remove_tree.h"

#include <QDir>
#include <QFileInfo>

namespace qd::nativeruntime {
namespace {

using MonitorState = monitor::Status::State;

/// For the monitor's response to a start or a command.
constexpr std::chrono::seconds kMonitorTimeout{120};
constexpr std::chrono::seconds kRestartRetryInterval{10};

bool isActive(MonitorState state)
{
    return state == MonitorState::Running || state == MonitorState::Paused ||
           state == MonitorState::Restarting;
}

/// runc's message without the steps that lead to the cause.
Error monitorError(const monitor::Status &report)
{
    QString text = QString::fromStdString(report.error).trimmed();
    for (const char *step :
         {"runc run failed: ", "unable to start container process: ",
          "error during container init: "})
        text.remove(QLatin1String(step));
    QString errorCode = code::io;
    if (text.contains(u"No space left", Qt::CaseInsensitive) || text.contains(u"disk full"))
        errorCode = code::noSpace;
    else if (text.startsWith(u"exec: "))
        errorCode = code::badInput;
    return {errorCode, text, {}, nullptr};
}

} // namespace

void Services::report(const QString &container, const Error &error) const
{
    qCWarning(lcNode).noquote() << error.text();
    ClusterEvent event;
    event.severity = ClusterEvent::Severity::Warning;
    event.kind = QStringLiteral("container.error");
    event.subject = container;
    event.message = error.text();
    events.record(event);
}

Instance::Instance(Services &services, Record record)
    : m_services(services)
    , m_record(std::move(record))
    , m_sandbox(services.layout, services.workers, services.network, m_record.id, m_record.sandbox)
    , m_link(services.layout.bundle(m_record.id))
{
    connect(&m_link, &MonitorLink::changed, this, [this] {
        readReport();
        Q_EMIT stateUpdated();
        if (!m_link.isOpen())
            Q_EMIT monitorExited();
    });
}

Task<> Instance::create(std::weak_ptr<void> caller, bool attaches)
{
    m_attaches = attaches;
    return exclusively(createAndStart(std::move(caller)));
}

Task<> Instance::recover(bool isCommitted, bool hasRebooted)
{
    const Layout &layout = m_services.layout;
    m_status = readStatus(layout.data(m_record.id)).value_or(monitor::Status());
    const bool isMonitored = m_link.open();
    readReport();
    m_needsCleanUp = m_status.state != MonitorState::Exited || m_sandbox.exists() ||
                     QFileInfo::exists(layout.bundle(m_record.id));
    if (!isMonitored)
        m_link.close();
    if (!isCommitted)
        return exclusively(remove());
    if (isMonitored) {
        m_sandbox.adopt();
    } else {
        m_report = m_report.value_or(m_status);
        m_status = finalStatus(*m_report, hasRebooted, m_services.clock.wallUs() / 1000);
    }
    return exclusively(cleanUpAndRestart(hasRebooted));
}

Task<> Instance::act(api::ContainerAction action)
{
    // A kill does not wait for a stop that is in progress.
    if (action.verb == u"kill" || (action.verb == u"remove" && action.force))
        m_link.send("kill");
    return exclusively(perform(std::move(action)));
}

void Instance::requestStop(int timeoutSeconds) const
{
    m_link.send("stop " + QByteArray::number(timeoutSeconds));
}

Task<> Instance::attach(bool withInput)
{
    return exclusively(openStreams(withInput));
}

FileDescriptor Instance::openOnlyInput() const
{
    FileDescriptor input = m_link.openInput();
    m_link.send("release-input");
    return input;
}

void Instance::resizeTerminal(int columns, int rows) const
{
    m_link.send("resize " + QByteArray::number(columns) + ' ' + QByteArray::number(rows));
}

Task<> Instance::handleMonitorExit()
{
    return exclusively(cleanUpAndRestart(false));
}

Task<> Instance::exclusively(Task<> operation)
{
    const auto isIdle = [this] { return !m_isBusy; };
    ignore(co_await waitUntil(this, &Instance::stateUpdated, isIdle));
    if (m_isRemoved)
        co_return fail(
            code::notFound, QStringLiteral("Container %1 has been removed.").arg(m_record.name));
    m_isBusy = true;
    const auto outcome = co_await operation;
    m_isBusy = false;
    Q_EMIT stateUpdated();
    co_return outcome;
}

Task<> Instance::createAndStart(std::weak_ptr<void> caller)
{
    auto done = co_await inWorker(m_services.workers, createData, m_services.layout, m_record);
    if (done && !caller.expired())
        done = co_await start();
    if (m_record.pod && m_status.state == MonitorState::Exited)
        done = Result<void>();
    if (done && caller.expired())
        done = fail(code::cancelled, QStringLiteral("The request was cancelled"));
    if (done)
        done = co_await inWorker(m_services.workers, commitData, m_services.layout, m_record.id);
    if (done)
        co_return {};
    if (const auto removed = co_await remove(); !removed)
        m_services.report(m_record.name, removed.error());
    co_return fail(
        done.error().during(QStringLiteral("Cannot start container %1").arg(m_record.name)));
}

Task<> Instance::perform(api::ContainerAction action)
{
    const QString verb = action.verb;
    if (verb == u"pause" || verb == u"unpause")
        co_return co_await setPaused(verb == u"pause");
    const bool isRunning = m_link.isOpen() && isActive(m_report.value_or(m_status).state);
    if (verb == u"remove" && isRunning && !action.force)
        co_return wrongState("is running; stop it first, or force the removal");
    if (verb == u"remove")
        co_return co_await remove();
    if (verb == u"start" && m_status.state == MonitorState::Paused)
        co_return wrongState("is paused; unpause it instead");
    if (verb == u"start" && isRunning)
        co_return {};
    m_isRestartPending = false;
    m_retryTimer.stop();
    const bool startsAgain = verb == u"start" || verb == u"restart";
    const auto marked = co_await inWorker(
        m_services.workers, setStoppedByRequest, m_services.layout, m_record.id, !startsAgain);
    if (!marked) // a full disk must not prevent a stop
        m_services.report(m_record.name, marked.error());
    auto done = co_await stop(verb == u"kill" ? 0 : action.timeoutSeconds);
    if (done && startsAgain)
        done = co_await start();
    if (!done)
        co_return fail(
            done.error().during(QStringLiteral("Cannot %1 container %2").arg(verb, m_record.name)));
    co_return {};
}

Task<> Instance::start()
{
    m_report.reset();
    m_needsCleanUp = true;
    const auto launched = co_await launch();
    if (launched)
        co_return {};
    if (const auto cleaned = co_await cleanUp(); !cleaned)
        m_services.report(m_record.name, cleaned.error());
    co_return launched;
}

Task<> Instance::launch()
{
    const Layout &layout = m_services.layout;
    QD_CO_TRY_ASSIGN(runc, findRunc());
    const SandboxAccess access = m_record.pod ? m_record.pod->access : m_sandbox.access();
    auto bundling = inWorker(m_services.workers, createBundle, layout, m_record, access);
    Result<void> created;
    if (!m_record.pod)
        created = co_await m_sandbox.create();
    const auto bundled = co_await bundling;
    if (!created || !bundled)
        co_return created ? bundled : created;
    if (std::exchange(m_attaches, false)) {
        auto output = m_link.createOutput();
        QD_CO_TRY(output);
        m_output = std::move(*output);
    }
    m_link.open();
    TransientService service{
        unitName(m_record),
        QStringLiteral("Container %1").arg(m_record.name),
        m_record.launch.slice,
        {layout.monitorProgram, QStringLiteral("run"), *runc, layout.runcState(), m_record.id,
         layout.bundle(m_record.id), layout.data(m_record.id), m_record.launch.restartPolicy,
         QString::number(m_record.launch.stopSignal)},
        m_record.launch.cpuWeight};
    if (m_record.launch.terminal)
        service.command.append(QStringLiteral("terminal"));
    if (m_record.pod) {
        service.stopSeconds = m_record.pod->stopSeconds;
        service.stopLevel = m_record.pod->stopLevel;
        service.logFields = m_record.pod->logFields;
    }
    // The network is connected while runc creates the container.
    const auto connected = std::make_shared<std::optional<Result<void>>>();
    m_sandbox.connect().spawn(this, [this, connected](const Result<void> &outcome) {
        *connected = outcome;
        Q_EMIT stateUpdated();
    });
    const auto started = co_await m_services.units.start(service);
    const auto isConnected = [connected] { return connected->has_value(); };
    ignore(co_await waitUntil(this, &Instance::stateUpdated, isConnected));
    const auto network = connected->value_or(Result<void>());
    if (!started || !network)
        co_return started ? network : started;
    const auto hasReported = [this] { return m_report || !m_link.isOpen(); };
    QD_CO_TRY(co_await waitForMonitor(hasReported, kMonitorTimeout));
    if (!m_report)
        co_return fail(
            code::io,
            QStringLiteral("Its monitor exited; see the journal of %1.").arg(service.unit));
    if (m_report->state == MonitorState::Failed)
        co_return fail(monitorError(*m_report));
    // If the process has exited already, the caller gets its exit code.
    if (m_report->state == MonitorState::Exited)
        co_return co_await stop(0);
    setStatus(*m_report);
    co_return {};
}

Task<> Instance::stop(int timeoutSeconds)
{
    requestStop(timeoutSeconds);
    const auto hasExited = [this] { return !m_link.isOpen(); };
    const auto timeout = std::chrono::seconds(timeoutSeconds) + kMonitorTimeout;
    QD_CO_TRY(co_await waitForMonitor(hasExited, timeout));
    co_return co_await cleanUp();
}

Task<> Instance::setPaused(bool paused)
{
    const MonitorState from = paused ? MonitorState::Running : MonitorState::Paused;
    const MonitorState to = paused ? MonitorState::Paused : MonitorState::Running;
    if (m_status.state == to)
        co_return {};
    if (m_status.state != from)
        co_return wrongState("is not running");
    m_link.send(paused ? "pause" : "resume");
    const auto hasAnswered = [this, serial = m_status.serial] {
        return m_status.serial != serial || !m_link.isOpen();
    };
    QD_CO_TRY(co_await waitForMonitor(hasAnswered, kMonitorTimeout));
    if (m_status.state == to)
        co_return {};
    if (m_status.error.empty())
        co_return wrongState("has exited");
    co_return fail(monitorError(m_status));
}

Task<> Instance::openStreams(bool withInput)
{
    if (!m_link.isOpen())
        co_return wrongState("is not running");
    auto output = m_link.createOutput();
    QD_CO_TRY(output);
    FileDescriptor input = withInput ? m_link.openInput() : FileDescriptor();
    m_link.send(input.isValid() && m_record.launch.inputOnce ? "attach release-input" : "attach");
    const int serial = m_status.serial;
    const auto hasAnswered = [this, serial] {
        return m_status.serial != serial || !m_link.isOpen();
    };
    QD_CO_TRY(co_await waitForMonitor(hasAnswered, kMonitorTimeout));
    if (m_status.serial == serial)
        co_return wrongState("has exited");
    m_output = std::move(*output);
    m_input = std::move(input);
    co_return {};
}

Task<> Instance::remove()
{
    const Layout &layout = m_services.layout;
    auto done = co_await inWorker(m_services.workers, uncommitData, layout, m_record.id);
    QD_CO_TRY(done);
    // From here on, the next agent completes the removal if this one fails to.
    done = co_await stop(0);
    if (done && !m_record.pod)
        done = co_await trashVolumes();
    if (done)
        done = co_await inWorker(m_services.workers, removeTree, layout.data(m_record.id));
    m_isRemoved = true;
    Q_EMIT changed();
    co_return done.map_error([this](const Error &error) {
        return error.during(QStringLiteral("Cannot remove container %1").arg(m_record.name));
    });
}

/// Those that its image declares have no name, and belong to the container.
Task<> Instance::trashVolumes()
{
    for (qsizetype i = 0; i < m_record.launch.mounts.size(); ++i) {
        const QString directory = m_services.layout.ownVolume(m_record.id, i);
        const trash::Item item{
            .reason = trash::reason::kContainer,
            .name = m_record.name,
            .volume = m_record.launch.mounts.at(i).target.left(200)};
        if (!QDir(directory).isEmpty(QDir::AllEntries | QDir::Hidden | QDir::NoDotAndDotDot))
            QD_CO_TRY(co_await m_services.trash->put(directory, item));
    }
    co_return {};
}

/// Ends what is left of the last start, and records how it ended.
Task<> Instance::cleanUp(bool hasRebooted)
{
    if (!m_needsCleanUp)
        co_return {};
    const Layout &layout = m_services.layout;
    const bool hasEndedInOrder = m_report && m_report->state == MonitorState::Exited;
    const bool mayHaveUnit = !hasEndedInOrder && QFileInfo::exists(layout.bundle(m_record.id));
    m_link.send("kill");
    m_link.close();
    // Before the unit is stopped, because only runc can kill a paused container.
    auto done = co_await inWorker(m_services.workers, removeBundle, layout, m_record.id);
    if (mayHaveUnit) {
        const auto stopped = co_await m_services.units.stop(unitName(m_record));
        done = co_await inWorker(m_services.workers, removeBundle, layout, m_record.id);
        done = done ? stopped : done;
    }
    const auto released = co_await m_sandbox.release();
    m_needsCleanUp = !done || !released;
    if (m_record.pod && m_report && m_report->state == MonitorState::Failed) {
        m_report->error = monitorError(*m_report).message.toStdString();
        m_report->state = MonitorState::Exited;
    }
    if (const auto report = std::exchange(m_report, std::nullopt);
        report && report->state != MonitorState::Failed) {
        const monitor::Status last =
            finalStatus(*report, hasRebooted, m_services.clock.wallUs() / 1000);
        if (!hasEndedInOrder) {
            const QString path =
                layout.data(m_record.id) + u'/' + QLatin1String(monitor::kStatusFile);
            const auto text = QByteArray::fromStdString(monitor::formatStatus(last));
            const auto saved = co_await inWorker(m_services.workers, writeFile, path, text, 0600);
            done = done ? saved : done;
        }
        setStatus(last);
    }
    co_return done ? released : done;
}

Task<> Instance::cleanUpAndRestart(bool hasRebooted)
{
    const bool isRetry = !m_retryTimer.isActive() && std::exchange(m_isRestartPending, false);
    if (m_link.isOpen() || (!m_report && !m_needsCleanUp && !isRetry))
        co_return {}; // it runs, or another operation has handled its exit
    const bool restarts =
        (isRetry ||
         (m_report && shouldRestart(m_record.launch.restartPolicy, *m_report, hasRebooted))) &&
        !isStoppedByRequest(m_services.layout, m_record.id);
    auto done = co_await cleanUp(hasRebooted);
    if (done && restarts)
        done = co_await start();
    if (!done && restarts) { // at boot, a volume or the overlay network may come later
        m_isRestartPending = true;
        m_retryTimer.start(kRestartRetryInterval);
    }
    if (!done && !isRetry) {
        const QString action = restarts ? QStringLiteral("restart") : QStringLiteral("clean up");
        m_services.report(
            m_record.name,
            done.error().during(
                QStringLiteral("Cannot %1 container %2").arg(action, m_record.name)));
    }
    co_return {};
}

Task<> Instance::waitForMonitor(std::function<bool()> condition, std::chrono::seconds timeout)
{
    const QDeadlineTimer deadline(timeout);
    const auto met =
        co_await waitUntil(this, &Instance::stateUpdated, std::move(condition), deadline);
    if (met)
        co_return {};
    co_return fail(
        code::deadline, QStringLiteral("Timed out: no response from %1").arg(unitName(m_record)));
}

void Instance::readReport()
{
    const auto report = readStatus(m_services.layout.bundle(m_record.id));
    if (!report)
        return;
    m_report = report;
    if (isActive(report->state))
        setStatus(*report);
}

void Instance::setStatus(const monitor::Status &status)
{
    m_status = status;
    Q_EMIT changed();
}

tl::unexpected<Error> Instance::wrongState(const char *problem) const
{
    return fail(
        code::conflict,
        QStringLiteral("Container %1 %2.").arg(m_record.name, QLatin1String(problem)));
}

} // namespace qd::nativeruntime
