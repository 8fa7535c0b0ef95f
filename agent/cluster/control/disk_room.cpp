// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/disk_room.h"

#include "agent/cluster/control/room_plan.h"
#include "shared/base/string_utils.h"

#include <QDir>
#include <mutex>
#include <sys/stat.h>

namespace qd::control {

struct NodeRoom::State {
    QString directory;
    QList<Spare> spares = {}; ///< used only on the main thread
    QSet<quint64> protectedDevices = {};
    QHash<quint64, RoomLedger> ledgers = {}; ///< by device

    qint64 spareBytes(quint64 device) const
    {
        qint64 bytes = 0;
        for (const Spare &spare : spares)
            bytes += spare.bytes(device);
        return bytes;
    }

    Task<> releaseSpare(quint64 device) const
    {
        for (const Spare &spare : spares) {
            if (spare.bytes(device) > 0)
                return spare.release(device);
        }
        return nothingToRelease();
    }

    static Task<> nothingToRelease() { co_return {}; }
};

namespace {

constexpr std::chrono::milliseconds kRoomPoll{100};
/// How many polls to wait for files that are deleted in the background.
constexpr int kMaxReleasePolls = 150;

using RoomState = std::shared_ptr<NodeRoom::State>;

/// Global, because image code checks its space from worker threads. The simulator has several.
struct NodeRooms {
    std::mutex mutex; ///< also guards the states' devices and ledgers
    QList<RoomState> all;
};

NodeRooms &nodeRooms()
{
    static NodeRooms rooms;
    return rooms;
}

QString absolutePathOf(const QString &path)
{
    return QDir::cleanPath(QFileInfo(path).absoluteFilePath());
}

QString existingPartOf(const QString &path)
{
    QString part = QFileInfo::exists(path) ? path : absolutePathOf(path);
    while (part != u"/" && !QFileInfo::exists(part))
        part = QFileInfo(part).path();
    return part;
}

/// One file system of one node.
class RoomOnDisk {
public:
    explicit RoomOnDisk(const QString &path)
        : m_path(path)
        , m_device(deviceOf(path))
    {
        const QString absolute = absolutePathOf(path);
        const std::lock_guard lock(nodeRooms().mutex);
        for (const RoomState &each : std::as_const(nodeRooms().all)) {
            if (isPathWithin(absolute, each->directory))
                m_node = each;
        }
        if (!m_node)
            m_node = std::make_shared<NodeRoom::State>(NodeRoom::State{{}, {}, {m_device}});
    }

    qint64 spareBytes() const { return m_node->spareBytes(m_device); }
    Task<> releaseSpare() const { return m_node->releaseSpare(m_device); }

    RoomDecision decide(qint64 bytes, RoomUse use, qint64 spareBytes = 0) const
    {
        const DiskSpace disk = diskSpace(existingPartOf(m_path));
        const std::lock_guard lock(nodeRooms().mutex);
        return decideRoom(requestFor(disk, bytes, use, spareBytes));
    }

    Result<Reservation> reserve(qint64 bytes, RoomUse use) const
    {
        const DiskSpace disk = diskSpace(existingPartOf(m_path));
        const std::lock_guard lock(nodeRooms().mutex);
        const RoomDecision decision = decideRoom(requestFor(disk, bytes, use, 0));
        if (decision.verdict != RoomDecision::Grant)
            return refusal(bytes, decision);
        m_node->ledgers[m_device].add(disk, bytes);
        return Reservation(m_node.get(), [node = m_node, device = m_device, bytes](void *) {
            const std::lock_guard releasing(nodeRooms().mutex);
            node->ledgers[device].release(bytes);
        });
    }

    static tl::unexpected<Error> refusal(qint64 bytes, const RoomDecision &decision)
    {
        const QString figures =
            bytes > 0 ? QStringLiteral("%1 needed, %2 available; ")
                            .arg(formatSize(bytes), formatSize(qMax(decision.availableBytes, 0)))
                      : QString();
        return fail(
            code::noSpace,
            "not enough disk space (" + figures +
                "the rest is reserved for the cluster store, the trash and other transfers); free "
                "some, for example with qdctl image prune or qdctl trash empty");
    }

private:
    RoomRequest requestFor(const DiskSpace &disk, qint64 bytes, RoomUse use, qint64 spare) const
    {
        const bool protects = use == RoomUse::Volume || m_node->protectedDevices.contains(m_device);
        return {disk, m_node->ledgers.value(m_device), bytes, protects, spare};
    }

    QString m_path;
    quint64 m_device;
    RoomState m_node;
};

/// Ends only with an error.
Task<> watchRoom(QString path)
{
    for (;;) {
        co_await sleepFor(kRoomPoll);
        QD_CO_TRY(checkFreeSpace(path, 0));
    }
}

} // namespace

quint64 deviceOf(const QString &path)
{
    struct stat about {};
    const QByteArray existing = QFile::encodeName(existingPartOf(path));
    return stat(existing.constData(), &about) == 0 ? about.st_dev : 0;
}

Result<void> checkFreeSpace(const QString &path, qint64 bytes)
{
    const RoomDecision decision = RoomOnDisk(path).decide(qMax(bytes, 0), RoomUse::Replaceable);
    if (decision.verdict != RoomDecision::Grant)
        return RoomOnDisk::refusal(bytes, decision);
    return {};
}

Result<Reservation> tryReserveRoom(const QString &path, qint64 bytes, RoomUse use)
{
    return RoomOnDisk(path).reserve(qMax(bytes, 0), use);
}

Task<Reservation> reserveRoom(QString path, qint64 bytes, RoomUse use)
{
    const RoomOnDisk room(path);
    const qint64 wanted = qMax(bytes, 0);
    if (room.decide(wanted, use, room.spareBytes()).verdict == RoomDecision::Displace) {
        for (int poll = 0; poll < kMaxReleasePolls; ++poll) {
            QD_CO_TRY(co_await room.releaseSpare());
            if (room.decide(wanted, use).verdict == RoomDecision::Grant)
                break;
            co_await sleepFor(kRoomPoll);
        }
    }
    co_return room.reserve(wanted, use);
}

Task<> whileRoomLasts(QString path, Task<> work)
{
    QObject owner; // cancels whichever has not ended
    auto first = fromCallback<void>([&](const auto &done) {
        std::move(work).spawn(&owner, done);
        watchRoom(path).spawn(&owner, done);
    });
    co_return co_await first;
}

NodeRoom::NodeRoom(const QString &stateDirectory)
    : m_state(std::make_shared<State>(State{absolutePathOf(stateDirectory)}))
{
    const std::lock_guard lock(nodeRooms().mutex);
    nodeRooms().all.append(m_state);
}

NodeRoom::~NodeRoom()
{
    m_state->spares.clear(); // a reservation may keep the state
    const std::lock_guard lock(nodeRooms().mutex);
    nodeRooms().all.removeOne(m_state);
}

void NodeRoom::addSpare(Spare spare)
{
    m_state->spares.append(std::move(spare));
}

qint64 NodeRoom::spareBytes(quint64 device) const
{
    return m_state->spareBytes(device);
}

Task<> NodeRoom::releaseSpare(quint64 device) const
{
    return m_state->releaseSpare(device);
}

void NodeRoom::setProtectedDevices(QSet<quint64> devices)
{
    const std::lock_guard lock(nodeRooms().mutex);
    m_state->protectedDevices = std::move(devices);
}

} // namespace qd::control
