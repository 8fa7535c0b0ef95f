// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/workers/engine/write_policy.h"

#include "agent/fleet/engine/documents.h"
#include "agent/host/trash/engine/items.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/core/static_pod.h"
#include "agent/kube/core/storage.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/network/mesh/engine/members.h"
#include "agent/network/overlay/engine/lease.h"
#include "agent/node/events/engine/segment.h"
#include "agent/node/events/log_writer.h"
#include "agent/operations/outside/record.h"
#include "agent/operations/volumes/engine/replica_report.h"
#include "agent/operations/volumes/engine/usage_report.h"
#include "agent/store/v2/tree.h"
#include "agent/update/lock/semaphore.h"
#include "agent/update/reboot/engine/ticket.h"
#include "shared/base/nesting_limits.h"

#include <algorithm>

namespace qd::workers {
namespace {

using WriteKind = store::WriteRequest::Kind;

/// Of presence and unit states, which must expire when the worker is lost.
constexpr qint64 kMaxStateTtlSeconds = 86'400;
/// Of a single-instance unit's lease, which keeps the unit off all other nodes.
constexpr qint64 kMaxUnitLeaseSeconds = 60;
constexpr qint64 kMaxEventTtlSeconds = 3'600;

// Most of these keys may use the reserve of a full store, which failover needs.
constexpr qsizetype kMaxWorkerKeyLength = 1024;
constexpr qsizetype kMaxRecordBytes = 1024;
constexpr qsizetype kMaxUnitStateBytes = 16 << 10;
constexpr qsizetype kMaxDocumentBytes = 64 << 10;
constexpr qsizetype kMaxLogSegmentBytes = 160 << 10;
/// Per partition. It leaves a margin for the writes that precede the worker's own trimming.
constexpr qsizetype kMaxLogBytes = events::kWorkerPartitionBytes + 3 * kMaxLogSegmentBytes;
constexpr qsizetype kMaxRebootGroups = 256;
/// The second may be that of an earlier machine with the worker's address.
constexpr qsizetype kMaxSubnetLeases = 2;

const QString kSubnetDirectory = QStringLiteral("/coreos.com/network/subnets");

network::LeaseHolder holderOf(const std::optional<store::Node> &lease)
{
    const network::LeaseHolder none;
    return lease ? network::parseLeaseValue(lease->value).value_or(none) : none;
}

QJsonObject withoutFields(QJsonObject object, std::initializer_list<const char *> paths)
{
    for (const char *path : paths)
        kube::removeAt(object, path);
    return object;
}

/// The parts of a Node that its worker cannot change.
QJsonObject protectedPartOf(const kube::Object &node)
{
    QJsonObject part =
        withoutFields(node.json, {"status", "metadata.labels", "metadata.generation"});
    kube::setEntry(
        part, "metadata.annotations", "quarterdeck/metadata-labels", QJsonValue::Undefined);
    kube::setEntry(part, "metadata.annotations", "quarterdeck/api-port", QJsonValue::Undefined);
    kube::setEntry(
        part, "metadata.annotations", kube::kinds::kCsiNodeIdAnnotation, QJsonValue::Undefined);
    return part;
}

kube::StringMap restrictedLabelsOf(const kube::ObjectPtr &node)
{
    kube::StringMap labels = node ? node->labels : kube::StringMap();
    labels.removeIf([](const kube::StringMap::iterator &label) {
        return !label.key().section(u'/', 0, 0).endsWith(u"node-restriction.kubernetes.io");
    });
    return labels;
}

qsizetype maxFleetValueBytes(const QString &directory)
{
    if (directory == u"machines")
        return kMaxDocumentBytes;
    const bool isState = directory == u"states" || directory == u"state" || directory == u"result";
    return isState ? kMaxUnitStateBytes : kMaxRecordBytes;
}

class WriteCheck {
public:
    WriteCheck(const Views &views, const Worker &worker, const store::WriteRequest &request)
        : m_views(views)
        , m_worker(worker)
        , m_id(worker.machineId)
        , m_request(request)
        , m_current(views.find(request.key))
        , m_isDelete(request.kind == WriteKind::Delete)
    {
    }

    bool isAllowed();
    /// The result of isAllowed() depends on the key's current value.
    bool dependsOnValue() const { return m_dependsOnValue; }
    Result<void> checkCondition() const;

private:
    bool hasTtl(qint64 max) const { return m_request.ttl > 0 && m_request.ttl <= max; }
    bool fits(qsizetype maxBytes) const { return m_request.value.size() <= maxBytes; }
    QSet<QString> pendingWithPrefix(const QString &prefix) const;
    bool hasUnit(const QString &unit) const { return m_views.holds(m_id, topic::unit(unit)); }
    bool hasNode(const QString &name) const { return m_views.holds(m_id, topic::node(name)); }
    bool isScheduledHere(const QString &unit) const;
    bool isOwnState(const QByteArray &value) const;
    bool ownsExpiringKey(const QString &key) const;
    bool allowsExpiringKey(const QStringList &path) const;
    bool allowsFleetKey(const QStringList &path);
    bool allowsRebootDrain();
    bool allowsSemaphore();
    bool allowsTrashItem() const;
    bool allowsMeshMember();
    bool isOwnLease(const network::LeaseHolder &holder) const;
    bool allowsSubnetLease(const network::Subnet &subnet);
    bool isInRange(const network::Subnet &subnet) const;
    bool fitsOtherLeases(const network::Subnet &subnet, const network::LeaseHolder &holder) const;
    bool fitsLogQuota() const;
    bool allowsLogSegment(const QStringList &path) const;
    bool isOwnedOnlyByItsNode(const kube::Object &pod) const;
    bool allowsCalicoKey(const QStringList &path);
    bool allowsObject(const kube::Key &key);
    bool allowsNode(const kube::ObjectPtr &before, const kube::Object &after) const;
    bool allowsPod(const kube::ObjectPtr &before, const kube::ObjectPtr &after) const;

    const Views &m_views;
    const Worker &m_worker;
    const QString &m_id;
    const store::WriteRequest &m_request;
    std::optional<store::Node> m_current;
    bool m_isDelete;
    bool m_dependsOnValue = false;
    QByteArray m_vtepMac = network::leaseHolderFor(network::Backend::Vxlan, 0, m_id).vtepMac;
};

bool WriteCheck::isAllowed()
{
    const QString &key = m_request.key;
    if (key.size() > kMaxWorkerKeyLength || key != store::cleanPath(key) ||
        key.mid(1).contains(u"/_") != key.startsWith(kLogRoot) || m_request.kind == WriteKind::Post)
        return false;
    if (const QStringList path = pathBelow(kFleetRoot, key); !path.isEmpty())
        return !m_request.recursive && allowsFleetKey(path);
    if (m_request.refresh || !m_request.renews.isEmpty())
        return false;
    if (const QStringList path = pathBelow(kCalicoRoot, key); !path.isEmpty())
        return fits(kMaxDocumentBytes) && allowsCalicoKey(path);
    if (m_request.dir || m_request.recursive)
        return false;
    if (key == update::kTicketDirectory + u'/' + m_id)
        return fits(update::kMaxTicketBytes);
    if (key == kNetworkRecords + u'/' + m_id)
        return fits(kMaxRecordBytes);
    if (const QStringList path = pathBelow(volumes::reportDirectory(m_id), key); path.size() == 1)
        return m_views.find(kube::storage::pathOf({kube::kinds::kVolume, {}, path.first()})) &&
               fits(volumes::kReplicaFormat.maxBytes);
    if (key == mesh::memberKey(m_id))
        return allowsMeshMember();
    if (key == outside::recordKey(m_id))
        return fits(outside::kRecordFormat.maxBytes);
    if (key == volumes::usageKey(m_id))
        return fits(volumes::kUsageFormat.maxBytes);
    if (pathBelow(trash::itemDirectory(m_id), key).size() == 1)
        return m_isDelete || allowsTrashItem();
    if (const auto group = update::groupOf(key))
        return key == update::semaphoreKey(*group) && allowsSemaphore();
    if (const QStringList path = pathBelow(kSubnetDirectory, key); path.size() == 1) {
        const auto subnet = network::parseLeaseName(path.first());
        return subnet && subnet->text('-') == path.first() && fits(kMaxRecordBytes) &&
               allowsSubnetLease(*subnet);
    }
    if (const QStringList path = pathBelow(kLogRoot, key); path.size() == 3)
        return allowsLogSegment(path);
    const auto object = kube::storage::keyAt(key);
    return object && allowsObject(*object);
}

Result<void> WriteCheck::checkCondition() const
{
    const quint64 index = m_current ? m_current->modifiedIndex : 0;
    const bool creates = !m_isDelete && m_request.prevExist == false;
    if (m_current ? !creates && m_request.prevIndex == index : creates)
        return {};
    if (!creates && m_request.prevIndex == 0)
        return fail(code::denied, m_request.key + " may be written only conditionally");
    return fail(store::etcdError(!m_current ? 100 : creates ? 105 : 101, m_request.key, index));
}

QSet<QString> WriteCheck::pendingWithPrefix(const QString &prefix) const
{
    QSet<QString> keys;
    for (const QString &key : m_worker.pendingKeys) {
        if (key.startsWith(prefix) && key != m_request.key)
            keys.insert(key);
    }
    return keys;
}

bool WriteCheck::isScheduledHere(const QString &unit) const
{
    const auto target = m_views.find(fleet::Keys().target(unit));
    return target && target->value == m_id.toLatin1();
}

bool WriteCheck::isOwnState(const QByteArray &value) const
{
    const auto state = fleet::readState(value);
    return state && state->machineId == m_id;
}

/// The keys that report on a unit, and that expire unless the worker renews them.
bool WriteCheck::ownsExpiringKey(const QString &key) const
{
    const fleet::Keys keys;
    const QString unit = pathBelow(kFleetRoot, key).value(1).section(u',', 0, 0);
    if (key == keys.state(unit, m_id) || key == keys.exitRecord(unit, m_id))
        return hasUnit(unit) || m_views.find(key);
    return key == keys.heartbeat(unit) ? isScheduledHere(unit)
                                       : key == keys.legacyState(unit) && hasUnit(unit);
}

bool WriteCheck::allowsExpiringKey(const QStringList &path) const
{
    const fleet::Keys keys;
    const QString &key = m_request.key;
    const QString unit = path.value(1).section(u',', 0, 0);
    const QByteArray previous = m_request.prevValue.value_or(QByteArray());
    if (m_isDelete) {
        // The unit may have moved, so the shared keys must still have this worker's value.
        return key == keys.state(unit, m_id) || key == keys.exitRecord(unit, m_id) ||
               (key == keys.heartbeat(unit) && previous == m_id.toLatin1()) ||
               (key == keys.legacyState(unit) && isOwnState(previous));
    }
    const auto isOwn = [this](const QString &each) { return ownsExpiringKey(each); };
    if (!hasTtl(kMaxStateTtlSeconds) || !isOwn(key) ||
        !std::ranges::all_of(m_request.renews, isOwn))
        return false;
    const QByteArray &value = m_request.refresh ? previous : m_request.value;
    return path.first() == u"exit" ||
           (path.first() == u"job" ? value == m_id.toLatin1() : isOwnState(value));
}

bool WriteCheck::allowsFleetKey(const QStringList &path)
{
    static const QStringList expiring{"states", "state", "exit", "job"};
    const fleet::Keys keys;
    const QString &key = m_request.key;
    const QString name = path.value(1);
    if (m_request.dir) // only an empty directory can be removed this way
        return m_isDelete && (key == keys.states(name) || key == keys.job(name));
    const QByteArray previous = m_request.prevValue.value_or(QByteArray());
    if (m_request.refresh && (!m_request.value.isEmpty() || previous.isEmpty()))
        return false;
    const QByteArray &value = m_request.refresh ? previous : m_request.value;
    if (key != keys.task(m_id) && !fits(maxFleetValueBytes(path.first())))
        return false;
    if (!checkJsonNesting(value) || !checkJsonNesting(previous))
        return false;
    if (expiring.contains(path.first()))
        return allowsExpiringKey(path);
    if (!m_request.renews.isEmpty())
        return false;
    if (key == keys.machineObject(m_id)) {
        const auto machine = fleet::readMachine(value);
        return m_isDelete ||
               (machine && machine->id == m_id && machine->isWorker && hasTtl(kMaxStateTtlSeconds));
    }
    if (key == keys.unitLease(name)) {
        const bool isHeld = previous == m_id.toLatin1() && m_request.prevExist != false;
        const bool isTaken = m_request.prevExist == false && isScheduledHere(name);
        return m_isDelete ? isHeld
                          : (isHeld || isTaken) && value == m_id.toLatin1() &&
                                hasTtl(kMaxUnitLeaseSeconds);
    }
    if (key == keys.result(name)) // deleting it would run the job again, perhaps elsewhere
        return !m_isDelete && !m_request.ttl && isScheduledHere(name) && isOwnState(value);
    if (key == keys.task(m_id))
        return !m_isDelete && !m_request.refresh && allowsRebootDrain();
    if (key == keys.pause(m_id))
        return m_isDelete || hasTtl(kMaxStateTtlSeconds);
    return key == keys.capacity(m_id);
}

/// A worker drains itself for a reboot and ends that drain. An operator's cordon stays.
bool WriteCheck::allowsRebootDrain()
{
    m_dependsOnValue = true;
    const auto after = fleet::readTask(m_request.value);
    const auto before = m_current ? fleet::readTask(m_current->value) : std::nullopt;
    // The voters may have added any number of moves, so only the padding is limited.
    if (!after || !fits(fleet::encode(*after).size() + kMaxRecordBytes))
        return false;
    const bool isOperators =
        before && before->cordonsNode() && before->reason != fleet::kRebootDrainReason;
    FleetTask begun;
    begun.id = m_id;
    begun.kind = FleetTask::Kind::Drain;
    begun.since = after->since;
    begun.deadline = after->deadline;
    begun.reason = isOperators ? QString() : fleet::kRebootDrainReason;
    if (*after == begun)
        return !m_request.ttl;
    if (!before || !before->cordonsNode() || isOperators)
        return false;
    FleetTask ended = *before;
    ended.stage = after->stage;
    ended.ended = after->ended;
    ended.uncordoned = after->uncordoned;
    return *after == ended && !ended.cordonsNode();
}

bool WriteCheck::allowsSemaphore()
{
    m_dependsOnValue = true;
    if (m_isDelete || m_request.ttl)
        return false;
    if (!m_current) {
        const QString groups = update::kLockFolder + u'/';
        return m_request.value == update::toJson({}) &&
               m_views.withPrefix(groups).size() + pendingWithPrefix(groups).size() <
                   kMaxRebootGroups;
    }
    const auto before = update::parseSemaphore(m_current->value);
    const auto after = before.and_then([this](const update::Semaphore &semaphore) {
        return semaphore.holds(m_id) ? update::withoutHolder(semaphore, m_id)
                                     : update::withHolder(semaphore, m_id);
    });
    return after && m_request.value == update::toJson(*after);
}

/// The margin is for the items that arrive before the worker removes its surplus.
bool WriteCheck::allowsTrashItem() const
{
    const QString prefix = trash::itemDirectory(m_id) + u'/';
    return hasTtl(trash::kRetentionSeconds) && trash::decodeItem(m_request.value) &&
           m_views.withPrefix(prefix).size() + pendingWithPrefix(prefix).size() <
               2 * trash::kMaxItems;
}

bool WriteCheck::isOwnLease(const network::LeaseHolder &holder) const
{
    return holder.vtepMac == m_vtepMac || network::formatIpv4(holder.publicIp) == m_worker.address;
}

bool WriteCheck::allowsSubnetLease(const network::Subnet &subnet)
{
    const network::LeaseHolder before = holderOf(m_current);
    // A deletion has no condition, because flanneld does not understand compareAndDelete events.
    if (m_isDelete)
        return m_current && isOwnLease(before);
    m_dependsOnValue = true;
    const auto after = network::parseLeaseValue(m_request.value);
    const bool isReservation = m_current && !m_current->ttl;
    if (!after || !isOwnLease(*after) || (m_current && !isOwnLease(before)) ||
        (!isReservation && !hasTtl(network::kLeaseTtlSeconds)))
        return false;
    // A release starts with a renewal, also of a lease that a new range no longer contains.
    if (m_current && *after == before)
        return true;
    return (after->vtepMac.isEmpty() || after->vtepMac == m_vtepMac) &&
           (m_current || isInRange(subnet)) && fitsOtherLeases(subnet, *after);
}

bool WriteCheck::allowsMeshMember()
{
    m_dependsOnValue = true;
    const auto before = mesh::parseMember(m_current ? m_current->value : QByteArray());
    const auto after = mesh::parseMember(m_request.value);
    // A TTL would keep the key valid after the worker's removal.
    return !m_isDelete && !m_request.ttl && before && after && mesh::isSameMember(*before, *after);
}

bool WriteCheck::isInRange(const network::Subnet &subnet) const
{
    const auto stored = m_views.find(kNetworkRoot + "/config");
    if (!stored)
        return false;
    const auto config = network::parseNetworkConfig(stored->value);
    return config && config->allows(subnet);
}

bool WriteCheck::fitsOtherLeases(
    const network::Subnet &subnet, const network::LeaseHolder &holder) const
{
    const QString directory = kSubnetDirectory + u'/';
    QSet<QString> ownKeys = pendingWithPrefix(directory);
    for (const store::Node &lease : m_views.withPrefix(directory)) {
        const auto taken = network::parseLeaseName(lease.key.mid(directory.size()));
        if (!taken || lease.key == m_request.key)
            continue;
        const network::LeaseHolder other = holderOf(lease);
        if (!m_current && taken->overlaps(subnet))
            return false;
        if (isOwnLease(other))
            ownKeys.insert(lease.key);
        else if (
            other.publicIp == holder.publicIp ||
            (!holder.publicKey.isEmpty() && other.publicKey == holder.publicKey))
            return false;
    }
    return m_current || ownKeys.size() < kMaxSubnetLeases;
}

/// Whether the worker's segments in this partition stay within their quota after the write.
bool WriteCheck::fitsLogQuota() const
{
    const QString prefix = m_request.key.section(u'/', 0, -2) + u'/' + m_id + u'-';
    const QSet<QString> pending = pendingWithPrefix(prefix);
    qsizetype bytes = pending.size() * kMaxLogSegmentBytes +
                      std::max(m_request.value.size(), events::kMinSegmentCost);
    for (const store::Node &segment : m_views.withPrefix(prefix)) {
        if (segment.key != m_request.key && !pending.contains(segment.key))
            bytes += std::max(segment.value.size(), events::kMinSegmentCost);
    }
    return bytes <= kMaxLogBytes;
}

/// Readers keep the first row with an ID, so a row with another node's ID could hide that node's.
bool WriteCheck::allowsLogSegment(const QStringList &path) const
{
    // The voters trim only these.
    static const QStringList partitions{
        "audit/changes", "audit/keys", "audit/refusals", "events/main", "events/repeats"};
    if (!path.last().startsWith(m_id + u'-') || !fits(kMaxLogSegmentBytes))
        return false;
    if (m_isDelete)
        return true;
    if (!partitions.contains(path.first(2).join(u'/')) ||
        !hasTtl(events::LogWriter::kRetentionSeconds) || !fitsLogQuota())
        return false;
    const auto segment = events::decodeSegment(m_request.value);
    const auto isOwn = [this](const events::Entry &entry) {
        return entry.id.startsWith(m_id) ||
               (entry.id.startsWith(u"gap-") && entry.id.contains(m_id));
    };
    return segment && !segment->isDamaged && std::ranges::all_of(segment->entries, isOwn);
}

bool WriteCheck::allowsCalicoKey(const QStringList &path)
{
    // The assignment of an address has its host's name as the value.
    if (path.size() == 6 && path.first(4).join(u'/') == u"v1/ipam/v4/assignment") {
        m_dependsOnValue = true;
        return !m_request.dir && !m_request.recursive &&
               (!m_current || hasNode(QString::fromUtf8(m_current->value))) &&
               (m_isDelete || hasNode(QString::fromUtf8(m_request.value)));
    }
    const QStringList below = path.first() == u"bgp" ? path.mid(1) : path;
    return below.value(0) == u"v1" && below.value(1) == u"host" && hasNode(below.value(2));
}

bool WriteCheck::allowsObject(const kube::Key &key)
{
    using kube::Kind;
    if (key.kind != Kind::Node && key.kind != Kind::Pod && key.kind != Kind::Event &&
        key.kind != kube::kinds::kVolume && key.kind != kube::kinds::kClaim &&
        key.kind != kube::kinds::kCsiNode)
        return false;
    if (key.kind == Kind::Event ? !fits(kMaxDocumentBytes) || !hasTtl(kMaxEventTtlSeconds)
                                : !fits(kube::kMaxObjectBytes))
        return false;
    m_dependsOnValue = true;
    const kube::ObjectPtr before =
        m_current ? kube::storage::decode(key, m_current->value, 0) : nullptr;
    const kube::ObjectPtr after =
        m_isDelete ? nullptr : kube::storage::decode(key, m_request.value, 0);
    if ((m_current && !before) || (!m_isDelete && !after) ||
        m_request.ttl.has_value() != (key.kind == Kind::Event))
        return false;
    if (key.kind == kube::kinds::kCsiNode)
        return after && hasNode(key.name) && fits(kMaxDocumentBytes);
    if (key.kind == kube::kinds::kClaim) { // the end of an expansion
        const std::initializer_list<const char *> changeable{
            "status.capacity", "status.conditions", "status.allocatedResourceStatuses"};
        return before && after && m_views.holds(m_id, m_request.key) &&
               withoutFields(before->json, changeable) == withoutFields(after->json, changeable);
    }
    if (key.kind == kube::kinds::kVolume)
        return before && !after && kube::kinds::isReclaimable(*before) &&
               hasNode(kube::kinds::managingNodeOf(*before));
    if (key.kind == Kind::Pod)
        return allowsPod(before, after);
    if (key.kind == Kind::Node) // deleting it would also delete its taints
        return after && allowsNode(before, *after);
    const auto isOwn = [this](const kube::ObjectPtr &event) {
        return hasNode(kube::stringAt(event->json, "source.host"));
    };
    return after && isOwn(after) && (!before || isOwn(before));
}

bool WriteCheck::allowsNode(const kube::ObjectPtr &before, const kube::Object &after) const
{
    const QString &name = after.key.name;
    const bool isValid =
        kube::scheduling::machineIdOf(after.json) == m_id &&
        after.labels.value("kubernetes.io/hostname", name) == name &&
        kube::annotationOf(after.json, "quarterdeck/api-port").isEmpty() &&
        restrictedLabelsOf(before) == restrictedLabelsOf(std::make_shared<kube::Object>(after));
    if (!before)
        return isValid && m_worker.nodeNames.contains(name);
    return isValid && hasNode(name) && protectedPartOf(*before) == protectedPartOf(after);
}

bool WriteCheck::isOwnedOnlyByItsNode(const kube::Object &pod) const
{
    const kube::Key key{kube::Kind::Node, {}, pod.nodeName};
    const auto stored = m_views.find(kube::storage::pathOf(key));
    const kube::ObjectPtr node = stored ? kube::storage::decode(key, stored->value, 0) : nullptr;
    const auto owners = kube::objectsAt(pod.json, "metadata.ownerReferences");
    return std::all_of(owners.begin(), owners.end(), [&](const QJsonObject &owner) {
        return node && kube::stringAt(owner, "kind") == u"Node" &&
               kube::stringAt(owner, "name") == key.name &&
               kube::stringAt(owner, "uid") == node->uid;
    });
}

bool WriteCheck::allowsPod(const kube::ObjectPtr &before, const kube::ObjectPtr &after) const
{
    const auto isMirror = [this](const kube::ObjectPtr &pod) {
        return !pod || (kube::isStaticPodUid(pod->uid) && hasNode(pod->nodeName) &&
                        kube::kubelet::referencedObjects(pod->json).isEmpty());
    };
    if (isMirror(before) && isMirror(after) && (!after || isOwnedOnlyByItsNode(*after)))
        return true;
    if (!before || !hasNode(before->nodeName))
        return false;
    if (!after)
        return before->deleting && kube::arrayAt(before->json, "metadata.finalizers").isEmpty();
    if (areEqualExceptStatus(m_current->value, m_request.value))
        return true;
    if (!before->deleting || !after->deleting)
        return withoutFields(before->json, {"status"}) == withoutFields(after->json, {"status"});
    const std::initializer_list<const char *> changeable{
        "status", "metadata.deletionTimestamp", "metadata.deletionGracePeriodSeconds"};
    return withoutFields(before->json, changeable) == withoutFields(after->json, changeable);
}

} // namespace

Result<void>
checkWrite(const Views &views, const Worker &worker, const store::WriteRequest &request)
{
    WriteCheck check(views, worker, request);
    const bool isAllowed = check.isAllowed();
    if (check.dependsOnValue()) {
        QD_TRY(check.checkCondition());
    }
    if (isAllowed)
        return {};
    return fail(
        code::denied, QStringLiteral("Worker %1 may not make this change to %2")
                          .arg(worker.machineId, request.key.left(256)));
}

} // namespace qd::workers
