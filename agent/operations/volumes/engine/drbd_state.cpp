// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/drbd_state.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QRegularExpression>

namespace qd::volumes {
namespace {

constexpr const char *kResource = R"(# %1
# %2
resource quarterdeck-%3 {
    device minor %3;
    disk "%4.disk";
    meta-disk "%4.meta";
    disk {
        fencing resource-and-stonith;
        on-io-error detach;
        c-fill-target 2M;
        c-min-rate 10M;
        c-max-rate 80M;
    }
    net {
        protocol C;
        cram-hmac-alg sha256;
        shared-secret "%5";
        verify-alg crc32c;
        max-buffers 8000;
        timeout 29;
        ko-count 10;
        ping-int 3;
        ping-timeout 20;
        connect-int 3;
    }
    handlers {
        fence-peer "exec sh %4.sh fence %3";
        split-brain "touch %4.split";
    }
    on "_this_host" { address %6; }
    on "_remote_host" { address %7; }
}
)";

Device::Disk diskNamed(const QString &name)
{
    static const QStringList names{"Inconsistent", "Outdated", "Consistent", "UpToDate"};
    const bool isArriving = name == u"Attaching" || name == u"Negotiating";
    return isArriving ? Device::Disk::Inconsistent : Device::Disk(names.indexOf(name) + 1);
}

Device::Link linkNamed(const QString &name)
{
    using enum Device::Link;
    if (name.contains(u"Sync") || name.startsWith(u"WFBitMap"))
        return Syncing;
    if (name.startsWith(u"Verify"))
        return Verifying;
    return name == u"StandAlone" ? StandAlone : name == u"Connected" ? Connected : Waiting;
}

} // namespace

std::optional<Assignment> Assignment::of(const kube::Object &volume, const QString &machineId)
{
    const auto place = kube::kinds::VolumePlace::of(volume.json);
    const auto record = place.replication.value_or(kube::kinds::Replication());
    const bool isPrimary = place.current.machineId == machineId;
    if (record.slot < 0 || record.slot >= kMaxReplicatedVolumes ||
        !kube::kinds::isImageId(record.id) || (!isPrimary && record.peerMachineId != machineId))
        return std::nullopt;
    return Assignment{
        volume.key.name,
        record,
        isPrimary,
        record.id != place.current.id,
        isPrimary ? record.peerMachineId : place.current.machineId,
        isPrimary ? record.address : record.peerAddress,
        isPrimary ? record.peerAddress : record.address};
}

QMap<int, Device> parseProcDrbd(const QByteArray &text)
{
    static const QRegularExpression entry(
        R"((?m)^(\d{4}): cs:(\w+) ro:(\w+)/(\w+) ds:(\w+)/(\w+) . (.).*\n.* oos:(\d{1,15})$)");
    QMap<int, Device> devices;
    for (const QRegularExpressionMatch &match : entry.globalMatch(QString::fromLatin1(text))) {
        devices[match.captured(1).toInt() - kFirstMinor] = {
            true,
            linkNamed(match.captured(2)),
            match.captured(3) == u"Primary",
            match.captured(4) == u"Primary",
            diskNamed(match.captured(5)),
            diskNamed(match.captured(6)),
            match.captured(7) != u"r",
            match.captured(8).toLongLong() << 10};
    }
    return devices;
}

Result<QByteArray> resourceFile(const Assignment &assignment, const QString &prefix)
{
    const int slot = assignment.record.slot;
    for (const QString &word :
         {assignment.name(), assignment.otherMachineId, assignment.ownAddress,
          assignment.otherAddress, prefix})
        QD_TRY(require(
            matchesWhole(word, "[A-Za-z0-9_.:/@-]{0,1000}"),
            "DRBD cannot use the name \"" + word + u'"'));
    QD_TRY(
        require(matchesWhole(assignment.secret, "[0-9a-f]{0,63}"), "The shared secret is invalid"));
    // drbdadm needs two addresses even for a resource that does not connect.
    const auto endpoint = [slot](const QString &address, const QString &unused) -> QString {
        const QString host = address.contains(u':') ? "ipv6 [" + address + u']' : address;
        return (host.isEmpty() ? unused : host) + u':' +
               QString::number(kFirstReplicationPort + slot);
    };
    return QString::fromLatin1(kResource)
        .arg(
            assignment.name(), assignment.endpoints(), QString::number(kFirstMinor + slot), prefix,
            assignment.secret, endpoint(assignment.ownAddress, "127.0.0.1"),
            endpoint(assignment.otherAddress, "127.0.0.2"))
        .toLatin1();
}

} // namespace qd::volumes
