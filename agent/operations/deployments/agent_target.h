// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/deployments/author.h"
#include "agent/operations/deployments/saved_data.h"
#include "shared/protocol/api/methods/node_deployments.h"
#include "shared/protocol/deployment/runner.h"

namespace qd::deployments {

inline SavedData::Scope
scopeOf(const kube::server::User &user, const QString &ns, const QString &name)
{
    return {ns, name, user.groups.contains(u"quarterdeck:admin")};
}

/// The response to a GET of deploy::kDeploymentsPath with a deploy::RouteQuery.
Task<QJsonObject>
routeStatus(const operations::Features *all, QString ns, QString restricted, QString probed);

/// Passes each request to the API server's handlers, authenticated and authorized as the author.
class AgentTarget final : public deploy::Target {
public:
    struct Setup {
        operations::Context context;
        Authors authors;
        Author author;
        deploy::Plan plan;
        /// Precedes each change. It fails if another leader has continued the deployment.
        std::function<Task<>()> confirm;
        SavedData &saved;
        /// What a GET of deploy::kDeploymentsPath responds to this user.
        std::function<Result<QJsonObject>(const kube::server::User &, bool withPast)> status;
    };
    explicit AgentTarget(Setup setup)
        : Target(setup.plan.application.ns, setup.context.kubernetes.clock)
        , m_setup(std::move(setup))
    {
    }

    Task<QJsonObject> send(Request request) override;
    Task<QByteArray> readLog(QJsonObject pod, QString container, bool previous) override;
    Task<deploy::ImagePins> pull(deploy::ImageNeed need) override;
    Task<deploy::DataCopy> backUp(QStringList claims) override;
    Task<> checkData(deploy::DataPoint data) override;
    Task<deploy::DataCopy> restore(deploy::DataPoint data, QString id) override;
    Task<deploy::DatabaseUpgrade> checkDatabase(deploy::DatabaseNeed need) override;
    Task<>
    switchToUpgraded(deploy::DatabaseUpgrade upgrade, QString id, QString deploymentId) override;

private:
    void startWatching() override;
    const kube::State &state() const { return m_setup.context.kubernetes.state(); }
    Task<kube::server::User> authorize(kube::rbac::Action action);
    Task<kube::server::User> authorize(const char *verb, const char *resource, const QString &ns);
    /// Whoever may create pods and Secrets in the namespace can read and replace its data anyway.
    Task<kube::server::User> authorizeData();
    /// Records that the data which this restore displaces covers only these directories, if any.
    Task<> markDirectories(QString restoreId, QStringList directories);
    /// Takes a backup, or with `backup`, restores that one.
    Task<deploy::DataCopy> copyData(QStringList claims, QString backup, QString restoreId);
    void audit(
        const kube::server::User &user, const QString &action, QStringList target,
        int status) const;
    /// As it will be when the plan has been applied.
    Task<QJsonObject> planned(QJsonObject reference);
    Task<QList<api::RegistryAuth>> credentialsOf(QJsonObject pod);

    Setup m_setup;
    QObject m_receiver;
};

} // namespace qd::deployments
