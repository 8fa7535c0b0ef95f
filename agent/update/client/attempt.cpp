// SPDX-License-Identifier: GPL-3.0-or-later
// The part of UpdateEngine that makes one attempt: report, check, download and activate.
#include "agent/update/client/update_engine.h"
#include "shared/async/async.h"
#include "shared/base/string_utils.h"

#include <QCryptographicHash>

namespace qd::update::client {
namespace {

using Outcome = NodeUpdate::State;

constexpr qint64 kMinCheckpointBytes = 256 * 1024;
constexpr qint64 kCheckpoints = 16;
/// A slow download repeats its event, so that the server does not time it out.
constexpr qint64 kProgressEventMs = 600'000;

omaha::Event progressEvent(int type)
{
    return {type, omaha::kResultSuccess, 0, {}, {}};
}

Result<Manifest> verifyWithKeys(const QByteArray &header, const QStringList &keyDirectories)
{
    if (!isReleaseHeader(header))
        return fail(code::unsupported, QStringLiteral("The file is not a Quarterdeck release"));
    return verifyHeader(header, loadPublicKeys(keyDirectories));
}

/// Compares the file, as it is on the disk, with the hash that the server announced.
Result<void> checkFileHash(
    const SystemDisk &disk, const Slot &slot, const QByteArray &header, const omaha::Update &offer)
{
    QCryptographicHash hash(QCryptographicHash::Sha256);
    hash.addData(header);
    const qint64 size = offer.sizeBytes - kHeaderBytes;
    for (qint64 offset = 0; offset < size; offset += kMaxPieceBytes) {
        QD_TRY_ASSIGN(bytes, disk.readImage(slot, offset, std::min(kMaxPieceBytes, size - offset)));
        hash.addData(*bytes);
    }
    if (hash.result() != offer.sha256)
        return fail(code::corrupt, QStringLiteral("The file's SHA-256 hash does not match"));
    return {};
}

Result<Manifest> activateWithKeys(
    const SystemDisk &disk, int number, const QByteArray &header, const QStringList &keyDirectories)
{
    return disk.activate(number, header, loadPublicKeys(keyDirectories));
}

} // namespace

void UpdateEngine::startAttempt()
{
    m_isOnDemand = std::exchange(m_isRequested, false);
    if (!std::exchange(m_hasOffer, false) || m_isOnDemand)
        m_discardedVersion.clear();
    m_status.nextCheck = {};
    m_ending = {.isOwnServer = settings().server.isEmpty()};
    ++m_attempts;
    setPhase(Phase::Checking);
    m_attempt = attempt().spawn(&m_tasks, [this](const Result<void> &) { finishAttempt(); });
}

void UpdateEngine::finishAttempt()
{
    const qint64 now = m_setup.clock.monotonicMs();
    m_ending.isUnfinished = m_ending.isUnfinished || m_status.record.report;
    setPhase(Phase::Idle);
    checkWithin(m_schedule.nextDelay(m_ending, now));
    if (m_hasOffer)
        checkWithin(m_schedule.offerDelay(now));
}

void UpdateEngine::setOutcome(Outcome outcome, const QString &reason)
{
    const bool isRepeated = reason == m_status.outcomeReason;
    m_status.outcome = outcome;
    m_status.outcomeReason = reason.left(kMaxReasonLength);
    if (!isRepeated || m_isOnDemand || !m_ending.isOwnServer)
        qCInfo(lcUpdateEngine).noquote() << m_status.outcomeReason;
}

omaha::Request UpdateEngine::newRequest() const
{
    omaha::Request request;
    request.version = m_status.version;
    request.track = settings().group;
    request.board = m_status.board;
    request.machineId = m_setup.machineId;
    request.machineAlias = settings().machineAlias;
    request.bootId = m_bootId;
    request.alephVersion = m_status.record.firstVersion;
    request.isOnDemand = m_isOnDemand;
    request.skippedVersions = m_status.record.skippedVersions;
    if (!m_discardedVersion.isEmpty())
        request.skippedVersions.append(m_discardedVersion);
    return request;
}

Task<> UpdateEngine::attempt()
{
    if (m_ending.isOwnServer && !m_setup.server.hasReleases()) {
        m_status.outcome = Outcome::UpToDate;
        m_status.outcomeReason = QStringLiteral("No release has been published");
        m_status.offeredVersion.clear();
        if (m_isOnDemand) {
            m_status.lastCheck = QDateTime::fromMSecsSinceEpoch(m_setup.clock.wallUs() / 1000);
            qCInfo(lcUpdateEngine).noquote() << m_status.outcomeReason;
        }
        co_return {};
    }
    ignore(co_await refresh());
    if (!mayCheck(m_status, settings()))
        co_return {};
    m_hasNewSettings = false;
    const QString server =
        m_ending.isOwnServer ? QStringLiteral("the cluster's update server") : row().server;
    qCInfo(lcUpdateEngine).noquote()
        << QStringLiteral("Checking for an update from %1 (version %2, group %3)")
               .arg(server, m_status.version, settings().group);

    const std::unique_ptr<Source> source =
        m_ending.isOwnServer ? makeOwnSource(m_setup.server) : makeHttpSource(settings());
    const auto response = co_await query(*source);
    if (!response) {
        const Error &error = response.error();
        const QString status = error.detail.value(QStringLiteral("status"));
        m_ending.isOverloaded = status == u"500" || status == u"503";
        m_ending.isUnfinished = m_ending.isOwnServer && error.code == code::unreachable;
        if (error.code == code::unreachable)
            setOutcome(Outcome::ServerUnreachable, "Cannot reach " + server + ": " + error.text());
        else
            setOutcome(Outcome::Failed, "Bad response from " + server + ": " + error.text());
        co_return {};
    }
    m_status.lastCheck = QDateTime::fromMSecsSinceEpoch(m_setup.clock.wallUs() / 1000);
    m_ending.pollIntervalSeconds = response->pollIntervalSeconds;
    m_status.offeredVersion = response->heldVersion.left(64);
    Record::Target &target = m_status.record.target;
    target.isWithheld = target.isStaged && m_ending.isOwnServer && !response->update;
    setVersionToBoot(m_status.versionToBoot());
    ignore(co_await save());
    if (response->update)
        co_return co_await handleOffer(*source, *response->update);
    const Outcome refusal = response->heldVersion.isEmpty() ? Outcome::UpToDate : Outcome::Waiting;
    setOutcome(
        response->isFault ? Outcome::Failed : refusal,
        response->reason.isEmpty() ? QStringLiteral("No newer version is available")
                                   : response->reason);
    co_return {};
}

Task<> UpdateEngine::sendEvent(Source &source, omaha::Event event)
{
    omaha::Request request = newRequest();
    request.events = {event};
    const auto response = co_await source.exchange(request);
    // Any response counts as receipt: the server would reject a repetition too.
    if (!response && response.error().code == code::unreachable)
        co_return fail(response.error());
    co_return {};
}

Task<> UpdateEngine::sendReport(Source &source)
{
    const std::optional<omaha::Event> report = m_status.record.report;
    if (!report || report->result == omaha::kResultSuccessReboot) // that one is part of a check
        co_return {};
    const auto sent = co_await sendEvent(source, *report);
    if (sent && m_status.record.report == report) {
        m_status.record.report.reset();
        ignore(co_await save());
    }
    co_return sent;
}

Task<omaha::Response> UpdateEngine::query(Source &source)
{
    QD_CO_TRY(co_await sendReport(source));
    omaha::Event event{omaha::kEventUpdateComplete, omaha::kResultSuccessReboot, 0, {}, {}};
    event = m_status.record.report.value_or(event);
    omaha::Request request = newRequest();
    request.hasPing = request.hasUpdateCheck = true;
    request.events = {event};
    QD_CO_TRY_ASSIGN(response, co_await source.exchange(request));
    const QString status =
        response->appStatus == u"ok" ? response->checkStatus : response->appStatus;
    if (status != u"noupdate" && !(status == u"ok" && response->update)) {
        const QString text = QStringLiteral("status \"%1\" %2").arg(status, response->reason);
        co_return fail(code::badInput, text.trimmed());
    }
    if (m_status.record.report == event) {
        m_status.record.report.reset();
        ignore(co_await save());
    }
    co_return response;
}

Task<> UpdateEngine::handleOffer(Source &source, omaha::Update offer)
{
    ignore(co_await refresh()); // cgpt may have selected the other slot meanwhile
    const auto wanted = mayCheck(m_status, settings()).and_then([&] {
        return mayInstall(m_status, settings(), offer);
    });
    if (!wanted) {
        setOutcome(Outcome::UpToDate, wanted.error().text());
        // This may be a new grant, which would time out.
        const omaha::Event installed = progressEvent(omaha::kEventUpdateComplete);
        if (m_ending.isOwnServer && offer.version == m_status.stagedVersion())
            ignore(co_await sendEvent(source, installed));
        co_return {};
    }
    const bool isRebooting = m_setup.coordinator.status().phase == RebootStatus::Phase::Rebooting;
    m_status.offeredVersion = offer.version.left(64);
    if (isRebooting || offer.version == m_discardedVersion) {
        m_ending.isUnfinished = isRebooting;
        setOutcome(Outcome::Waiting, QStringLiteral("The installation waits for the next check"));
        co_return {};
    }
    if (!m_isOnDemand && m_schedule.isBackedOff(offer.version, m_setup.clock.monotonicMs())) {
        const QString reason =
            QStringLiteral("Version %1 failed to install; check manually to retry");
        if (m_status.outcome != Outcome::Failed)
            setOutcome(Outcome::Failed, reason.arg(m_status.offeredVersion));
        co_return {};
    }

    std::optional<Exclusive> exclusive(std::in_place, *this);
    const auto installed = co_await install(source, offer);
    const auto all = co_await inWorker(m_worker, &SystemDisk::allSlots, m_disk);
    apply(all);
    exclusive.reset();
    m_status.failedVersion.clear();
    if (installed) {
        m_status.outcome = Outcome::UpToDate;
        m_status.outcomeReason.clear();
        m_status.offeredVersion.clear();
        setPhase(Phase::Checking); // shown as NEED_REBOOT, which must not wait for the server
    } else {
        noteFailure(installed.error());
    }
    ignore(co_await save());
    co_return co_await sendReport(source);
}

void UpdateEngine::noteFailure(const Error &cause)
{
    const QString version = m_status.failedVersion = m_status.offeredVersion;
    const QString text = m_status.failure = m_status.outcomeReason =
        cause.during("Cannot install version " + version).text().left(kMaxReasonLength);
    m_ending.hasInstallFailed = true;
    m_ending.isUnfinished = cause.code == code::unreachable;
    const bool isBadFile = !m_ending.isUnfinished && cause.code != code::notFound &&
                           cause.code != code::noSpace && cause.code != code::io;
    if (isBadFile && !m_ending.isOwnServer)
        m_schedule.backOff(version, m_setup.clock.monotonicMs());
    m_status.outcome = Outcome::Failed;
    m_status.record.report = {
        omaha::kEventUpdateComplete, omaha::kResultError, omahaErrorCode(cause), {}, text};
    m_setup.announce(
        {.severity = ClusterEvent::Severity::Error, .kind = "update.failed", .message = text});
    setPhase(Phase::ReportingError);
}

Task<> UpdateEngine::install(Source &source, omaha::Update offer)
{
    qCInfo(lcUpdateEngine).noquote() << "Downloading version" << m_status.offeredVersion;
    m_status.totalBytes = offer.sizeBytes;
    setPhase(Phase::Available);
    m_slot = m_status.disk->other;
    const Slot running = m_status.disk->running;
    const omaha::Event started = progressEvent(omaha::kEventDownloadStarted);
    ignore(co_await sendEvent(source, started));

    const Record::Target &target = m_status.record.target;
    // Only the whole file has checkpoints, so with one, the delta has already failed.
    const bool isResuming = target.version == offer.version && target.syncedBytes > 0;
    if (const auto delta = deltaOffer(offer, m_status.version);
        delta && running.manifest && !isResuming) {
        const DeltaBase base{m_disk.path(), running.partition.offsetBytes, *running.manifest};
        const auto done = co_await installDelta(source, offer, *delta, base);
        if (done)
            co_return done;
        m_setup.announce(
            {.severity = ClusterEvent::Severity::Warning,
             .kind = "update.deltaFailed",
             .message = "Downloading all of version " + m_status.offeredVersion +
                        ", because its delta failed: " + done.error().text()});
    }
    co_return co_await installFile(source, offer);
}

Task<>
UpdateEngine::installDelta(Source &source, omaha::Update offer, omaha::Update delta, DeltaBase base)
{
    qCInfo(lcUpdateEngine).noquote() << QStringLiteral("Using the delta from %1: %2 of %3 bytes")
                                            .arg(m_status.version)
                                            .arg(delta.sizeBytes)
                                            .arg(offer.sizeBytes);
    DeltaDownload download(source, delta, m_setup.settings, std::move(base));
    QD_CO_TRY_ASSIGN(header, co_await download.readHeader());
    QD_CO_TRY_ASSIGN(target, co_await checkHeader(offer, *header));
    QD_CO_TRY(co_await clearSlot(*target));
    const ReadImage read = [&download](qint64, qint64 size) { return download.readNext(size); };
    QD_CO_TRY(co_await copyImage(source, read, false));
    // The hash rejects a delta to another signed build of the same version.
    co_return co_await finalize(offer, *header, true);
}

Task<> UpdateEngine::installFile(Source &source, omaha::Update offer)
{
    Download download(source, offer, m_setup.settings);
    QD_CO_TRY_ASSIGN(header, co_await download.readExactly(0, kHeaderBytes));
    QD_CO_TRY_ASSIGN(checked, co_await checkHeader(offer, *header));
    Record::Target target = *checked;
    if (m_status.record.target.headerSha256 == target.headerSha256)
        target.syncedBytes =
            std::min(m_status.record.target.syncedBytes, offer.sizeBytes - kHeaderBytes);
    const ReadImage read = [&download](qint64 offset, qint64 size) {
        return download.read(kHeaderBytes + offset, size);
    };
    for (;; target.syncedBytes = 0) {
        QD_CO_TRY(co_await clearSlot(target));
        QD_CO_TRY(co_await copyImage(source, read, true));
        // The own server finds its files by their hashes.
        const auto done = co_await finalize(offer, *header, !m_ending.isOwnServer);
        // The part from an earlier attempt may be what is damaged.
        if (done || done.error().code != code::corrupt || target.syncedBytes == 0)
            co_return done;
    }
}

Task<Record::Target> UpdateEngine::checkHeader(omaha::Update offer, QByteArray header)
{
    QD_CO_TRY_ASSIGN(
        manifest, co_await inWorker(m_worker, verifyWithKeys, header, m_setup.boot.keyDirectories));
    QD_CO_TRY(checkManifest(m_status, offer, *manifest));
    co_return Record::Target{offer.version, sha256Hex(header)};
}

Task<> UpdateEngine::clearSlot(Record::Target target)
{
    // The record goes first: a staged slot that stops being bootable looks like a failed boot.
    const int number = m_status.disk->other.partition.number;
    const Record::Target previous = std::exchange(m_status.record.target, target);
    auto done = co_await save();
    if (!done) {
        m_status.record.target = previous;
        co_return done;
    }
    setVersionToBoot({});
    done = co_await inWorker(m_worker, &SystemDisk::invalidate, m_disk, number);
    ignore(co_await reload());
    co_return done;
}

Task<> UpdateEngine::copyImage(Source &source, ReadImage read, bool isResumable)
{
    const Slot slot = m_slot;
    qint64 &synced = m_status.record.target.syncedBytes;
    const qint64 size = m_status.totalBytes - kHeaderBytes;
    const qint64 step = std::max(size / kCheckpoints, kMinCheckpointBytes);
    qint64 eventMs = m_setup.clock.monotonicMs();
    if (synced > 0)
        qCInfo(lcUpdateEngine) << "Resuming at byte" << synced;
    for (qint64 offset = synced; offset < size;) {
        QD_CO_TRY_ASSIGN(bytes, co_await read(offset, size - offset));
        auto done =
            co_await inWorker(m_worker, &SystemDisk::writeImage, m_disk, slot, offset, *bytes);
        offset += bytes->size();
        if (done && isResumable && offset - synced >= step) {
            done = co_await inWorker(m_worker, &SystemDisk::sync, m_disk);
            if (done) {
                synced = offset;
                done = co_await save();
            }
        }
        QD_CO_TRY(done);
        const bool isNewPercent = (kHeaderBytes + offset - m_status.doneBytes) * 100 >= size;
        if (isNewPercent || offset == size || m_status.phase != Phase::Downloading) {
            m_status.doneBytes = kHeaderBytes + offset;
            setPhase(Phase::Downloading);
        }
        if (m_setup.clock.monotonicMs() - eventMs >= kProgressEventMs) {
            eventMs = m_setup.clock.monotonicMs();
            const omaha::Event started = progressEvent(omaha::kEventDownloadStarted);
            ignore(co_await sendEvent(source, started));
        }
    }
    const omaha::Event finished = progressEvent(omaha::kEventDownloadFinished);
    ignore(co_await sendEvent(source, finished));
    co_return {};
}

Task<> UpdateEngine::finalize(omaha::Update offer, QByteArray header, bool checksFileHash)
{
    const Slot slot = m_slot;
    setPhase(Phase::Finalizing);
    Result<void> done;
    if (checksFileHash)
        done = co_await inWorker(m_worker, checkFileHash, m_disk, slot, header, offer);
    if (done) {
        const auto activated = co_await inWorker(
            m_worker, activateWithKeys, m_disk, slot.partition.number, header,
            m_setup.boot.keyDirectories);
        done = activated.map([](const Manifest &) {});
    }
    if (!done)
        m_status.record.target.syncedBytes = 0;
    co_return done;
}

} // namespace qd::update::client
