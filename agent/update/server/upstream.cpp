// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/upstream.h"

#include "agent/update/disk/system_disk.h"
#include "agent/update/disk/version.h"
#include "agent/update/server/engine/policy.h"
#include "shared/base/invalid.h"
#include "shared/base/log.h"
#include "shared/os/files.h"

namespace qd::update::server {
namespace {

constexpr std::chrono::minutes kCheckInterval(10);
constexpr std::chrono::hours kBadFileInterval(4);
/// A slow download repeats its event, so that the upstream server does not time it out.
constexpr std::chrono::minutes kProgressInterval(10);

Task<> reportUpstream(Source &source, omaha::Request request, omaha::Event event)
{
    request.events = {std::move(event)};
    QD_CO_TRY(co_await source.exchange(std::move(request)));
    co_return {};
}

/// Blocks.
Result<DeltaBase> baseInFile(const QString &path)
{
    QD_TRY_ASSIGN(manifest, readRange(path, 0, kHeaderBytes).and_then(parseHeader));
    return DeltaBase{path, kHeaderBytes, *manifest};
}

/// Blocks.
Result<DeltaBase> baseInRunningSlot(const BootRecord &boot)
{
    QD_TRY_ASSIGN(slot, SystemDisk(boot.disk).slot(boot.partition));
    if (!slot->manifest)
        return fail(code::notFound, "The running slot holds no release");
    return DeltaBase{boot.disk, slot->partition.offsetBytes, *slot->manifest};
}

} // namespace

UpstreamFollower::UpstreamFollower(Setup setup)
    : m_setup(std::move(setup))
{
}

UpstreamFollower::~UpstreamFollower()
{
    m_check.cancel();
}

void UpstreamFollower::maintain(bool isLeader)
{
    if (!isLeader) {
        m_check.cancel();
        m_checks.clear();
        return;
    }
    const QList<ChannelRecord> channels = catalog().channels;
    for (const ChannelRecord &channel : channels) {
        if (!channel.upstream || m_check.isRunning())
            continue;
        const QList<Site> sites = sitesOf(m_setup.services.stored.state(), channel);
        LastCheck &last = m_checks[channel.name];
        if (!last.next.hasExpired() && last.sites == sites &&
            last.channel.updatedMs == channel.updatedMs &&
            last.channel.upstream.value_or(Upstream()).setMs == channel.upstream->setMs)
            continue;
        last = {channel, sites, QDeadlineTimer(kCheckInterval)};
        m_check = checkChannel(channel, sites).spawn(this, [this](const Result<void> &stored) {
            if (stored)
                return;
            qCWarning(lcNode).noquote()
                << "Cannot store an upstream check:" << stored.error().text();
            m_checks.clear();
        });
    }
}

Task<> UpstreamFollower::checkChannel(ChannelRecord channel, QList<Site> sites)
{
    const ChannelRecord before = std::move(channel);
    const Upstream upstream = before.upstream.value_or(Upstream());
    const Settings settings = withServer(m_setup.settings.current(), upstream.url);
    const bool hasMembers = !sites.isEmpty();
    QStringList errors;
    if (!settings.engineError.isEmpty())
        errors.append(settings.engineError);
    else if (!hasMembers)
        errors.append("No member with slots follows this channel");
    const QList<Site> checked = errors.isEmpty() ? std::move(sites) : QList<Site>();
    QString newest;
    for (const Site &site : checked) {
        const std::unique_ptr<Source> source = makeHttpSource(settings);
        const Session session{*source, site};
        const auto version = co_await checkSite(session, before);
        if (!version)
            errors.append(version.error().during(site.request.board).text());
        else if (newest.isEmpty() || isNewer(*version, newest))
            newest = *version;
        if (!version && version.error().code == code::corrupt)
            m_checks[before.name].next = QDeadlineTimer(kBadFileInterval);
    }
    const QString error = errors.join("; ").left(kMaxUpstreamLength);
    if (!error.isEmpty() && error != upstream.error && hasMembers)
        m_setup.events.record(
            {.severity = ClusterEvent::Severity::Warning,
             .kind = "update.upstreamFailed",
             .subject = before.name,
             .message = "The upstream of the channel " + before.name + ": " + error});
    auto edit = m_setup.services.stored.editCatalog([&](Catalog &edited) {
        return concludeCheck(edited, before, newest, error, m_setup.services.clock.wallUs() / 1000);
    });
    co_return co_await edit;
}

Task<QString> UpstreamFollower::checkSite(Session session, ChannelRecord channel)
{
    const omaha::Request &site = session.site.request;
    omaha::Request request = site;
    request.hasPing = request.hasUpdateCheck = true;
    QD_CO_TRY_ASSIGN(response, co_await session.source.exchange(request));
    if (!response->update && (response->isFault || response->checkStatus != u"noupdate"))
        co_return invalid(
            response->reason.isEmpty() ? "The server refuses the check" : response->reason);
    if (!response->update)
        co_return QString();
    const omaha::Update offer = *response->update;
    omaha::Event event{omaha::kEventUpdateComplete, omaha::kResultDeferred};
    Result<void> done;
    const bool isWanted = wantsVersion(session.site, channel, offer.version);
    if (isWanted) {
        done = co_await importRelease(session, offer);
        event.result = done ? omaha::kResultSuccess : omaha::kResultError;
        event.message = done ? QString() : done.error().text().left(kMaxReportLength);
    }
    // The next check repeats a report that is lost.
    ignore(co_await reportUpstream(session.source, site, event));
    if (!done)
        co_return fail(done.error().during("Cannot fetch version " + offer.version.left(64)));
    co_return isWanted ? offer.version : QString();
}

Task<> UpstreamFollower::importRelease(Session session, omaha::Update offer)
{
    const QString board = session.site.request.board;
    const auto *known = findRelease(catalog(), board, offer.version);
    if (known && known->sha256.toLatin1() != offer.sha256.toHex())
        co_return fail(code::conflict, "Another file is already published here as this version");
    if (known && !known->copies.isEmpty())
        co_return {};
    // The members get the deltas too, so each is fetched even if the file is complete already.
    bool isComplete = false;
    for (const QString &version : session.site.versions) {
        const auto delta = deltaOffer(offer, version);
        if (!delta)
            continue;
        const QString deltaBoard = board + kExtraFileSeparator + delta->packageName;
        Result<void> done;
        if (!findRelease(catalog(), deltaBoard, offer.version))
            done = co_await importFile(session, *delta, deltaBoard);
        if (done && !isComplete)
            done = co_await importFromDelta(session, offer, version);
        isComplete = isComplete || done;
        if (!done)
            qCInfo(lcNode).noquote()
                << done.error().during("Cannot use the upstream's delta from " + version).text();
    }
    if (isComplete)
        co_return {};
    co_return co_await importFile(session, offer, board);
}

Task<DeltaBase> UpstreamFollower::findBase(QString board, QString version)
{
    const ReleaseRecord *const release = findRelease(catalog(), board, version);
    if (!release && !m_setup.boot.hasSlots())
        co_return fail(code::notFound, "That version is not published here");
    if (!release)
        co_return co_await inWorker(fileWorkers(), baseInRunningSlot, m_setup.boot);
    ReleaseFiles &files = m_setup.services.files;
    const api::ReleaseFetch fetch{release->sha256, release->sizeBytes, {}};
    QD_CO_TRY(co_await files.prefetch(fetch));
    co_return co_await inWorker(fileWorkers(), baseInFile, files.pathOf(fetch.sha256));
}

Task<> UpstreamFollower::importFromDelta(Session session, omaha::Update offer, QString baseVersion)
{
    const QString board = session.site.request.board;
    QD_CO_TRY_ASSIGN(base, co_await findBase(board, baseVersion));
    DeltaDownload download(
        *m_setup.cluster, deltaOffer(offer, baseVersion).value_or(omaha::Update()),
        m_setup.settings, *base);
    const ReadNext read = [&download](qint64 offset, qint64 maxBytes) {
        return offset == 0 ? download.readHeader() : download.readNext(maxBytes);
    };
    co_return co_await store(session, std::move(offer), board, read);
}

Task<> UpstreamFollower::importFile(Session session, omaha::Update offer, QString board)
{
    Download download(session.source, offer, m_setup.settings);
    const ReadNext read = [&download](qint64 offset, qint64 maxBytes) {
        return offset == 0 ? download.readExactly(0, std::min(maxBytes, delta::kPrefixBytes))
                           : download.read(offset, maxBytes);
    };
    co_return co_await store(session, std::move(offer), std::move(board), read);
}

/// The first piece that `read` returns includes the release's header.
Task<> UpstreamFollower::store(Session session, omaha::Update offer, QString board, ReadNext read)
{
    const api::ReleasePublish request{offer.sizeBytes, {}, offer.version, std::move(board)};
    QD_CO_TRY(checkPublish(request));
    QD_CO_TRY_ASSIGN(staged, m_setup.services.files.stage(request.sizeBytes));
    const omaha::Event started{omaha::kEventDownloadStarted, omaha::kResultSuccess};
    QDeadlineTimer nextReport;
    for (qint64 offset = 0; offset < request.sizeBytes;) {
        if (nextReport.hasExpired()) {
            nextReport = QDeadlineTimer(kProgressInterval);
            ignore(co_await reportUpstream(session.source, session.site.request, started));
        }
        QD_CO_TRY_ASSIGN(bytes, co_await read(offset, request.sizeBytes - offset));
        auto write = onWorker<void>(
            [path = *staged, bytes = *bytes, isFirst = offset == 0,
             keys = m_setup.boot.keyDirectories](const CancelFlag &) -> Result<void> {
                if (isFirst) {
                    QD_TRY(verifyStartOfFile(bytes, keys));
                }
                return appendToFile(*path, bytes);
            });
        QD_CO_TRY(co_await write);
        offset += bytes->size();
    }
    const QString sha256 = QString::fromLatin1(offer.sha256.toHex());
    co_return co_await publishDownload(m_setup.services, request, *staged, sha256);
}

} // namespace qd::update::server
