// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/cloudconfig/methods/methods.h"

#include "agent/cluster/control/node_lookup.h"
#include "agent/host/cloudconfig/files.h"
#include "agent/host/cloudconfig/node_facts.h"
#include "agent/host/cloudconfig/preview.h"
#include "agent/host/systemd/client.h"
#include "shared/async/async.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/text_file.h"

#include "shared/base/invalid.h"
#include <QDir>
#include <QScopeGuard>

namespace qd::cloudconfig {

namespace {

constexpr qsizetype kMaxMethodTextBytes = 512 << 10;
constexpr int kMaxPendingPreviews = 16;

/// Viewers may call this, so it uses nothing of the node but its name, addresses and unit names.
Result<api::CloudConfigPreview> previewText(const QByteArray &text, const QString &nodeName)
{
    if (text.size() > kMaxMethodTextBytes)
        return fail(sizeLimitError(kMaxMethodTextBytes).during(QStringLiteral("User data")));
    const NodeFacts node = readNodeFacts({}).value_or(NodeFacts());
    return preview(
        text, {.hostName = nodeName,
               .addresses = node.addresses,
               .isLocalNode = node.isLocalNode,
               .unitFiles = readUnitFileNames({})});
}

Result<api::StoredCloudConfig> readStored()
{
    const auto bytes = readFileBytes(kUserDataPath, kMaxMethodTextBytes);
    if (!bytes && bytes.error().code == code::notFound)
        return api::StoredCloudConfig{kUserDataPath, {}};
    UnpackBudget budget{kMaxMethodTextBytes};
    QD_TRY_ASSIGN(text, bytes ? unpacked(*bytes, &budget) : bytes);
    if (firstNonUtf8Line(*text) != 0)
        return invalid(kUserDataPath + QStringLiteral(" is not UTF-8 text"));
    return api::StoredCloudConfig{kUserDataPath, QString::fromUtf8(*text)};
}

Result<void> validateAndStore(const QByteArray &text, const QString &nodeName)
{
    QD_TRY_ASSIGN(checked, previewText(text, nodeName));
    if (const api::CloudConfigFinding *const error = firstError(*checked))
        return invalid(
            QStringLiteral("Invalid user data: line %1: %2").arg(error->line).arg(error->message));
    return replaceFile({}, kUserDataPath, text, 0600);
}

/// The unit belongs to the machine's service manager, which need not be the agent's unit engine.
Task<> restartCloudinit()
{
    using systemd::Client;
    const QScopedPointer<Client, QScopedPointerDeleteLater> client(
        new Client({.socket = QStringLiteral("/run/systemd/private")}, Client::Subscription::All));
    if (!client->open())
        co_return fail(code::io, client->connectError());
    client->manager(QStringLiteral("Subscribe"), {}, [](const Result<QVariantList> &) {});
    auto job = fromCallback<QString>([&client](const auto &done) {
        client->runJob(
            QStringLiteral("RestartUnit"),
            {QStringLiteral("coreos-cloudinit.service"), QStringLiteral("replace")},
            [done](const Result<quint32> &queued) {
                if (!queued)
                    done(fail(queued.error()));
            },
            [done](quint32, const Result<QString> &result) { done(result); });
    });
    QD_CO_TRY_ASSIGN(result, co_await job);
    if (*result != u"done")
        co_return fail(code::io, QStringLiteral("see the journal of coreos-cloudinit.service"));
    co_return {};
}

class CloudConfigMethods : public QObject {
public:
    explicit CloudConfigMethods(const control::FeatureContext &context)
        : m_nodes(context)
        , m_runDirectory(context.workloads.runDirectory)
    {
        m_worker.setMaxThreadCount(1);
        serveOnNode(context.methods, api::kCloudConfigPreview, &CloudConfigMethods::preview);
        serveOnNode(context.methods, api::kCloudConfigGet, &CloudConfigMethods::get);
        serveOnNode(context.methods, api::kCloudConfigSet, &CloudConfigMethods::set);
        rpc::serve(context.methods, api::kCloudConfigKeys, [](const auto &call) {
            call.reply(api::Items<api::CloudConfigKey>{documentKeys()});
        });
    }

private:
    template <class Method, class Member>
    void serveOnNode(rpc::Methods &methods, const Method &method, Member run)
    {
        rpc::serve(methods, method, [this, run](const auto &call) {
            if (m_nodes.runsHere(call.raw(), call->node))
                (this->*run)(call.request()).spawn(this, call);
        });
    }

    Result<void> checkOwnRoot() const
    {
        const QString refusal = QStringLiteral("%1 has no user data: %2").arg(m_nodes.selfName());
        if (QDir::cleanPath(m_runDirectory) != u"/run/quarterdeck")
            return fail(
                code::unsupported, refusal.arg("its agent is not the machine's own service"));
        if (nodeRoot() == NodeRoot::SharedHost)
            return fail(
                code::unsupported,
                refusal.arg("it shares the host's files. Start the cluster with --network own"));
        return {};
    }

    Task<api::CloudConfigPreview> preview(api::CloudConfigText request)
    {
        if (*m_pendingPreviews >= kMaxPendingPreviews)
            co_return fail(code::limit, QStringLiteral("Too many previews are waiting; try again"));
        ++*m_pendingPreviews;
        const auto release = qScopeGuard([pending = m_pendingPreviews] { --*pending; });
        auto work = inWorker(m_worker, previewText, request.text.toUtf8(), m_nodes.selfName());
        co_return co_await work;
    }

    Task<api::StoredCloudConfig> get(api::CloudConfigNode /*request*/)
    {
        QD_CO_TRY(checkOwnRoot());
        auto work = inWorker(m_worker, readStored);
        co_return co_await work;
    }

    Task<api::StoredCloudConfig> set(api::CloudConfigChange change)
    {
        QD_CO_TRY(checkOwnRoot());
        if (change.apply && nodeRoot() != NodeRoot::Own)
            co_return fail(
                code::unsupported,
                QStringLiteral("%1 booted without user data, so it cannot apply any now. Set it "
                               "without applying, then reboot the node")
                    .arg(m_nodes.selfName()));
        auto work = inWorker(m_worker, validateAndStore, change.text.toUtf8(), m_nodes.selfName());
        auto done = co_await work;
        QD_CO_TRY(done);
        if (change.apply)
            done = co_await restartCloudinit();
        if (!done)
            co_return fail(
                done.error().during(QStringLiteral("The user data is saved, but applying failed")));
        co_return api::StoredCloudConfig{kUserDataPath, change.text};
    }

    control::NodeLookup m_nodes;
    QString m_runDirectory;
    /// Shared, because tasks are destroyed after the members.
    std::shared_ptr<int> m_pendingPreviews = std::make_shared<int>(0);
    QThreadPool m_worker;
};

} // namespace

control::Feature startMethods(const control::FeatureContext &context)
{
    return std::make_unique<CloudConfigMethods>(context);
}

} // namespace qd::cloudconfig
