// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/update_server.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/update/server/engine/catalog.h"
#include "agent/update/server/engine/views.h"
#include "agent/update/server/feed_follower.h"
#include "agent/update/server/http_endpoint.h"
#include "agent/update/server/upstream.h"
#include "shared/base/host_port.h"
#include "shared/base/log.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/worker_feed.h"

#include <QRandomGenerator>

namespace qd::update::server {
namespace {

constexpr int kSettleMs = 100; ///< from a change to the maintenance that follows it
constexpr int kTickMs = 3'000; ///< only while there are releases
constexpr int kWorkerCheckMs = 20'000;

class Service final : public UpdateServer {
public:
    Service(const control::FeatureContext &context, const ServerSettings &settings);

    bool hasReleases() const override { return isInUse(m_stored.catalog()); }
    bool hasPackageReleases() const override
    {
        return findBy(m_stored.catalog().releases, &ReleaseRecord::board, kPackageBoard) != nullptr;
    }
    Task<omaha::Response> exchange(omaha::Request request) override;
    Task<QByteArray> read(QByteArray sha256, qint64 offset, qint64 size) override
    {
        return m_files.read(QString::fromLatin1(sha256.toHex()), offset, size);
    }
    Task<QByteArray> feedFiles(QString version) override
    {
        QD_CO_TRY_ASSIGN(record, co_await readFeedRecord(m_store));
        co_return feedFileList(*record, version);
    }
    bool handleHttp(const http::Request &request, const http::Answer &answer) override
    {
        return m_endpoint.handle(request, answer);
    }

private:
    using CatalogEdit = std::function<Result<void>(Catalog &)>;

    qint64 nowMs() const { return m_clock.wallUs() / 1000; }
    Task<omaha::Response> exchangeFor(QString machineId, QString name, omaha::Request request);
    Task<omaha::Response> exchangeWithVoter(api::OmahaMessage request);
    Task<api::OmahaMessage> serveWorker(QString machineId, QByteArray xml);
    MemberNames memberNames() const;
    void listen(const QString &address);
    template <class Request, class Reply, class Run>
    void serveTask(rpc::Methods &methods, const api::Method<Request, Reply> &method, Run run);
    template <class Row>
    void serveRows(
        rpc::Methods &methods, const api::Method<api::NoParameters, api::Listing<Row>> &method,
        const api::Collection<Row> &collection, rpc::Collection<Row> &rows);
    void serveReleases(rpc::Methods &methods);
    void serveChannelsAndGroups(rpc::Methods &methods);
    PublishServices publishServices(const QString &channel);
    void startPublish(const rpc::CallOf<api::kReleasePublish> &call);
    Task<UpdateChannel> changeChannel(std::function<Result<QString>(Catalog &)> edit);
    Task<UpdateChannel> promoteChannel(api::ChannelPromotion promotion);
    Task<api::Items<UpdateChannel>> withdrawRelease(QString version);
    Task<UpdateGroup> changeGroup(QString name, CatalogEdit edit, bool resumes = false);
    Task<UpdateGroup> cancelGroup(QString name);
    void publishRows();
    void announceOffers();
    void tick();

    const Clock &m_clock;
    control::EventSink &m_events;
    control::NodeLookup m_nodes;
    bool m_isWorker;
    std::function<bool()> m_isLeader;
    store::StoreClient &m_store;
    QStringList m_keyDirectories;
    StoredState m_stored;
    ReleaseFiles m_files;
    Rollouts m_rollouts;
    HttpEndpoint m_endpoint;
    UpstreamFollower m_upstream;
    FeedFollower m_feed;
    std::optional<http::Server> m_listener;
    rpc::Collection<Release> m_releases{&Release::id};
    rpc::Collection<UpdateChannel> m_channels{&UpdateChannel::name};
    rpc::Collection<UpdateGroup> m_groups{&UpdateGroup::name};
    rpc::Collection<UpdateInstance> m_instances{&UpdateInstance::id};
    rpc::Collection<VersionSample> m_history{&VersionSample::id};
    QMap<QString, QString> m_offers; ///< by group: all that a member's next answer depends on
    bool m_areRowsStale = true;
    SingleShotTimer m_timer{[this] { tick(); }};
    TaskHandle m_maintenance;
    QObject m_tasks; ///< last, so that its tasks and connections end first
};

Service::Service(const control::FeatureContext &context, const ServerSettings &settings)
    : m_clock(context.clock)
    , m_events(context.events)
    , m_nodes(context)
    , m_isWorker(context.isWorker)
    , m_isLeader(settings.isLeader)
    , m_store(context.store)
    , m_keyDirectories(settings.boot.keyDirectories)
    , m_stored(context.store)
    , m_files(context, m_stored)
    , m_rollouts(context, m_stored)
    , m_endpoint(m_stored, m_files, m_rollouts)
    , m_upstream(
          {publishServices({}), context.events, settings.boot, settings.node, makeOwnSource(*this)})
    , m_feed(
          context,
          {m_stored, settings.node, settings.isLeader, [this](const api::PackageRelease &release) {
               return publishPackage(publishServices(release.channel), release);
           }})
{
    serveReleases(context.methods);
    serveChannelsAndGroups(context.methods);
    connect(&m_stored, &StoredState::changed, &m_tasks, [this] {
        m_areRowsStale = true;
        announceOffers();
        if (!m_timer.isActive() || m_timer.interval() != kSettleMs)
            m_timer.start(kSettleMs);
    });
    rpc::serve(context.methods, api::kWorkerUpdateCheck, [this](const auto &call) {
        serveWorker(call.caller().identity.nodeId, call->xml).spawn(&m_tasks, call);
    });
    publishRows();
    if (!settings.listen.isEmpty() && m_isWorker)
        qCWarning(lcNode).noquote() << "A worker does not serve updates at" << settings.listen;
    else if (!settings.listen.isEmpty())
        listen(settings.listen);
}

void Service::listen(const QString &address)
{
    const auto handle = [this](const http::Request &request, const http::Answer &answer) {
        if (!handleHttp(request, answer))
            answer.send(http::text(404, "Not found"));
    };
    m_listener.emplace(
        handle, http::Limits{.bodyBytes = omaha::kMaxMessageBytes, .connections = 512});
    const auto listening = parseHostPort(address, 0).and_then([this](const HostPort &place) {
        return m_listener->listen(QHostAddress(place.host), place.port);
    });
    if (listening)
        return;
    const QString message = listening.error().during("Cannot serve updates at " + address).text();
    qCWarning(lcNode).noquote() << message;
    m_events.record(
        {.severity = ClusterEvent::Severity::Error,
         .kind = "update.listenFailed",
         .subject = address,
         .message = message});
}

Task<omaha::Response> Service::exchange(omaha::Request request)
{
    if (!m_isWorker)
        return exchangeFor(m_nodes.self(), m_nodes.selfName(), std::move(request));
    return exchangeWithVoter({omaha::encode(request)});
}

/// A worker may not write the rollouts' ledgers, so a voter decides for it.
Task<omaha::Response> Service::exchangeWithVoter(api::OmahaMessage request)
{
    QStringList voters = control::votingPeersOf(m_nodes);
    std::shuffle(voters.begin(), voters.end(), *QRandomGenerator::global());
    Result<api::OmahaMessage> reply = fail(code::unreachable, "No voter is known");
    for (qsizetype i = 0; i < voters.size() && !reply; ++i)
        reply = co_await control::callPeer(
            m_nodes, voters.at(i), api::kWorkerUpdateCheck, request, kWorkerCheckMs);
    co_return reply.and_then(
        [](const api::OmahaMessage &response) { return omaha::parseResponse(response.xml); });
}

Task<api::OmahaMessage> Service::serveWorker(QString machineId, QByteArray xml)
{
    QD_CO_TRY_ASSIGN(request, omaha::parseRequest(xml));
    auto deciding = exchangeFor(machineId, m_nodes.nameOf(machineId), *request);
    const auto response = co_await deciding;
    co_return response.map(
        [](const omaha::Response &each) { return api::OmahaMessage{omaha::encode(each)}; });
}

Task<omaha::Response> Service::exchangeFor(QString machineId, QString name, omaha::Request request)
{
    request.machineId = std::move(machineId);
    QD_CO_TRY_ASSIGN(inquiry, makeInquiry(std::move(request), Origin::Member, name));
    auto response = co_await m_rollouts.exchange(*inquiry);
    if (response && response->update)
        response->update->codebases.first().prepend(kEndpointPath + '/');
    co_return response;
}

MemberNames Service::memberNames() const
{
    MemberNames names;
    for (const control::Member &member : m_nodes.members())
        names.insert(member.nodeId, member.name);
    return names;
}

template <class Request, class Reply, class Run>
void Service::serveTask(rpc::Methods &methods, const api::Method<Request, Reply> &method, Run run)
{
    rpc::serve(methods, method, [this, run](const rpc::TypedCall<Request, Reply> &call) {
        run(call.request()).spawn(&m_tasks, call);
    });
}

/// A listing includes every change to the catalog that was confirmed before, on any node.
/// Without a quorum, it shows this node's copy, as the collection does.
template <class Row>
void Service::serveRows(
    rpc::Methods &methods, const api::Method<api::NoParameters, api::Listing<Row>> &method,
    const api::Collection<Row> &collection, rpc::Collection<Row> &rows)
{
    rpc::serve(methods, collection, rows);
    rpc::serve(methods, method, [this, &rows](const auto &call) {
        m_stored.refresh(kCatalogKey).spawn(&m_tasks, [this, &rows, call](const auto &fresh) {
            publishRows();
            const auto readable = fresh ? fresh : m_stored.checkReadable(kCatalogKey);
            call.reply(readable.map([&rows] { return rpc::listingOf(rows); }));
        });
    });
}

void Service::serveReleases(rpc::Methods &methods)
{
    serveRows(methods, api::kReleaseList, api::kReleases, m_releases);
    serveRows(methods, api::kUpdateInstanceList, api::kUpdateInstances, m_instances);
    serveRows(methods, api::kUpdateHistory, api::kVersionHistory, m_history);
    rpc::serve(methods, api::kReleasePublish, this, &Service::startPublish);
    serveTask(methods, api::kReleasePublishPackage, [this](const auto &release) {
        return publishPackage(publishServices(release.channel), release);
    });
    serveTask(methods, api::kReleaseRemove, [this](const auto &id) {
        return m_stored.editCatalog([id](Catalog &catalog) { return removeRelease(catalog, id); });
    });
    serveTask(methods, api::kReleaseWithdraw, [this](const auto &release) {
        return withdrawRelease(release.version);
    });
    serveTask(methods, api::kReleaseFetch, [this](const auto &request) {
        return m_files.prefetch(request);
    });
    serveTask(
        methods, api::kReleaseRead, [this](const auto &range) { return m_files.readLocal(range); });
}

void Service::serveChannelsAndGroups(rpc::Methods &methods)
{
    serveRows(methods, api::kChannelList, api::kUpdateChannels, m_channels);
    serveRows(methods, api::kGroupList, api::kUpdateGroups, m_groups);
    serveTask(methods, api::kChannelSet, [this](const auto &change) {
        return changeChannel([this, change](Catalog &catalog) {
            auto done = setChannel(catalog, change, nowMs());
            if (done && change.upstream)
                done =
                    followUpstream(catalog, change.name, *change.upstream, m_nodes.self(), nowMs());
            return done.map([&change] { return change.name; });
        });
    });
    serveTask(methods, api::kChannelPromote, [this](const auto &promotion) {
        return promoteChannel(promotion);
    });
    serveTask(
        methods, api::kGroupCancel, [this](const auto &group) { return cancelGroup(group.name); });
    serveTask(methods, api::kChannelRemove, [this](const auto &channel) {
        return m_stored.editCatalog(
            [channel](Catalog &catalog) { return removeChannel(catalog, channel.name); });
    });
    serveTask(methods, api::kGroupSet, [this](const auto &change) {
        return changeGroup(
            change.name, [change](Catalog &catalog) { return setGroup(catalog, change); });
    });
    serveTask(methods, api::kGroupPin, [this](const auto &pin) {
        return changeGroup(pin.name, [pin](Catalog &catalog) { return pinGroup(catalog, pin); });
    });
    for (const bool isPaused : {true, false}) {
        const auto &method = isPaused ? api::kGroupPause : api::kGroupResume;
        serveTask(methods, method, [this, isPaused](const auto &group) {
            const auto pause = [=](Catalog &catalog) {
                return pauseGroup(catalog, group.name, isPaused);
            };
            return changeGroup(group.name, pause, !isPaused);
        });
    }
    serveTask(methods, api::kGroupRemove, [this](const auto &group) {
        return m_stored.editCatalog(
            [group](Catalog &catalog) { return removeGroup(catalog, group.name); });
    });
}

PublishServices Service::publishServices(const QString &channel)
{
    const auto published = [this, channel](const ReleaseRecord &release) {
        m_events.record(
            {.kind = "release.published",
             .subject = release.version,
             .message = "Published " + release.version + " for " + release.board +
                        (channel.isEmpty() ? QString() : " on the channel " + channel)});
        const auto *stored = findRelease(m_stored.catalog(), release.board, release.version);
        return releaseRow(m_stored.catalog(), stored ? *stored : release, memberNames());
    };
    return {m_stored, m_files, m_nodes, m_clock, m_keyDirectories, published};
}

void Service::startPublish(const rpc::CallOf<api::kReleasePublish> &call)
{
    if (const auto valid = checkPublish(call.request()); !valid)
        return call.reply(fail(valid.error()));
    if (auto raw = call.raw()->stream()) {
        auto *const stream = new control::ProgressStream(std::move(raw), &m_tasks);
        stream->run(publishRelease(publishServices(call->channel), call.request(), stream));
    }
}

/// `edit` returns the name of the channel to reply with.
Task<UpdateChannel> Service::changeChannel(std::function<Result<QString>(Catalog &)> edit)
{
    const auto change = std::move(edit);
    QString name;
    auto write = m_stored.editCatalog([&](Catalog &catalog) {
        return change(catalog).map([&name](const QString &changed) { name = changed; });
    });
    const auto written = co_await write;
    co_return written.and_then([&] { return channelNamed(m_stored.catalog(), name); })
        .map(
            [this](const ChannelRecord &channel) { return channelRow(m_stored.state(), channel); });
}

Task<UpdateChannel> Service::promoteChannel(api::ChannelPromotion promotion)
{
    const api::ChannelPromotion request = std::move(promotion);
    // Another node may just have stored a rollback.
    QD_CO_TRY(co_await m_stored.refresh(kCatalogKey));
    QStringList ledgers;
    for (const GroupRecord &group : m_stored.catalog().groups) {
        if (group.channel == request.name)
            ledgers << ledgerKey(Origin::Member, group.name)
                    << ledgerKey(Origin::External, group.name);
    }
    for (const QString &key : std::as_const(ledgers)) {
        QD_CO_TRY(co_await m_stored.refresh(key));
    }
    auto change = changeChannel([this, &request](Catalog &catalog) {
        const QString version =
            channelNamed(catalog, request.name).value_or(ChannelRecord()).version;
        return promote(catalog, request, versionFailure(m_stored.state(), version), nowMs());
    });
    co_return co_await change;
}

Task<api::Items<UpdateChannel>> Service::withdrawRelease(QString version)
{
    const QString withdrawn = std::move(version);
    const auto isUsable = [this](const QString &previous) {
        return versionFailure(m_stored.state(), previous).isEmpty();
    };
    QStringList changed;
    auto write = m_stored.editCatalog([&](Catalog &catalog) {
        return withdraw(catalog, withdrawn, isUsable, nowMs())
            .map([&changed](const QStringList &names) { changed = names; });
    });
    QD_CO_TRY(co_await write);
    m_events.record(
        {.kind = "release.withdrawn",
         .subject = withdrawn,
         .message = "Withdrew " + withdrawn + " from " + changed.join(", ")});
    api::Items<UpdateChannel> channels;
    for (const ChannelRecord &channel : m_stored.catalog().channels) {
        if (changed.contains(channel.name))
            channels.items.append(channelRow(m_stored.state(), channel));
    }
    co_return channels;
}

Task<UpdateGroup> Service::cancelGroup(QString name)
{
    const QString group = std::move(name);
    const auto cancelled = co_await m_rollouts.cancel(group);
    co_return cancelled.and_then([&] { return groupNamed(m_stored.catalog(), group); })
        .map([this](const GroupRecord &record) {
            return groupRow(m_stored.state(), record, nowMs());
        });
}

Task<UpdateGroup> Service::changeGroup(QString name, CatalogEdit edit, bool resumes)
{
    const QString group = std::move(name);
    auto written = co_await m_stored.editCatalog(std::move(edit));
    if (written && resumes)
        written = co_await m_rollouts.resume(group);
    co_return written.and_then([&] { return groupNamed(m_stored.catalog(), group); })
        .map([this](const GroupRecord &record) {
            return groupRow(m_stored.state(), record, nowMs());
        });
}

void Service::publishRows()
{
    const State &state = m_stored.state();
    const auto assign = [](auto &rows, const auto &records, const auto &rowOf) {
        QList<decltype(rowOf(records.first()))> list;
        for (const auto &record : records)
            list.append(rowOf(record));
        rows.assign(list);
    };
    // These also depend on the membership and the time.
    const MemberNames names = memberNames();
    assign(m_releases, state.catalog.releases, [&](const ReleaseRecord &release) {
        return releaseRow(state.catalog, release, names);
    });
    assign(m_groups, state.catalog.groups, [&](const GroupRecord &group) {
        return groupRow(state, group, nowMs());
    });
    if (!std::exchange(m_areRowsStale, false))
        return;
    assign(m_channels, state.catalog.channels, [&state](const ChannelRecord &channel) {
        return channelRow(state, channel);
    });
    assign(m_history, state.history.samples, sampleRow);
    m_instances.assign(instanceRows(state));
}

void Service::announceOffers()
{
    const State &state = m_stored.state();
    QMap<QString, QString> offers;
    for (const GroupRecord &group : hasReleases() ? state.catalog.groups : QList<GroupRecord>()) {
        const Ledger ledger = currentLedger(group, state.members.ledgers.value(group.name));
        QString &offer = offers[group.name];
        offer = QString::number(group.rollout) + (group.allowDowngrade ? " down " : " ") +
                blocker(group, ledger, nowMs());
        for (const ReleaseRecord &release : state.catalog.releases) {
            if (release.version == group.targetVersion && !release.copies.isEmpty())
                offer += ' ' + release.board;
        }
        for (const Grant &failure : ledger.failures)
            offer += mayRetry(failure, nowMs()) ? ' ' + failure.machineId : QString();
    }
    QStringList groups = offers.keys() + m_offers.keys();
    groups.removeDuplicates();
    for (const QString &group : std::as_const(groups)) {
        if (offers.value(group) != m_offers.value(group))
            QTimer::singleShot(0, &m_tasks, [this, group] { Q_EMIT offerChanged(group); });
    }
    m_offers = offers;
}

void Service::tick()
{
    if (hasReleases() || m_files.hasFiles())
        m_timer.start(kTickMs);
    publishRows();
    announceOffers();
    if (m_isWorker)
        return;
    m_files.maintain();
    m_upstream.maintain(m_isLeader());
    if (!m_maintenance.isRunning())
        m_maintenance = m_rollouts.maintain().spawn(&m_tasks, ignore);
}

} // namespace
} // namespace qd::update::server

std::unique_ptr<qd::update::UpdateServer> qd::update::startUpdateServer(
    const control::FeatureContext &context, const ServerSettings &settings)
{
    return std::make_unique<server::Service>(context, settings);
}
