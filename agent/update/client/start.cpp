// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/client/start.h"

#include "agent/cluster/control/cluster_collection.h"
#include "agent/update/client/package_engine.h"
#include "shared/base/json_text.h"
#include "shared/net/http/change_reporter.h"

namespace qd::update::client {
namespace {

/// One line of JSON, for update_engine_client.
QByteArray statusLine(const UpdateEngine &engine, qint64 attempt = 0)
{
    const Status &status = engine.status();
    const bool isStaged = !status.isInstalling() && !status.stagedVersion().isEmpty();
    const QString offered = status.isInstalling() ? status.offeredVersion : QStringLiteral("0.0.0");
    const QJsonObject object{
        {"lastChecked", status.lastCheck.isValid() ? status.lastCheck.toSecsSinceEpoch() : 0},
        {"progress", double(status.doneBytes) / double(std::max<qint64>(status.totalBytes, 1))},
        {"operation", operationName(status)},
        {"newVersion", isStaged ? status.stagedVersion() : offered},
        {"newSize",
         isStaged ? kHeaderBytes + status.disk->other.manifest->imageBytes : status.totalBytes},
        {"reason", engine.row().reason},
        {"mayCheck", mayCheck(status, engine.settings()).has_value()},
        {"attempt", attempt},
        {"finishedAttempts", engine.finishedAttempts()}};
    return compactJson(object) + '\n';
}

const QByteArray kJsonField = "Content-Type: application/json\r\n";

http::Response errorResponse(int status, const Error &error)
{
    const QJsonObject object{{"code", error.code}, {"message", error.text()}};
    return {status, kJsonField, compactJson(object) + '\n'};
}

/// The engine with its two interfaces: the control methods and the local socket.
class UpdateClient final : public QObject {
public:
    UpdateClient(
        const control::FeatureContext &context, const UpdateEngine::Setup &setup,
        const LocalAccess &access)
        : m_settings(setup.settings)
        , m_coordinator(setup.coordinator)
        , m_policy(access.policy)
        , m_nodes(context)
        , m_rows(context.methods, m_nodes, api::kNodeUpdates, api::kNodeUpdate, &NodeUpdate::id)
        , m_socket(std::bind_front(&UpdateClient::handle, this), kSocketLimits)
        , m_packages(startPackageEngine(setup, context.workloads.runDirectory))
        , m_engine(setup)
    {
        const auto publish = [this] { m_rows.assignLocal({row()}); };
        connect(&m_engine, &UpdateEngine::changed, this, publish);
        if (m_packages)
            connect(m_packages.get(), &PackageEngine::changed, this, publish);
        publish();
        m_rows.serveListing(context.methods, api::kUpdateStatus);
        serve(context.methods, api::kUpdateCheck, [this](const auto &) {
            return m_packages ? m_packages->check() : m_engine.check();
        });
        serve(context.methods, api::kUpdateConfigure, [this](const auto &request) {
            return configure(request);
        });
        serve(context.methods, api::kUpdateRollback, [this](const auto &request) {
            return m_engine.rollBack(request.reboot);
        });
        serve(context.methods, api::kUpdateReset, [this](const auto &request) {
            return m_packages ? m_packages->reset(request.retry) : m_engine.reset(request.retry);
        });

        m_changes.setObserver(access.audit);
        const QString path = context.workloads.runDirectory + QStringLiteral("/update.sock");
        if (const auto listening = m_socket.listenLocal(path); !listening)
            qCWarning(lcUpdateEngine).noquote() << listening.error().text();
    }

private:
    static constexpr http::Limits kSocketLimits{
        .bodyBytes = 4'096, .connections = 256, .unsentBytes = 1 << 20};

    NodeUpdate row() const
    {
        return m_packages ? m_packages->describe(m_engine.row()) : m_engine.row();
    }

    /// Routes the call to its node, runs the task there, and replies with the node's state.
    template <class Request, class Start>
    void serve(rpc::Methods &methods, const api::Method<Request, NodeUpdate> &method, Start start)
    {
        rpc::serve(methods, method, [this, start](const auto &call) {
            if (!m_nodes.runsHere(call.raw(), call->node))
                return;
            start(call.request()).spawn(m_engine.tasks(), [this, call](const Result<void> &done) {
                call.reply(done.map([this] { return row(); }));
            });
        });
    }

    Task<> configure(api::UpdateConfiguration change) { co_return m_settings.configure(change); }

    void handle(const http::Request &request, const http::Answer &plain)
    {
        const QByteArray name = request.path.toByteArray().mid(1);
        const bool isRead = request.method == http::Method::Get;
        const bool isReboot = name == "reboot" || name == "need-reboot";
        const bool isKnown = isRead ? name == "status" || name == "watch"
                                    : request.method == http::Method::Post &&
                                          (isReboot || name == "check" || name == "reset");
        if (!isKnown)
            return plain.send(errorResponse(404, {code::notFound, "Unknown request"}));

        http::Answer answer = plain;
        const QString caller = isRead ? QString() : http::callerName(request);
        if (!isRead)
            answer = m_changes.track(plain, {caller, "update", "update." + name, {}});
        if (!isRead && !http::isPrivileged(m_policy, request)) {
            const QString message = http::denialMessage(request, "update or reboot this node");
            return answer.send(errorResponse(403, {code::denied, message}));
        }
        if (!isReboot && m_settings.current().isEngineStopped)
            return answer.send(
                errorResponse(503, {code::unreachable, "update-engine.service is stopped"}));
        if (name == "watch")
            return watch(answer);
        perform(name, caller).spawn(m_engine.tasks(), [this, answer](const Result<qint64> &done) {
            answer.send(
                done ? http::Response{200, kJsonField, statusLine(m_engine, *done)}
                     : errorResponse(409, done.error()));
        });
    }

    /// Returns the number of the attempt that it started, or 0.
    Task<qint64> perform(QByteArray name, QString caller)
    {
        // Any user may request the status, which must not queue up disk work.
        if (name != "status" || !std::exchange(m_isRefreshing, true)) {
            ignore(co_await m_engine.refresh());
            m_isRefreshing = false;
        }
        if (name == "check")
            co_return m_engine.startCheck();
        const Status &status = m_engine.status();
        if (name == "reboot")
            m_coordinator.requestReboot(QStringLiteral("Requested by ") + caller);
        if (name == "need-reboot" && status.stagedVersion().isEmpty())
            m_coordinator.setStagedVersion(status.version);
        if (name != "reset")
            co_return 0;
        if (status.stagedVersion().isEmpty())
            m_coordinator.setStagedVersion({}); // undoes need-reboot
        Result<void> done;
        if (!status.board.isEmpty())
            done = co_await m_engine.reset(false);
        co_return done.map([] { return qint64(0); });
    }

    void watch(const http::Answer &answer)
    {
        auto send = [this, answer, last = QByteArray()]() mutable {
            if (m_settings.current().isEngineStopped)
                return answer.end();
            const QByteArray line = statusLine(m_engine);
            if (std::exchange(last, line) != line)
                answer.part(line);
        };
        answer.begin(200, kJsonField);
        send();
        const auto subscription = std::make_shared<QObject>();
        connect(&m_engine, &UpdateEngine::changed, subscription.get(), send);
        answer.hold(subscription);
    }

    SettingsSource &m_settings;
    Coordinator &m_coordinator;
    http::AccessPolicy m_policy;
    control::NodeLookup m_nodes;
    control::ClusterCollection<NodeUpdate> m_rows;
    http::ChangeReporter m_changes;
    bool m_isRefreshing = false;
    http::Server m_socket;
    std::unique_ptr<PackageEngine> m_packages; ///< outlives the calls, which m_engine owns
    UpdateEngine m_engine;
};

} // namespace
} // namespace qd::update::client

qd::control::Feature qd::update::startUpdateClient(
    const control::FeatureContext &context, const BootRecord &boot, SettingsSource &settings,
    UpdateServer &server, Coordinator &coordinator, const LocalAccess &access)
{
    const client::UpdateEngine::Setup setup{
        boot,          context.machineId, context.nodeName, context.workloads.stateDirectory,
        context.clock, settings,          server,           coordinator,
        context.events};
    return std::make_unique<client::UpdateClient>(context, setup, access);
}
