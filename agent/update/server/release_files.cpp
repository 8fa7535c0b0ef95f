// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/release_files.h"

#include "agent/cluster/control/disk_room.h"
#include "agent/cluster/control/file_digest.h"
#include "agent/cluster/control/peers.h"
#include "agent/update/disk/release_file.h"
#include "agent/update/server/engine/catalog.h"
#include "shared/base/log.h"
#include "shared/os/files.h"

#include <QCryptographicHash>
#include <QDir>
#include <QUuid>

namespace qd::update::server {
namespace {

using namespace std::chrono_literals;

constexpr qint64 kChunkBytes = 256 * 1024;
constexpr int kChunkDeadlineMs = 20'000;
constexpr auto kFailoverTime = 90s;
constexpr auto kKeepTime = 30min; ///< in case the publishing node is lost
constexpr auto kTurnTime = 20s;

Task<> verifyFile(const QString &path, const QString &sha256)
{
    return onWorker<void>(
        [path, sha256, size = QFileInfo(path).size()](const CancelFlag &cancelled) {
            return syncPath(path).and_then(
                [&] { return control::verifyDigest(path, "sha256:" + sha256, size, cancelled); });
        });
}

} // namespace

Result<FileDigests> digestFile(const QString &path, const CancelFlag &cancelled)
{
    control::Hasher sha256;
    control::Hasher sha1(control::Hasher::Algorithm::Sha1);
    control::Hasher image;
    for (qint64 offset = 0; !cancelled;) {
        QD_TRY_ASSIGN(bytes, readRange(path, offset, kChunkBytes));
        if (bytes->isEmpty())
            return syncPath(path).map([&] {
                return FileDigests{sha256.finish(), sha1.finish(), image.finish()};
            });
        sha256.add(*bytes);
        sha1.add(*bytes);
        image.add(bytes->mid(std::max<qint64>(0, kHeaderBytes - offset)));
        offset += bytes->size();
    }
    return fail(control::cancelledError());
}

ReleaseFiles::ReleaseFiles(const control::FeatureContext &context, StoredState &stored)
    : m_nodes(context)
    , m_stored(stored)
    , m_directory(QDir(context.workloads.stateDirectory).absoluteFilePath("releases"))
{
    QDir directory(m_directory);
    for (const QString &partial : directory.entryList({"*.part"}, QDir::Files))
        directory.remove(partial);
    connect(&stored, &StoredState::changed, this, [this] {
        m_kept.removeIf([this](const QHash<QString, QDeadlineTimer>::iterator &each) {
            const ReleaseRecord *release = recordOf(each.key());
            return release && release->copies.contains(m_nodes.self());
        });
    });
}

ReleaseFiles::~ReleaseFiles()
{
    m_maintenance.cancel();
}

const ReleaseRecord *ReleaseFiles::recordOf(const QString &sha256) const
{
    return findBy(m_stored.catalog().releases, &ReleaseRecord::sha256, sha256);
}

QStringList ReleaseFiles::liveCopies(const ReleaseRecord &release) const
{
    const QStringList members = control::votingPeersOf(m_nodes) << m_nodes.self();
    QStringList copies = release.copies;
    copies.removeIf([&members](const QString &holder) { return !members.contains(holder); });
    return copies;
}

void ReleaseFiles::keep(const QString &sha256)
{
    m_kept.insert(sha256, QDeadlineTimer(kKeepTime));
}

Result<std::shared_ptr<const QString>> ReleaseFiles::stage(qint64 sizeBytes)
{
    QD_TRY(makeSubdirectory(m_directory));
    QD_TRY_ASSIGN(
        room, control::tryReserveRoom(m_directory, sizeBytes, control::RoomUse::Replaceable));
    const auto remove = [held = *room](const QString *path) {
        QFile::remove(*std::unique_ptr<const QString>(path));
    };
    const QString path = pathOf(QUuid::createUuid().toString(QUuid::Id128) + ".part");
    return std::shared_ptr<const QString>(new QString(path), remove);
}

Task<> ReleaseFiles::adopt(QString path, const QString &sha256)
{
    keep(sha256);
    m_verified.insert(sha256, QFileInfo(path).lastModified());
    return onWorker<void>(
        [from = std::move(path), to = pathOf(sha256), directory = m_directory](const CancelFlag &) {
            return renamePath(from, to).and_then([&] { return syncPath(directory); }).and_then([&] {
                return syncPath(QFileInfo(directory).path());
            });
        });
}

/// Hashes the file once in each run of the agent, and whenever it has changed. Deletes a bad one.
Task<bool> ReleaseFiles::isIntact(QString sha256)
{
    const QString name = std::move(sha256);
    const QDateTime modified = QFileInfo(pathOf(name)).lastModified();
    if (!modified.isValid() || m_verified.value(name) == modified)
        co_return modified.isValid();
    const auto verified = co_await verifyFile(pathOf(name), name);
    if (verified)
        m_verified.insert(name, modified);
    else if (verified.error().code == code::corrupt)
        QFile::remove(pathOf(name));
    co_return verified.has_value();
}

Task<> ReleaseFiles::prefetch(api::ReleaseFetch request)
{
    const api::ReleaseFetch wanted = std::move(request);
    if (!isSha256(wanted.sha256) || wanted.sizeBytes <= 0)
        co_return fail(code::badInput, "Invalid hash or size");
    keep(wanted.sha256);
    const auto intact = co_await isIntact(wanted.sha256);
    if (*intact)
        co_return {};
    co_return co_await fetch(wanted.sha256, wanted.sizeBytes, wanted.source);
}

/// An empty `source` stands for any holder.
Task<> ReleaseFiles::fetch(QString sha256, qint64 sizeBytes, QString source)
{
    const QString node = std::move(source);
    api::ReleaseRange range{std::move(sha256), 0, kChunkBytes};
    QD_CO_TRY_ASSIGN(staged, stage(sizeBytes));
    while (range.offset < sizeBytes) {
        Result<QByteArray> bytes;
        if (node.isEmpty()) {
            bytes = co_await read(range.sha256, range.offset, kChunkBytes);
        } else {
            const auto chunk = co_await control::callPeer(
                m_nodes, node, api::kReleaseRead, range, kChunkDeadlineMs);
            bytes = chunk.map([](const api::ReleaseChunk &each) { return each.bytes; });
        }
        QD_CO_TRY(bytes);
        if (bytes->isEmpty())
            co_return fail(code::corrupt, "the other node's file is too short");
        range.offset += bytes->size();
        auto write = onWorker<void>(
            [path = *staged, bytes](const CancelFlag &) { return appendToFile(*path, *bytes); });
        QD_CO_TRY(co_await write);
    }
    QD_CO_TRY(co_await verifyFile(**staged, range.sha256));
    co_return co_await adopt(**staged, range.sha256);
}

Task<api::ReleaseChunk> ReleaseFiles::readLocal(api::ReleaseRange range)
{
    const api::ReleaseRange wanted = std::move(range);
    if (!isSha256(wanted.sha256) || wanted.offset < 0 || wanted.sizeBytes <= 0)
        co_return fail(code::badInput, "Invalid hash or range");
    const auto intact = co_await m_checks.run(wanted.sha256, isIntact(wanted.sha256));
    if (!*intact)
        co_return fail(code::notFound, "it has no copy");
    auto read = onWorker<QByteArray>([path = pathOf(wanted.sha256), wanted](const CancelFlag &) {
        return readRange(path, wanted.offset, std::min(wanted.sizeBytes, kChunkBytes));
    });
    const auto bytes = co_await read;
    co_return bytes.map([](const QByteArray &each) { return api::ReleaseChunk{each}; });
}

Task<QByteArray> ReleaseFiles::read(QString sha256, qint64 offset, qint64 size)
{
    const api::ReleaseRange range{std::move(sha256), offset, size};
    for (const QDeadlineTimer deadline(kFailoverTime);;) {
        auto chunk = co_await readLocal(range);
        if (chunk || chunk.error().code == code::badInput)
            co_return chunk.map([](const api::ReleaseChunk &each) { return each.bytes; });
        const ReleaseRecord *release = recordOf(range.sha256);
        QStringList holders = release ? liveCopies(*release) : QStringList();
        holders.removeOne(m_nodes.self());
        if (holders.isEmpty())
            co_return fail(code::notFound, "No node has the file of this release");
        if (holders.removeOne(m_lastSource))
            holders.prepend(m_lastSource);
        QStringList causes;
        for (const QString &node : std::as_const(holders)) {
            chunk = co_await control::callPeer(
                m_nodes, node, api::kReleaseRead, range, kChunkDeadlineMs);
            if (chunk) {
                m_lastSource = node;
                co_return chunk->bytes;
            }
            causes.append(m_nodes.nameOf(node) + ": " + chunk.error().text());
        }
        if (deadline.hasExpired())
            co_return fail(code::nodeUnreachable, "Cannot read the release: " + causes.join("; "));
        co_await sleepFor(1s);
    }
}

/// Nodes take turns in an order that all of them compute, so that they do not all fetch a missing
/// copy, and a node that is down only delays the repair.
bool ReleaseFiles::isMyTurn(const ReleaseRecord &release)
{
    const auto place = [&release](const QString &node) {
        return QCryptographicHash::hash((node + release.sha256).toUtf8(), QCryptographicHash::Sha1);
    };
    if (!m_turns.contains(release.sha256)) {
        qsizetype ahead = liveCopies(release).size() + 1 - kMaxCopies;
        for (const QString &node : control::votingPeersOf(m_nodes))
            ahead += !release.copies.contains(node) && place(node) < place(m_nodes.self());
        m_turns.insert(release.sha256, QDeadlineTimer(std::max<qsizetype>(ahead, 0) * kTurnTime));
    }
    return m_turns[release.sha256].hasExpired();
}

/// Adds this node to the holders or takes it off, and drops the holders that have left.
Task<> ReleaseFiles::listCopy(QString sha256, bool hasFile)
{
    return m_stored.editCatalog([this, sha256 = std::move(sha256), hasFile](Catalog &catalog) {
        for (ReleaseRecord &release : catalog.releases) {
            if (release.sha256 != sha256)
                continue;
            release.copies = liveCopies(release);
            release.copies.removeOne(m_nodes.self());
            if (hasFile && release.copies.size() < kMaxCopies)
                release.copies.append(m_nodes.self());
            release.copies.sort();
        }
        return Result<void>();
    });
}

Task<> ReleaseFiles::repair(ReleaseRecord release)
{
    const QString sha256 = release.sha256;
    const auto intact = co_await m_checks.run(sha256, isIntact(sha256));
    const QStringList live = liveCopies(release);
    const bool isListed = live.contains(m_nodes.self());
    const bool isNeeded = !isListed && live.size() < kMaxCopies;
    if (!isNeeded)
        m_turns.remove(sha256);
    if (live != release.copies || (*intact ? isNeeded : isListed))
        co_return co_await listCopy(sha256, *intact);
    if (!isNeeded || live.isEmpty() || !isMyTurn(release))
        co_return {};
    const auto fetched = co_await fetch(sha256, release.sizeBytes, QString());
    m_turns.insert(sha256, QDeadlineTimer(kTurnTime));
    if (!fetched)
        co_return fail(fetched.error().during("Cannot copy the release " + release.version));
    const auto listed = co_await listCopy(sha256, true);
    if (listed)
        m_kept.remove(sha256);
    co_return listed;
}

QStringList ReleaseFiles::unusedFiles() const
{
    QStringList names = QDir(m_directory).entryList(QDir::Files);
    names.removeIf([this](const QString &name) {
        if (!isSha256(name) || !m_kept.value(name).hasExpired())
            return true;
        return std::ranges::any_of(m_stored.catalog().releases, [&](const ReleaseRecord &release) {
            return release.sha256 == name && (release.copies.contains(m_nodes.self()) ||
                                              liveCopies(release).size() < kMaxCopies);
        });
    });
    return names;
}

Task<> ReleaseFiles::runMaintenance()
{
    const QList<ReleaseRecord> releases = m_stored.catalog().releases;
    for (const ReleaseRecord &release : releases) {
        if (const auto repaired = co_await repair(release); !repaired)
            qCInfo(lcNode).noquote() << repaired.error().text();
    }
    if (unusedFiles().isEmpty())
        co_return {};
    // The mirror may be arbitrarily old, so nothing is deleted on its word.
    QD_CO_TRY(co_await m_stored.refresh(kCatalogKey));
    for (const QString &name : unusedFiles())
        QFile::remove(pathOf(name));
    co_return {};
}

bool ReleaseFiles::hasFiles() const
{
    return !QDir(m_directory).entryList(QDir::Files).isEmpty();
}

void ReleaseFiles::maintain()
{
    if (!m_maintenance.isRunning())
        m_maintenance = runMaintenance().spawn(this, ignore);
}

} // namespace qd::update::server
