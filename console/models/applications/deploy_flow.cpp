// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/applications/deploy_flow.h"

#include "console/client/app_orders/sources.h"
#include "console/client/app_sources/fields.h"
#include "console/client/app_sources/lost_volumes.h"
#include "console/client/app_sources/plain_variables.h"
#include "console/client/app_transfers/project.h"
#include "console/client/kube/discovery.h"
#include "console/models/common/application_words.h"
#include "console/models/common/background_work.h"
#include "console/models/common/guarded_client.h"
#include "console/models/common/manifest_text.h"
#include "console/models/common/recorded_workflow.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"
#include "shared/protocol/api/methods/certificates.h"
#include "shared/protocol/api/methods/ingress.h"
#include "shared/protocol/application/databases.h"
#include "shared/protocol/application/input_fields.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/workloads.h"

namespace qd::models {
namespace {

using definition::Proposal;
using deploy::Change;
using kube::stringAt;

QVariant stepOf(const QString &name, Tone::Value tone, const QString &note)
{
    return QVariantMap{{"name", name}, {"tone", int(tone)}, {"note", note}};
}

QString signOf(bool existed, bool remains)
{
    return existed == remains ? QStringLiteral("~") : remains ? "+" : QStringLiteral("−");
}

/// The name of a service or a volume; empty for an object that only Kubernetes' users know.
QString plainTitleOf(const QJsonObject &object)
{
    if (stringAt(object, "kind") == u"PersistentVolumeClaim")
        return DeployFlow::tr("Volume %1").arg(stringAt(object, "metadata.name"));
    const bool isService = !applications::podTemplateOf(object).isEmpty();
    return isService ? applications::serviceNameOf(object) : QString();
}

/// The subjects of summary lines that the object stands for.
QStringList summarySubjectsOf(const QJsonObject &object)
{
    QStringList subjects{plainTitleOf(object)};
    for (const QJsonObject &rule : kube::objectsAt(object, "spec.rules"))
        subjects += stringAt(rule, "host");
    for (const QJsonObject &port : kube::objectsAt(object, "spec.ports")) {
        if (matchesWhole(stringAt(object, "spec.type"), "LoadBalancer|NodePort"))
            subjects += DeployFlow::tr("Port %1").arg(port["port"].toInt());
    }
    return subjects;
}

/// The volumes and the published ports that the plan adds.
QList<definition::SummaryLine> newVolumesAndPorts(const deploy::Plan &plan)
{
    QList<definition::SummaryLine> lines;
    for (const Change &change : plan.changes) {
        if (change.action != Change::Create)
            continue;
        const QString size = stringAt(change.object, "spec.resources.requests.storage");
        if (stringAt(change.object, "kind") == u"PersistentVolumeClaim")
            lines += {plainTitleOf(change.object), DeployFlow::tr("new, of %1").arg(size)};
        if (stringAt(change.object, "kind") != u"Service")
            continue;
        const bool keepsNumber = stringAt(change.object, "spec.type") == u"LoadBalancer";
        for (const QString &port : summarySubjectsOf(change.object).mid(1))
            lines +=
                {port, keepsNumber ? DeployFlow::tr("published on the cluster's nodes")
                                   : DeployFlow::tr("published as a node port")};
    }
    return lines;
}

QVariantList summarySteps(const Proposal &proposal)
{
    QStringList before;
    QStringList after;
    for (const Change &change : proposal.plan.changes) {
        if (change.action != Change::Create)
            before += summarySubjectsOf(change.before.isEmpty() ? change.object : change.before);
        if (change.action != Change::Delete)
            after += summarySubjectsOf(change.object);
    }

    QVariantList steps;
    for (const auto &[subject, change, isLoss] : proposal.summary) {
        QVariantMap step = stepOf(subject, isLoss ? Tone::Warn : Tone::Neutral, change).toMap();
        const bool remains = after.contains(subject) || proposal.plan.baseRevision == 0;
        if (!isLoss || !remains) // a warning keeps its mark
            step["sign"] = signOf(before.contains(subject), remains);
        step["isSummary"] = true;
        steps += step;
    }
    return steps;
}

/// The steps of a reviewed plan, as its progress shows them: its services and its volumes.
QVariantList progressSteps(const QVariantList &reviewed)
{
    QVariantList steps;
    for (const QVariant &each : reviewed) {
        QVariantMap step = each.toMap();
        step.remove("sign");
        if (step.contains("isFolded"))
            step["isFolded"] = step.value("title").toString().isEmpty();
        if (!step.contains("isSummary"))
            steps += step;
    }
    return steps;
}

/// The fields of the last deployment if it was rolled back, and else `running`. Also `running` if
/// the failed edit needs files that are not on this computer.
Task<QJsonObject>
rolledBackFields(kubeclient::Client client, deploy::Application app, QJsonObject running)
{
    QD_CO_TRY_ASSIGN(last, co_await deploy::deployments(client, app.ns, app.name));
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, app));
    const auto undone =
        std::ranges::find(*last, QString(deploy::phase::kRolledBack), &deploy::Deployment::phase);
    if (undone == last->end() || history->size() < 2 ||
        !history->first().application.note.startsWith(deploy::kRollbackNote))
        co_return running;

    const auto failed = definition::definitionIn(history->mid(1));
    if (!failed || failed->source.kind != app.source)
        co_return running;
    const QString path = failed->source.path;
    const bool isHere = !path.isEmpty() && path == stringAt(running, "file");
    if (!isHere && failed->source.origin != definition::origin::kText)
        co_return running;

    QJsonObject fields = definition::fieldsOf(*failed);
    fields["note"] = DeployFlow::tr("This is the change that was rolled back. Correct it, and "
                                    "deploy it again.") +
                     u'\n' + ApplicationWords::plain(undone->cause);
    co_return fields;
}

auto callAgent(session::Client &client, const auto &method)
{
    return fromFuture(session::call(client, method, {}, {.deadlineMs = 60'000}));
}

/// The steps that name the hooks of a rollback or uninstallation, and what it touches outside the
/// namespace. Any operator of the namespace can rewrite a revision, so the latter needs consent.
Task<QVariantList> auditRevision(kubeclient::Client client, deploy::Plan plan)
{
    deploy::Application &app = plan.application;
    if (app.source == u"helm") {
        QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, app));
        app.objects += history->value(0).application.objects;
        if (app.note.isEmpty())
            app.input = history->value(0).application.input;
    }
    QD_CO_TRY_ASSIGN(hooks, deploy::parseManifests(stringAt(app.input, "hooks").toUtf8()));
    auto discovery = kubeclient::discover(client);
    QD_CO_TRY_ASSIGN(served, co_await discovery);
    QVariantList steps;
    for (const QJsonObject &hook : *hooks)
        steps += stepOf(deploy::nameOf(hook), Tone::Warn, DeployFlow::tr("Helm hook"));
    QStringList outside;
    for (const QJsonObject &object : app.objects + *hooks) {
        const QString group = stringAt(object, "apiVersion").section(u'/', -2, -2);
        const auto *const kind = served->find(stringAt(object, "kind") + u'.' + group);
        if (!kind || !kind->type.has(kube::Resource::Namespaced) ||
            kube::valueAt(object, "metadata.namespace").toString(app.ns) != app.ns)
            outside += deploy::nameOf(object);
    }
    outside.removeDuplicates();
    if (!outside.isEmpty())
        steps += stepOf(DeployFlow::tr("Outside the namespace"), Tone::Bad, outside.join(", "));
    co_return steps;
}

/// Of the Ingress and the TLS Secret with this NAMESPACE/NAME.
Task<deploy::Status> httpsStatus(session::Client &client, QString id, bool isLocal)
{
    using deploy::Status;
    QD_CO_TRY_ASSIGN(issued, co_await callAgent(client, api::kCertificateList));
    QD_CO_TRY_ASSIGN(routes, co_await callAgent(client, api::kIngressRouteList));
    QD_CO_TRY_ASSIGN(ingress, co_await callAgent(client, api::kIngressStatus));
    const auto route = std::ranges::find(routes->items, "ingress/" + id, &IngressRoute::source);
    const auto tls = std::ranges::find(issued->items, id, &TlsCertificate::id);
    if (tls != issued->items.end() && tls->state == TlsCertificate::State::Failed)
        co_return Status{Status::Failing, tls->message};
    if (route != routes->items.end() && route->state != IngressRoute::State::Active)
        co_return Status{Status::Failing, route->message};
    if (route == routes->items.end() || tls == issued->items.end() || !ingress->ready ||
        tls->state != TlsCertificate::State::Valid)
        co_return Status{Status::Waiting, DeployFlow::tr("Waiting for the route and certificate")};
    const QString addresses = ingress->settings.addresses.join(", ");
    // This computer has no route to a local cluster's own network.
    if (isLocal && addresses.startsWith(u"192.168.231."))
        co_return Status{Status::Done, DeployFlow::tr("Ready, but only inside the local cluster")};
    co_return Status{Status::Done, DeployFlow::tr("Point the domain at %1").arg(addresses)};
}

api::IssuerSettings issuerFor(const QString &acmeEmail)
{
    if (acmeEmail.isEmpty())
        return {.kind = "cluster"};
    const QString server = "https://acme-v02.api.letsencrypt.org/directory";
    return {.kind = "acme", .server = server, .email = acmeEmail, .acceptTerms = true};
}

/// The ingress then cannot start until the plan has given that port up.
bool publishesWebPort(const deploy::Plan &plan)
{
    const auto isWeb = [](const QJsonObject &each) {
        return each["port"] == 80 || each["port"] == 443;
    };
    return std::ranges::any_of(plan.changes, [&isWeb](const deploy::Change &change) {
        const QJsonObject &stored =
            change.action == deploy::Change::Delete ? change.object : change.before;
        return kube::stringAt(stored, "spec.type") == u"LoadBalancer" &&
               std::ranges::any_of(kube::objectsAt(stored, "spec.ports"), isWeb);
    });
}

/// A revision is recorded before its objects, so an interrupted update leaves one that is not live.
Task<bool> matchesCluster(kubeclient::Client client, deploy::Revision revision)
{
    if (revision.application.source == u"deployment")
        co_return true;
    if (revision.application.source == u"helm")
        co_return kube::stringAt(revision.record, "metadata.labels.status") == u"deployed";
    auto planning = deploy::plan(client, revision.application);
    QD_CO_TRY_ASSIGN(plan, co_await planning);
    co_return std::ranges::all_of(plan->changes, [](const Change &change) {
        const bool hasExpired =
            change.action == Change::Create &&
            kube::valueAt(change.object, "spec.ttlSecondsAfterFinished").isDouble();
        return change.action == Change::Unchanged || change.action == Change::Keep || hasExpired;
    });
}

Task<Proposal>
proposeRemoval(kubeclient::Client client, deploy::Application app, deploy::Removal removal)
{
    QD_CO_TRY_ASSIGN(plan, co_await definition::planRemoval(client, app, removal, false));
    co_return Proposal{*plan};
}

} // namespace

void DeployFlow::setClient(session::Client *client)
{
    const auto *const guard = qobject_cast<GuardedClient *>(client);
    m_direct = guard ? &guard->inner() : client;
    m_kube = kubeclient::Client(client ? kubeclient::sessionTransport(*client) : nullptr);
    m_canUpload = true;
    if (needsWindow())
        Q_EMIT failed(
            tr("The change of %1 was interrupted").arg(ApplicationWords::name(key())),
            tr("Disconnected"));
    reset();
}

void DeployFlow::reset()
{
    m_task.cancel();
    m_stage = Editing;
    m_error = m_activity = m_backup = QString();
    m_warnings = m_notices = m_lostVolumes = QStringList();
    m_needsIngress = m_needsIssuer = m_wantsAbort = false;
    m_deployment = {};
    m_domains.clear();
    m_steps.clear();
    Q_EMIT changed();
}

void DeployFlow::run(Task<> task, Stage during, Stage after)
{
    if (!m_direct)
        return;
    if (during == Loading)
        reset();
    m_stage = during;
    Q_EMIT changed();
    m_task = std::move(task).spawn(this, [this, after](const Result<void> &result) {
        m_stage = result || after == Finished ? after : Editing;
        if (m_stage == Review)
            m_steps = summarySteps(m_proposal) + m_steps;
        for (const QString &warning : m_stage == Review ? m_warnings : QStringList())
            m_steps.prepend(stepOf(tr("Note"), Tone::Warn, warning));
        m_activity.clear();
        m_error = result ? QString() : result.error().text();
        Q_EMIT changed();
    });
}

void DeployFlow::setStep(const QString &name, Tone::Value tone, const QString &note)
{
    for (QVariant &step : m_steps) {
        QVariantMap fields = step.toMap();
        if (fields.value("name") != name)
            continue;
        fields.insert(stepOf(name, tone, ApplicationWords::plain(note)).toMap());
        // Any object is worth seeing while it holds up the plan.
        if (fields.contains("isFolded"))
            fields["isFolded"] = tone == Tone::Good && fields.value("title").toString().isEmpty();
        step = fields;
    }
    Q_EMIT changed();
}

void DeployFlow::showTransfer(const QString &step, qint64 doneBytes, qint64 totalBytes)
{
    m_activity = totalBytes == 0
                     ? step
                     : tr("%1: %2 of %3").arg(step, formatSize(doneBytes), formatSize(totalBytes));
    Q_EMIT changed();
}

Task<definition::Draft> DeployFlow::withBuilds(definition::Draft draft, bool rebuilds)
{
    auto building = project::build(
        session()->client(), *draft.project, {.always = rebuilds},
        std::bind_front(&DeployFlow::showTransfer, this));
    QD_CO_TRY_ASSIGN(built, co_await building);
    draft.project = *built;
    for (const compose::Warning &warning : built->warnings)
        m_warnings += warning.text();
    for (const compose::Upload &upload : built->uploads)
        m_warnings += tr("%1 gets its files from %2").arg(upload.service, upload.source);
    co_return draft;
}

void DeployFlow::plan(const QString &source, const QVariantMap &fields, const QString &editedKey)
{
    m_editedKey = editedKey;
    if (m_shownKey != editedKey)
        m_shownKey.clear();
    m_isRemoval = false;
    run(review(planSource(source, QJsonObject::fromVariantMap(fields))), Loading, Review);
}

Task<Proposal> DeployFlow::planSource(QString source, QJsonObject fields)
{
    const bool rebuilds = fields.take("rebuild").toBool();
    const QString name = stringAt(fields, "name");
    QD_CO_TRY(require(!name.isEmpty() || source == u"compose", tr("Enter a name.")));
    if (source == u"helm") {
        const deploy::Application release{stringAt(fields, "namespace"), name, source, {}, fields};
        co_return co_await definition::proposeChart(*m_direct, release);
    }
    const definition::DialogInput input{source, fields, m_shownKey, m_canUpload};
    auto draft = co_await definition::draftOf(m_kube, input);
    if (draft && draft->project && stringAt(fields, "file").isEmpty())
        draft = co_await definition::withBuiltImages(*session()->client(), *draft);
    else if (draft && draft->project)
        draft = co_await withBuilds(*draft, rebuilds);
    QD_CO_TRY(draft);
    m_notices += draft->doubts;
    if (draft->stored.source.kind.isEmpty()) // for a correction after its first deployment fails
        m_shownKey = draft->definition.key();
    co_return co_await definition::propose(m_kube, *draft);
}

void DeployFlow::planRemoval(ApplicationsModel *list, const QString &key, const QString &data)
{
    const ApplicationGroup group = list->group(key);
    const deploy::Application app{
        key.section(u'/', 0, 0), key.section(u'/', 1), group.source, group.objects};
    deploy::Removal removal{data != u"keep"};
    if (group.source == u"compose" && data != u"all")
        removal.keptClaims += compose::kProjectClaim;
    m_isRemoval = true;
    run(review(proposeRemoval(m_kube, app, removal)), Loading, Review);
}

Task<> DeployFlow::review(Task<Proposal> planning)
{
    QD_CO_TRY_ASSIGN(planned, co_await planning);
    m_proposal = *planned;
    m_warnings += m_proposal.plan.warnings;
    const QStringList verbs{tr("Create"),    tr("Change"), tr("Replace"),
                            tr("Unchanged"), tr("Delete"), tr("Keep")};
    const QList tones{Tone::Busy, Tone::Busy, Tone::Warn, Tone::Neutral, Tone::Bad, Tone::Neutral};
    const bool isDerived = matchesWhole(m_proposal.plan.application.source, "form|compose");
    if (isDerived && !m_isRemoval)
        m_proposal.summary += newVolumesAndPorts(m_proposal.plan);
    bool keepsOwned = false;
    for (const auto &[action, object, before, after, disowns] :
         std::as_const(m_proposal.plan.changes)) {
        QVariantMap step = stepOf(deploy::nameOf(object), tones[action], verbs[action]).toMap();
        step["title"] = plainTitleOf(object);
        const bool isLeftAlone = action == Change::Unchanged || action == Change::Keep;
        step["sign"] =
            isLeftAlone ? "=" : signOf(action != Change::Create, action != Change::Delete);
        // What the summary does not cover stays in sight.
        const bool isCovered = matchesWhole(deploy::nameOf(object), "Deployment/.*|Secret/.*-env");
        step["isFolded"] =
            !m_proposal.summary.isEmpty() &&
            (action == Change::Unchanged ||
             (isDerived && (action == Change::Create || (action == Change::Update && isCovered))));
        if (m_isRemoval) // only data is worth a line
            step["isFolded"] = !matchesWhole(
                stringAt(object, "kind"), "PersistentVolume.*|Namespace|CustomResourceDefinition");
        m_steps += step;
        keepsOwned |= action == Change::Keep && deploy::ownerOf(object) == key();
    }
    if (m_proposal.plan.application.source == u"helm" && m_isRemoval) {
        if (keepsOwned)
            m_warnings += tr("To keep its data, the release is removed without helm's hooks.");
        else
            m_proposal.helm =
                QStringList{"uninstall", "--ignore-not-found", m_proposal.plan.application.name};
    }
    if (!m_proposal.plan.application.note.isEmpty() ||
        m_proposal.helm.value(0) == u"uninstall") { // from a revision
        QD_CO_TRY_ASSIGN(audit, co_await auditRevision(m_kube, m_proposal.plan));
        m_steps += *audit;
    }
    if (m_isRemoval) {
        QD_CO_TRY_ASSIGN(lost, co_await definition::claimsLostBy(m_kube, m_proposal.plan));
        m_lostVolumes = *lost;
        co_return {};
    }
    if (key() != m_editedKey && (isUpdate() || !m_proposal.plan.replaces.isEmpty()))
        m_notices += tr("The name is taken: this replaces the application %1. To keep that, go "
                        "back and choose another name.")
                         .arg(key());
    QD_CO_TRY_ASSIGN(cause, co_await deploy::whyNoNodeRunsPods(m_kube));
    if (!cause->isEmpty())
        m_notices += tr("No node can run pods, so this will not start. %1").arg(*cause);
    co_return co_await reviewDomains();
}

Task<> DeployFlow::reviewDomains()
{
    session::Client &client = *session()->client();
    const kube::StringMap domains = m_proposal.routes;
    if (domains.isEmpty())
        co_return {};
    const auto ingress = co_await callAgent(client, api::kIngressStatus);
    if (!ingress && ingress.error().code == code::unsupported) {
        m_warnings += tr("The domain needs this cluster's ingress controller and a certificate.");
        co_return {};
    }
    QD_CO_TRY(ingress);
    QD_CO_TRY_ASSIGN(issuer, co_await callAgent(client, api::kCertificateGetIssuer));
    m_needsIngress = !ingress->settings.enabled;
    m_needsIssuer = issuer->kind == u"none";
    if ((m_needsIngress || m_needsIssuer) && !session()->mayAdminister())
        co_return invalid(tr("For a domain, an admin must enable the ingress and an issuer."));
    if (m_needsIngress)
        m_steps += stepOf(tr("Ingress"), Tone::Busy, tr("Enable on all voters"));
    const bool startsAcme = m_needsIssuer && !m_acmeEmail.isEmpty();
    if (startsAcme)
        m_steps += stepOf(tr("Issuer"), Tone::Busy, "Let's Encrypt");
    else if (m_needsIssuer)
        m_steps += stepOf(tr("Issuer"), Tone::Busy, tr("Use the cluster's own"));
    for (const auto &[host, route] : domains.asKeyValueRange()) {
        const QString step = domains.size() == 1 ? QString("HTTPS") : "HTTPS: " + host;
        m_steps += stepOf(step, Tone::Busy, host);
        m_domains.emplace_back(step, m_proposal.plan.application.ns + u'/' + route);
    }
    if (issuer->kind != u"acme" && !startsAcme)
        m_warnings += tr("The cluster signs the certificate. Browsers need its CA to trust it.");
    co_return {};
}

QStringList DeployFlow::deletedVolumes() const
{
    QStringList names;
    for (const Change &change : m_proposal.plan.changes) {
        if (change.action == Change::Delete &&
            stringAt(change.object, "kind").startsWith(u"PersistentVolume"))
            names += stringAt(change.object, "metadata.name");
    }
    return names;
}

QString DeployFlow::log() const
{
    QStringList lines;
    for (const QString &line : m_deployment.log)
        lines += visible(line);
    return lines.join(u'\n');
}

bool DeployFlow::canUndo() const
{
    return isUpdate() && (m_deployment.isRunning() || m_deployment.phase == deploy::phase::kFailed);
}

bool DeployFlow::needsWindow() const
{
    return m_stage == Running && !m_deployment.isInCluster && !m_deployment.hasSucceeded();
}

bool DeployFlow::offersUpgrade() const
{
    return m_proposal.helm.isEmpty() &&
           !databases::upgradeOffers(m_proposal.plan.changes).isEmpty();
}

void DeployFlow::apply(bool rollsBack, bool backsUp, bool restoresData, bool upgrades)
{
    deploy::Options options{.rollsBack = rollsBack, .backsUp = backsUp};
    options.upgradesDatabase = upgrades;
    options.restoresData = restoresData && backsUp && rollsBack;
    options.restoreFrom = restoresData ? m_backup : QString();
    const ScriptCall call = deploymentCall(m_proposal.plan, options, m_isRemoval);
    if (m_stage != Review)
        return;
    m_steps = progressSteps(m_steps);
    run(recorded(session()->client(), call, execute(options)), Running, Finished);
}

void DeployFlow::abort()
{
    m_wantsAbort = true;
    if (m_stage != Running || m_deployment.isRunning())
        return;
    m_task.cancel();
    m_stage = Finished;
    m_activity.clear();
    m_error = tr("Stopped. The finished steps remain.");
    Q_EMIT changed();
}

Task<> DeployFlow::rollOut(deploy::Options options, deploy::Progress progress)
{
    std::optional<BackgroundWork> work(std::in_place);
    const auto follow = [this, &work](const deploy::Deployment &deployment) {
        if (deployment.isInCluster)
            work.reset();
        m_deployment = deployment;
        m_activity = deployment.summary();
        for (const QString &note : deployment.notes) {
            if (const QVariant step = stepOf(tr("Note"), Tone::Warn, note); !m_steps.contains(step))
                m_steps.prepend(step);
        }
        Q_EMIT changed();
    };
    const deploy::Observer observer{std::move(progress), follow, [this] { return m_wantsAbort; }};
    const definition::Executor executor{
        m_kube, observer, std::bind_front(&DeployFlow::showTransfer, this), m_direct,
        [this] { m_deployment.id = "starting"; }};
    m_proposal.needsConsent.clear(); // the user has reviewed them among the warnings
    const auto ended = co_await definition::execute(executor, m_proposal, options);
    if (!ended && definition::isUploadError(ended.error()) &&
        ended.error().code == code::unsupported) {
        m_canUpload = false;
        co_return invalid(tr("This cluster cannot receive files. Go back and plan again, to use "
                             "small read-only copies."));
    }
    QD_CO_TRY(ended);
    follow(*ended);
    co_return require(ended->hasSucceeded(), ended->summary());
}

Task<> DeployFlow::execute(deploy::Options options)
{
    QD_CO_TRY(require(session()->mayOperate(), tr("Your role or read-only mode forbids changes.")));
    session::Client &client = *session()->client();
    const deploy::Progress progress = [this](const QString &name, const deploy::Status &status) {
        setStep(name, QList{Tone::Good, Tone::Busy}.value(status.state, Tone::Bad), status.text);
    };
    const bool enablesLater = m_needsIngress && publishesWebPort(m_proposal.plan);
    if (m_needsIngress && !enablesLater) {
        QD_CO_TRY(co_await callAgent(client, api::kIngressEnable));
        setStep(tr("Ingress"), Tone::Good, tr("Ready"));
    }
    if (m_needsIssuer) {
        auto setting = session::call(client, api::kCertificateSetIssuer, issuerFor(m_acmeEmail));
        QD_CO_TRY(co_await fromFuture(setting));
        setStep(tr("Issuer"), Tone::Good, tr("Ready"));
    }
    if (!m_isRemoval)
        QD_CO_TRY(co_await rollOut(options, progress));
    if (enablesLater) {
        QD_CO_TRY(co_await callAgent(client, api::kIngressEnable));
        setStep(tr("Ingress"), Tone::Good, tr("Ready"));
    }
    const QDeadlineTimer deadline(std::chrono::minutes(15));
    if (m_isRemoval) {
        if (!m_proposal.helm.isEmpty())
            QD_CO_TRY(
                co_await deploy::runHelm(*m_direct, m_proposal.plan.application, m_proposal.helm));
        const int seconds = int(deadline.remainingTime() / 1000);
        QD_CO_TRY(co_await deploy::runRemoval(m_kube, m_proposal.plan, progress, seconds));
    }
    m_activity.clear();
    const bool isLocal = session()->profile() == u"local";
    while (!m_domains.isEmpty()) {
        const auto domain = m_domains.takeFirst();
        QD_CO_TRY_ASSIGN(status, co_await httpsStatus(client, domain.second, isLocal));
        progress(domain.first, *status);
        if (status->state == deploy::Status::Done)
            continue;
        m_domains += domain;
        QD_CO_TRY(require(!deadline.hasExpired(), status->text));
        co_await sleepFor(std::chrono::milliseconds(500));
    }
    co_return {};
}

void DeployFlow::loadFields(const QString &key, const QString &source, bool corrects)
{
    const deploy::Application application{key.section(u'/', 0, 0), key.section(u'/', 1), source};
    run(readFields(application, corrects), Loading, Editing);
}

Task<> DeployFlow::readFields(deploy::Application application, bool corrects)
{
    auto input = co_await definition::fieldsToEdit(m_kube, application);
    if (input && corrects && application.source != u"helm")
        input = co_await rolledBackFields(m_kube, application, *input);
    QD_CO_TRY(input);
    m_shownKey = application.ns + u'/' + application.name;
    QVariantMap fields = input->toVariantMap();
    const auto isSet = [&](const QString &name) {
        return !fields.value(name).toString().isEmpty();
    };
    if (std::ranges::none_of(QStringList{"image", "file", "compose", "manifests", "chart"}, isSet))
        fields["note"] = tr("Its source is not stored. Enter it again to use the same volumes.");
    else if (isSet("stored"))
        fields["note"] = tr("This is the cluster's copy of the files. Their next deployment "
                            "replaces edits of the text, and keeps the other fields.");
    else if (isSet("file") && isSet("compose"))
        fields["note"] = tr("This text replaces the file's, and can read files on this computer. "
                            "Review it: any operator of the namespace can change it.") +
                         (isSet("note") ? u'\n' + stringAt(*input, "note") : QString());
    Q_EMIT fieldsLoaded(fields);
    co_return {};
}

int DeployFlow::proposedStep() const
{
    const auto found = std::ranges::find(m_history, m_proposedRevision, &deploy::Revision::number);
    return found == m_history.end() ? int(m_history.size() > 1) : int(found - m_history.begin());
}

void DeployFlow::loadHistory(const QString &key, const QString &source, int revision)
{
    m_proposedRevision = revision;
    m_editedKey = key;
    m_isRemoval = false;
    run(readHistory({key.section(u'/', 0, 0), key.section(u'/', 1), source}), Loading, History);
}

Task<> DeployFlow::readHistory(deploy::Application application)
{
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(m_kube, application));
    QD_CO_TRY(require(!history->isEmpty(), tr("%1 has no revisions.").arg(application.name)));
    m_history = *history;
    const auto isLive = co_await matchesCluster(m_kube, history->first());
    const QString newest = !isLive   ? tr("%1 (latest)")
                           : *isLive ? tr("%1 (current)")
                                     : tr("%1 (not fully applied, or changed since)");
    for (const auto &[number, time, app, record, backup, restoredMs] : *history) {
        const QString what = app.note.isEmpty() ? deploy::imagesOf(app.objects) : app.note;
        const QString date = QLocale::c().toString(time.toLocalTime(), tr("d MMM yyyy, HH:mm:ss"));
        const QString note = m_steps.isEmpty() ? newest.arg(date) : date;
        m_steps += stepOf(tr("Revision %1: %2").arg(number).arg(what), Tone::Neutral, note);
    }
    co_return {};
}

void DeployFlow::rollBack(int step)
{
    if (m_stage != History || step < 0 || step >= m_history.size())
        return;
    const deploy::Application app = m_history.value(step).application;
    if (app.source != u"deployment")
        return run(review(planRollback(step)), Loading, Review);
    const kube::Resource &type = kube::resourceOf(kube::Kind::Deployment);
    const QByteArray patch = R"([{"op":"replace","path":"/spec/template","value":)" +
                             kube::toCompactJson(kube::objectAt(app.objects[0], "spec.template")) +
                             "}]";
    auto patching = m_kube.patch(type, app.ns, app.name, kube::PatchType::Json, patch);
    std::move(patching).spawn(this, [this, name = app.name](const auto &patched) {
        Q_EMIT patched ? done(tr("Rolling back %1").arg(name))
                       : failed(tr("Cannot roll back %1").arg(name), patched.error().text());
    });
}

Task<Proposal> DeployFlow::planRollback(int step)
{
    const deploy::Revision revision = m_history.at(step);
    const auto next = std::ranges::find(m_history, revision.number + 1, &deploy::Revision::number);
    m_backup = next == m_history.end() ? QString() : next->backup;
    if (revision.application.source == u"helm")
        co_return definition::proposeChartRollback(revision, m_history.first());
    QD_CO_TRY_ASSIGN(draft, definition::rollbackTo(m_history, step));
    co_return co_await definition::propose(m_kube, *draft);
}

QVariantList DeployFlow::diffOf(int step) const
{
    const bool isPast = m_stage == History;
    const auto from = (isPast ? m_history.value(step == 0 ? 1 : 0) : m_proposal.last).application;
    const auto to = isPast ? m_history.value(step).application : m_proposal.plan.application;
    const qsizetype index = step - m_warnings.size() - m_proposal.summary.size();
    QList<Change> changes =
        index < 0 ? m_proposal.plan.changes : m_proposal.plan.changes.mid(index, 1);
    if (isPast)
        changes = deploy::compare(from.objects, to.objects);
    QList<DiffLine> lines;
    for (const Change &change : std::as_const(changes)) {
        if (change.action != Change::Unchanged && change.action != Change::Keep)
            lines << DiffLine{.text = "# " + deploy::nameOf(change.object)}
                  << folded(diffObjects(
                         definition::withPlainVariables(change.before, from),
                         definition::withPlainVariables(change.after, to)));
    }
    return toRows(lines);
}

} // namespace qd::models
