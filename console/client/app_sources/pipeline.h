// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deployment.h"
#include "console/client/app_sources/compose_source.h"
#include "console/client/app_transfers/project.h"
#include "shared/protocol/application/summary.h"

/// How every client changes an application: open() a draft, edit it, propose(), and execute().
namespace qd::definition {

/// Its definition is empty if the application is new.
Task<Draft> open(kubeclient::Client client, QString ns, QString name);
/// Opens the application that the files name.
Task<Draft> open(kubeclient::Client client, ComposeInput input);
/// Makes the files its source. Pass the draft's project through project::build() next.
Task<Draft> withCompose(kubeclient::Client client, Draft draft, ComposeInput input);
/// For a caller that cannot build: uses the images of earlier builds, and fails if one is missing.
Task<Draft> withBuiltImages(session::Client &session, Draft draft);

struct Proposal {
    deploy::Plan plan; ///< its warnings lack those of the Compose project
    QList<SummaryLine> summary;
    StringMap routes;         ///< as Definition::routes, of the domains that are deployed
    compose::Project project; ///< with the uploads that precede the plan
    QStringList helm;         ///< the arguments, if helm executes the plan
    deploy::Revision last;
    /// Those of the plan's warnings to which a person must consent. Whoever has that clears them.
    QStringList needsConsent = {};
};

/// Writes nothing, and can be repeated.
Task<Proposal> propose(kubeclient::Client client, Draft draft);
/// The definition of a chart is Helm's own release, so that `helm` can change it too.
Task<Proposal> proposeChart(session::Client &session, deploy::Application release);
Proposal proposeChartRollback(const deploy::Revision &revision, const deploy::Revision &newest);
/// Warns if the cluster would not serve the domains. Empty if that is unknown.
Task<QStringList> domainWarnings(session::Client &session, Proposal proposal);

/// Fails, and says how to consent, unless Proposal::needsConsent is empty. execute() calls it.
Result<void> requireConsent(const Proposal &proposal);

struct Executor {
    kubeclient::Client client;
    deploy::Observer observer = {};
    project::Progress transfer = {};
    session::Client *helm = nullptr; ///< whom helm runs as; it must outlive the task
    /// Called after the uploads. From then on, cancelling the task may not stop the deployment.
    std::function<void()> starting = {};
};
/// Uploads and deploys. The warnings of the upload are among the deployment's notes.
Task<deploy::Deployment> execute(Executor executor, Proposal proposal, deploy::Options options);
/// Whether execute() has failed before the deployment began. After code::unsupported, converting
/// without compose::Options::transfers may succeed.
bool isUploadError(const Error &error);

/// Makes the replicas a setting. Scaling needs no deployment, so this records no new revision.
Task<> recordReplicas(kubeclient::Client client, Draft draft, QString service, qint64 replicas);
/// As deploy::planRemoval(). A Compose project's settings stay with its volumes; with
/// `isTemporary`, also if it has none. The restrictions of any application do.
Task<deploy::Plan> planRemoval(
    kubeclient::Client client, deploy::Application app, deploy::Removal removal, bool isTemporary);

} // namespace qd::definition
