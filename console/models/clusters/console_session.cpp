// SPDX-License-Identifier: GPL-3.0-or-later
#include "console_session.h"

#include "console/client/api/consent.h"
#include "console/client/capture/recorder.h"
#include "console/client/capture/replay_client.h"
#include "console/client/kube/open_context.h"
#include "console/client/session/calls.h"
#include "console/client/session/renewal.h"
#include "console/models/clusters/clusters.h"
#include "console/models/common/guarded_client.h"
#include "console/models/common/preferences.h"
#include "console/models/script/script_documents.h"
#include "console/models/script/script_extensions.h"
#include "console/models/script/script_recorder.h"
#include "console/models/script/script_repl.h"
#include "shared/async/async.h"
#include "shared/async/while_alive.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/units.h"

namespace qd::models {
namespace {

/// The notifications for an action that has succeeded and for one that has failed.
std::pair<QString, QString> outcomeTexts(const QString &verb)
{
    using Session = ConsoleSession;
    const QHash<QString, std::pair<QString, QString>> texts{
        {"load", {Session::tr("Loading %1"), Session::tr("Cannot load %1")}},
        {"start", {Session::tr("Starting %1"), Session::tr("Cannot start %1")}},
        {"stop", {Session::tr("Stopping %1"), Session::tr("Cannot stop %1")}},
        {"restart", {Session::tr("Restarting %1"), Session::tr("Cannot restart %1")}},
        {"unload", {Session::tr("Unloading %1"), Session::tr("Cannot unload %1")}},
        {"destroy", {Session::tr("Destroyed %1"), Session::tr("Cannot destroy %1")}},
        {"drain", {Session::tr("Draining %1"), Session::tr("Cannot drain %1")}},
        {"cordon", {Session::tr("Cordoned %1"), Session::tr("Cannot cordon %1")}},
        {"uncordon", {Session::tr("Uncordoned %1"), Session::tr("Cannot uncordon %1")}}};
    return texts.value(verb, {Session::tr("Changed %1"), Session::tr("Cannot change %1")});
}

using DrainOutcome = std::function<void(const QString &nodeId, const Result<void> &)>;

Task<> drainWithoutLoss(session::Client &client, QString nodeId)
{
    const api::Drain request{nodeId};
    const QCborMap fields = api::toMap(request);
    QD_CO_TRY_ASSIGN(losses, co_await session::lossesOf(client, api::kNodeDrain.name, fields));
    if (!losses->isEmpty())
        co_return fail(session::kNeedsConsent, losses->join(u'\n'));
    auto draining = fromFuture(session::call(client, api::kNodeDrain, request));
    QD_CO_TRY(co_await draining);
    co_return {};
}

/// The cordons come first, so that no node counts on another of these to take its pods.
Task<> drainTogether(session::Client &client, QStringList nodeIds, DrainOutcome report)
{
    auto listing = fromFuture(session::call(client, api::kNodeList));
    QD_CO_TRY_ASSIGN(nodes, co_await listing);
    for (const Node &node : nodes->items) {
        if (!nodeIds.contains(node.id) || node.cordon != Node::Cordon::None)
            continue;
        const api::NodeId request{node.id};
        auto cordoning = fromFuture(session::call(client, api::kNodeCordon, request));
        QD_CO_TRY(co_await cordoning);
    }
    for (const QString &nodeId : std::as_const(nodeIds))
        report(nodeId, co_await drainWithoutLoss(client, nodeId));
    co_return {};
}

/// Scripts have their own connections, which GuardedClient does not cover. Returns true if a script
/// or an action was running.
bool stopScripts(ScriptConsole &scripts)
{
    bool wasRunning = scripts.isRunning();
    scripts.stop();
    scripts.repl()->enforceReadOnly();
    for (const QVariant &item : scripts.extensions()->items()) {
        const QVariantMap extension = item.toMap();
        wasRunning = wasRunning || !extension.value("runningAction").toString().isEmpty();
        scripts.extensions()->stopAction(extension.value("key").toString());
    }
    return wasRunning;
}

} // namespace

ConsoleSession::ConsoleSession(Connector &connector, const Clock &clock, QObject *parent)
    : ClusterSession(clock, parent)
    , m_connector(connector)
    , m_clock(clock)
    , m_fleet(m_nodes, m_units, clock)
    , m_raftHistory(m_raft, clock)
    , m_services(clock)
    , m_engine(m_nodes)
{
    m_script.setReadOnlyCheck([this] { return !mayOperate(); });
    connect(this, &ConsoleSession::clientChanged, &m_undoStack, &UndoStack::clear);
    connect(&m_staleness, &StalenessModel::changed, this, &ConsoleSession::markStaleRows);
    connect(&m_engine, &NodeEngine::nodeChanged, this, &ConsoleSession::markStaleRows);
    connect(&m_draft, &UnitDraft::failed, this, &ConsoleSession::failed);
    m_draft.setKnownUnits([this] { return knownUnits(); });
    connect(&m_engine, &NodeEngine::done, this, &ConsoleSession::done);
    connect(&m_engine, &NodeEngine::failed, this, &ConsoleSession::failed);
    connect(m_fleet.tasks(), &FleetTasks::failed, this, &ConsoleSession::failed);
    m_store.setClock(clock);
    connect(&m_storeDraft, &StoreDraft::written, this, &ConsoleSession::keyWritten);
    connect(&m_storeDraft, &StoreDraft::failed, this, &ConsoleSession::failed);
    connect(&m_store, &StoreTree::eventReceived, &m_keyHistory, &StoreEvents::remember);
    connect(&m_storeTransfer, &StoreTransfer::done, this, &ConsoleSession::done);
    connect(&m_storeTransfer, &StoreTransfer::failed, this, &ConsoleSession::failed);
    connect(&m_draft, &UnitDraft::submitted, this, [this](const QString &name, bool thenStart) {
        if (m_draft.isOfNode()) {
            Q_EMIT done(tr("Saved and reloaded %1").arg(name));
            m_engine.units()->setCurrentKey(name);
            if (thenStart)
                m_engine.act(QStringLiteral("restart"), name); // starts it, too
            return;
        }
        m_units.setCurrentKey(name);
        if (thenStart)
            act(QStringLiteral("start"), name);
        else
            Q_EMIT done(tr("Submitted %1").arg(name));
    });
}

// The client goes while the models still stand: in Qt 6.4 an answer must not outlive the object
// that it is for (QFuture::then with a context asserts that it is there).
ConsoleSession::~ConsoleSession()
{
    detachModels();
    m_client.reset();
}

QStringList ConsoleSession::knownUnits() const
{
    QStringList out;
    if (m_draft.isOfNode())
        m_engine.units()->forEach([&out](const NodeUnit &unit) { out.append(unit.name); });
    else
        m_units.forEach([&out](const Unit &unit) { out.append(unit.name); });
    out.sort();
    return out;
}

QVariantList ConsoleSession::profiles() const
{
    QVariantList out;
    const QList<ProfileEntry> all = m_connector.profiles();
    for (const ProfileEntry &profile : all)
        out.append(QVariantMap{
            {QStringLiteral("name"), profile.name},
            {QStringLiteral("clusterName"), profile.clusterName},
            {QStringLiteral("via"), profile.via},
            {QStringLiteral("address"), profile.address}});
    return out;
}

void ConsoleSession::setNotice(const QString &notice)
{
    m_notice = notice;
    Q_EMIT noticeChanged();
}

void ConsoleSession::connectTo(const QString &profile)
{
    disconnectFrom();
    Q_EMIT aboutToConnect(profile);
    setNotice(tr("Connecting to %1…").arg(profile));
    if (m_connector.needsSignIn(profile)) {
        setNotice(tr("Sign in with your browser…"));
        setPairing(SigningIn);
    }
    m_connector.prepare(profile, [self = QPointer(this), profile](const Result<void> &prepared) {
        if (self)
            self->openProfile(profile, prepared);
    });
}

void ConsoleSession::openProfile(const QString &profile, const Result<void> &prepared)
{
    setNotice({});
    if (m_pairing == SigningIn)
        setPairing(Unpaired);
    auto client = prepared.and_then([&] { return m_connector.open(profile); });
    if (!client) {
        m_trouble = client.error().text();
        Q_EMIT linkChanged();
        Q_EMIT failed(tr("Cannot connect to %1").arg(profile), m_trouble);
        return;
    }
    if (const auto *renewal = session::Renewal::of(client->get())) {
        connect(renewal, &session::Renewal::finished, this, [this](const QString &warning) {
            if (!warning.isEmpty())
                Q_EMIT failed(tr("Certificate not renewed"), warning);
        });
    }
    adopt(profile, std::move(*client));
}

void ConsoleSession::openRecording(
    const QString &name, std::unique_ptr<capture::ReplayClient> client)
{
    disconnectFrom();
    m_replay = client.get();
    adopt(name, std::move(client));
}

void ConsoleSession::openContext(const QString &name, std::unique_ptr<session::Client> client)
{
    disconnectFrom();
    Q_EMIT aboutToConnect({});
    adopt(name + QLatin1String(" (kubeconfig)"), std::move(client));
    const auto followNamespaces = [this, known = kubeclient::namespacesOf(*m_client)]() mutable {
        const QStringList current = kubeclient::namespacesOf(*m_client);
        if (std::exchange(known, current) == current)
            return;
        Q_EMIT clientChanged(nullptr);
        Q_EMIT clientChanged(m_client.get());
    };
    connect(m_client.get(), &session::Client::stateChanged, this, followNamespaces);
}

bool ConsoleSession::isKubernetesOnly() const
{
    return m_client && kubeclient::openContextOf(*m_client).has_value();
}

QString ConsoleSession::preferenceKey(const char *name) const
{
    return Preferences::clusterKey(m_profile, name);
}

void ConsoleSession::applyReadOnly(bool readOnly)
{
    m_readOnly = readOnly;
    static_cast<GuardedClient &>(*m_client).setReadOnly(readOnly);
}

void ConsoleSession::setReadOnly(bool readOnly)
{
    if (!m_client || readOnly == m_readOnly || isReadOnlyLocked())
        return;
    applyReadOnly(readOnly);
    if (readOnly && stopScripts(m_script))
        Q_EMIT notify(
            Tone::Warn, tr("Running scripts were stopped"),
            tr("The cluster is now in read-only mode. Changes that they have made remain."), {}, {},
            {});
    Preferences::instance().setValue(preferenceKey("readOnly"), readOnly);
    Q_EMIT readOnlyChanged();
    Q_EMIT linkChanged();
}

void ConsoleSession::setColorIndex(int index)
{
    if (!m_client || index < 0 || index >= kColorCount)
        return;
    m_colorIndex = index;
    if (!isRecorded())
        Preferences::instance().setValue(preferenceKey("color"), index);
    Q_EMIT colorChanged();
}

void ConsoleSession::adopt(const QString &name, std::unique_ptr<session::Client> client)
{
    auto guarded = std::make_unique<GuardedClient>(std::move(client));
    m_script.recorder()->watch(*guarded);
    m_client = std::move(guarded);
    m_profile = name;
    m_clusterName = name;
    m_wasLive = isRecorded();
    const Preferences &preferences = Preferences::instance();
    applyReadOnly(
        isReadOnlyLocked() || preferences.value(preferenceKey("readOnly"), false).toBool());
    m_colorIndex =
        std::clamp(preferences.value(preferenceKey("color"), -1).toInt(), -1, kColorCount - 1);
    if (!isRecorded() && !isKubernetesOnly())
        m_recorder = std::make_unique<capture::Recorder>(*m_client, m_clock);
    connect(m_client.get(), &session::Client::stateChanged, this, &ConsoleSession::takeState);
    connect(m_client.get(), &session::Client::trouble, this, [this](const Error &error) {
        m_trouble = error.text();
        Q_EMIT linkChanged();
    });
    Q_EMIT readOnlyChanged();
    Q_EMIT colorChanged();
    attachModels();
    takeState(m_client->state());
}

void ConsoleSession::markStaleRows()
{
    m_nodes.setStaleness(m_staleness.value());
    m_units.setStaleness(m_staleness.value());
    m_engine.units()->setStaleness(m_staleness.ofNode(m_engine.nodeId()));
    m_engine.jobs()->setStaleness(m_staleness.ofNode(m_engine.nodeId()));
}

std::unique_ptr<session::Subscription> ConsoleSession::subscribeRecorded(const QString &collection)
{
    auto subscription = m_client->subscribe(collection);
    if (m_recorder)
        m_recorder->tap(collection, *subscription);
    return subscription;
}

void ConsoleSession::attachModels()
{
    setProperty("hasHadContainers", false);
    if (m_recorder) {
        m_recorder->onRows = [this](const QString &source) {
            if (source == u"containers")
                setProperty("hasHadContainers", true);
        };
    }
    m_staleness.setClient(m_client.get());
    m_nodes.attach(subscribeRecorded(api::kNodes.name));
    m_units.attach(subscribeRecorded(api::kUnits.name));
    m_raft.attach(subscribeRecorded(api::kRaft.name));
    m_fleet.setClient(m_client.get());
    m_store.setClient(m_client.get());
    m_storeDraft.setClient(m_client.get());
    m_keyHistory.setClient(m_client.get());
    m_keyWatch.setClient(m_client.get());
    m_services.setClient(m_client.get());
    m_storeTransfer.setClient(m_client.get());
    m_invitation.setClient(m_client.get());
    m_log.setClient(m_client.get());
    m_journal.setClient(m_client.get());
    m_engine.setClient(m_client.get());
    m_draft.setClient(m_client.get());
    m_script.documents()->setProfile(m_profile);
    m_script.repl()->setProfile(m_profile);
    m_script.setRunner(
        isRecorded() || isKubernetesOnly() ? nullptr : m_connector.scriptRunner(m_profile));
    Q_EMIT clientChanged(m_client.get());
}

void ConsoleSession::detachModels()
{
    Q_EMIT clientChanged(nullptr);
    m_recorder.reset();
    m_staleness.setClient(nullptr);
    m_script.setRunner(nullptr);
    m_nodes.attach(nullptr);
    m_units.attach(nullptr);
    m_raft.attach(nullptr);
    m_raftHistory.setRunning(false);
    m_fleet.setClient(nullptr);
    m_store.setClient(nullptr);
    m_storeDraft.setClient(nullptr);
    m_keyHistory.setClient(nullptr);
    m_keyWatch.setClient(nullptr);
    m_services.setClient(nullptr);
    m_storeTransfer.setClient(nullptr);
    m_invitation.setClient(nullptr);
    m_log.setClient(nullptr);
    m_journal.setClient(nullptr);
    m_engine.setClient(nullptr);
    m_draft.setClient(nullptr);
}

void ConsoleSession::disconnectFrom()
{
    if (!m_client)
        return;
    setNotice({});
    detachModels();
    m_raftHistory.clear();
    m_client->disconnect(this);
    m_client.reset();
    m_replay = nullptr;
    m_profile.clear();
    m_clusterName.clear();
    m_nodeName.clear();
    m_role.clear();
    m_trouble.clear();
    m_link = Offline;
    Q_EMIT linkChanged();
}

void ConsoleSession::takeState(session::Client::State state)
{
    using State = session::Client::State;
    if (state == State::Connected) {
        const QCborMap welcome = m_client->welcome();
        const QCborMap cluster = welcome.value(QLatin1String("cluster")).toMap();
        const QCborMap node = welcome.value(QLatin1String("node")).toMap();
        m_clusterName = cluster.value(QLatin1String("name")).toString(m_profile);
        m_nodeName = node.value(QLatin1String("name")).toString();
        m_role = welcome.value(QLatin1String("role")).toString();
        m_trouble.clear();
        m_wasLive = true;
        m_link = Live;
    } else {
        m_link = m_wasLive ? Lost : Connecting;
    }
    m_raftHistory.setRunning(m_link == Live && !isRecorded() && !isKubernetesOnly());
    Q_EMIT linkChanged();
}

void ConsoleSession::forget(const QString &profile)
{
    m_connector.removeKey(profile, [self = QPointer(this), profile](const Result<void> &removed) {
        if (self && !removed)
            Q_EMIT self->failed(tr("Cannot remove %1").arg(profile), removed.error().text());
        if (!self || !removed)
            return;
        self->m_connector.forget(profile);
        Q_EMIT self->profilesChanged();
    });
}

void ConsoleSession::setPairing(Pairing pairing, const QString &trouble)
{
    m_pairing = pairing;
    m_pairingTrouble = trouble;
    Q_EMIT pairingChanged();
}

void ConsoleSession::beginPairing(const QString &token, const QString &address, const QString &via)
{
    m_fingerprint.clear();
    setPairing(Asking);
    const QPointer<ConsoleSession> self(this);
    m_connector.beginPairing(
        token.trimmed(), address.trimmed(), via.trimmed(),
        [self](const Result<QString> &fingerprint) {
            if (!self || self->m_pairing != Asking)
                return;
            if (fingerprint)
                self->m_fingerprint = *fingerprint;
            self->setPairing(
                fingerprint ? Confirm : Unpaired,
                fingerprint ? QString() : fingerprint.error().text());
        });
}

void ConsoleSession::confirmPairing(const QString &profileName)
{
    if (m_pairing != Confirm)
        return;
    setPairing(Confirming);
    const QPointer<ConsoleSession> self(this);
    m_connector.confirmPairing(profileName.trimmed(), [self](const Result<QString> &profile) {
        if (!self || self->m_pairing != Confirming)
            return;
        self->setPairing(Unpaired, profile ? QString() : profile.error().text());
        if (!profile)
            return;
        Q_EMIT self->profilesChanged();
        if (auto *const clusters = qobject_cast<Clusters *>(self->parent()))
            clusters->openPaired(*profile);
        else
            self->connectTo(*profile);
    });
}

void ConsoleSession::cancelPairing()
{
    m_connector.cancelPairing();
    m_fingerprint.clear();
    setPairing(Unpaired);
}

void ConsoleSession::act(const QString &verb, const QString &unit)
{
    if (!m_client || unit.isEmpty())
        return;
    const QCborMap params{{QStringLiteral("name"), unit}};
    m_client->call(QStringLiteral("unit.") + verb, params)
        .then(whileAlive(this, [this, verb, unit](const Result<QCborMap> &answer) {
            if (!answer) {
                Q_EMIT failed(outcomeTexts(verb).second.arg(unit), answer.error().text());
                return;
            }
            if (verb == QLatin1String("destroy") && m_units.currentKey() == unit)
                m_units.setCurrentKey({});
            Q_EMIT done(outcomeTexts(verb).first.arg(unit));
        }));
}

void ConsoleSession::actOnNode(const QString &verb, const QString &nodeId, const QString &name)
{
    if (!m_client || nodeId.isEmpty())
        return;
    const QCborMap params{{QStringLiteral("nodeId"), nodeId}};
    m_client->call(QStringLiteral("node.") + verb, params)
        .then(whileAlive(this, [this, verb, name](const Result<QCborMap> &answer) {
            if (answer)
                Q_EMIT done(outcomeTexts(verb).first.arg(name));
            else
                Q_EMIT failed(outcomeTexts(verb).second.arg(name), answer.error().text());
        }));
}

void ConsoleSession::drainNodes(const QStringList &nodeIds)
{
    if (!m_client)
        return;
    const auto report = [this](const QString &nodeId, const Result<void> &outcome) {
        const QString name = m_nodes.nameOfNode(nodeId);
        if (outcome)
            Q_EMIT done(outcomeTexts("drain").first.arg(name));
        else
            Q_EMIT failed(outcomeTexts("drain").second.arg(name), outcome.error().text());
    };
    drainTogether(*m_client, nodeIds, report)
        .spawn(m_client.get(), [report, nodeIds](const Result<void> &cordoned) {
            for (const QString &nodeId : cordoned ? QStringList() : nodeIds)
                report(nodeId, cordoned);
        });
}

void ConsoleSession::transferLeadership(const QString &nodeId, const QString &name)
{
    if (!m_client || nodeId.isEmpty())
        return;
    session::ClusterApi(*m_client).raftTransfer(nodeId).then(
        whileAlive(this, [this, name](const Result<QString> &leader) {
            if (leader)
                Q_EMIT done(tr("%1 is now the leader").arg(name));
            else
                Q_EMIT failed(
                    tr("Cannot transfer leadership to %1").arg(name), leader.error().text());
        }));
}

void ConsoleSession::setRestarting(bool restarting)
{
    if (std::exchange(m_restarting, restarting) != restarting)
        Q_EMIT restartingChanged();
}

void ConsoleSession::restartMembers(const QStringList &nodeIds)
{
    restart({false, nodeIds});
}

void ConsoleSession::restartAllMembers()
{
    restart({true, {}});
}

void ConsoleSession::restart(const session::RestartScope &scope)
{
    if (!m_client || m_restarting)
        return;
    setRestarting(true);
    session::surveyMembers(*m_client)
        .then(whileAlive(
            this,
            [this, scope](const Result<QList<RaftStatus>> &members) {
                const auto plan =
                    members ? session::planRestart(*members, scope) : fail(members.error());
                if (plan && m_client)
                    return restartInOrder(*plan);
                setRestarting(false);
                if (!plan)
                    Q_EMIT failed(tr("Cannot restart the members"), plan.error().text());
            }))
        .onCanceled([self = QPointer(this)] { // the console has left the cluster
            if (self)
                self->setRestarting(false);
        });
}

void ConsoleSession::restartInOrder(const QList<session::RestartStep> &plan)
{
    const auto told = [this](const QString &sentence) { Q_EMIT done(sentence); };
    session::runRestart(*m_client, {plan}, told)
        .then(whileAlive(
            this,
            [this](const Result<void> &restarted) {
                setRestarting(false);
                if (!restarted)
                    Q_EMIT failed(tr("Rolling restart stopped"), restarted.error().text());
            }))
        .onCanceled([self = QPointer(this)] { // the console has left the cluster
            if (self)
                self->setRestarting(false);
        });
}

void ConsoleSession::promote(const QString &nodeId, const QString &name)
{
    if (!m_client || nodeId.isEmpty())
        return;
    session::ClusterApi(*m_client).raftPromote(nodeId).then(
        whileAlive(this, [this, name](const Result<void> &votes) {
            if (votes)
                Q_EMIT done(tr("Promoted %1 to voter").arg(name));
            else
                Q_EMIT failed(tr("Cannot promote %1").arg(name), votes.error().text());
        }));
}

/// The one that leads is there; any other would do.
void ConsoleSession::inviteMember()
{
    const RaftStatus *leader = m_raft.leading();
    QString address;
    m_nodes.forEach([&](const Node &node) {
        const bool leads = leader != nullptr && node.id == leader->nodeId;
        const bool isMember = node.role != Node::Role::Proxy && !node.worker;
        if (leads || (address.isEmpty() && isMember && node.state == Node::State::Ready))
            address = node.address;
    });
    m_invitation.issue(address);
}

void ConsoleSession::removeNode(const QString &nodeId, const QString &name)
{
    if (!m_client || nodeId.isEmpty())
        return;
    session::ClusterApi(*m_client).nodeRemove(nodeId).then(
        whileAlive(this, [this, name](const Result<void> &removed) {
            if (removed)
                Q_EMIT done(tr("Removed %1 from the cluster").arg(name));
            else
                Q_EMIT failed(tr("Cannot remove %1").arg(name), removed.error().text());
        }));
}

} // namespace qd::models
