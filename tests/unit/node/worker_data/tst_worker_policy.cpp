// SPDX-License-Identifier: GPL-3.0-or-later
// What a worker may read and write.
#include "agent/fleet/store_mirror.h"
#include "agent/kube/core/storage.h"
#include "agent/network/mesh/engine/members.h"
#include "agent/network/overlay/engine/lease.h"
#include "agent/node/events/engine/segment.h"
#include "agent/node/workers/engine/write_policy.h"
#include "agent/node/workers/local_methods.h"
#include "agent/store/etcd_api/protection.h"
#include "agent/update/lock/semaphore.h"
#include "shared/base/random.h"
#include "tests/support/heap.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;
using namespace qd::workers;
using fleet::deleteRequest;
using fleet::putRequest;

namespace {

const QString kOwn(32, u'a');
const QString kOther(32, u'b');
const fleet::Keys kFleet;
const QString kOwnPod = QStringLiteral("/registry/pods/default/own");
const QString kOtherPod = QStringLiteral("/registry/pods/default/other");
const QString kOwnNode = QStringLiteral("/registry/minions/a");

QJsonObject apiObject(const QString &ns, const QString &name)
{
    QJsonObject object;
    kube::setAt(object, "metadata.name", name);
    kube::setAt(object, "metadata.uid", QString(36, u'1'));
    if (!ns.isEmpty())
        kube::setAt(object, "metadata.namespace", ns);
    return object;
}

QJsonObject with(QJsonObject object, const char *path, const QJsonValue &value)
{
    kube::setAt(object, path, value);
    return object;
}

QJsonObject nodeOf(const QString &name, const QString &machineId)
{
    const QJsonObject annotations{{"quarterdeck/member", name}};
    return with(
        with(apiObject({}, name), "metadata.annotations", annotations), "status.nodeInfo.machineID",
        machineId);
}

QJsonObject podOn(const QString &name, const QString &node, const QString &secret)
{
    const QJsonArray secrets{QJsonObject{{"name", secret}}};
    return with(
        with(apiObject("default", name), "spec.nodeName", node), "spec.imagePullSecrets", secrets);
}

QByteArray stateOf(const QString &machineId)
{
    return fleet::encode(fleet::StateDocument{.machineId = machineId});
}

const QString kNetworkConfig = QStringLiteral("/coreos.com/network/config");

store::WriteRequest
leaseWrite(const QString &name, const QString &machineId = kOwn, const QString &ip = "10.0.0.1")
{
    const auto holder =
        network::leaseHolderFor(network::Backend::Vxlan, *network::parseIpv4(ip), machineId);
    return putRequest("/coreos.com/network/subnets/" + name, formatLeaseValue(holder), 60);
}

store::WriteRequest segmentWrite(int number, qsizetype bytes, const QString &path = "events/main")
{
    QByteArray value = events::emptySegment();
    do
        events::appendEntry(value, events::makeEntry({{QStringLiteral("id"), kOwn + "-1"}}));
    while (value.size() < bytes);
    return putRequest(QString("/_qd/_log/%1/%2-1-%3").arg(path, kOwn).arg(number), value, 60);
}

/// A voter's views, and what each attached worker has received.
struct Voter {
    Views views;
    quint64 index = 0;
    QStringList pending;
    QMap<QString, QMap<QString, QByteArray>> copies;

    void deliver(const Views::Deliveries &deliveries)
    {
        for (auto it = deliveries.begin(); it != deliveries.end(); ++it) {
            for (const Change &change : *it) {
                if (!change.previous.isEmpty())
                    QCOMPARE(change.previous, copies[it.key()].value(change.node.key));
                if (change.isRemoval)
                    copies[it.key()].remove(change.node.key);
                else
                    copies[it.key()].insert(change.node.key, change.node.value);
            }
        }
    }
    void attach(const QString &worker)
    {
        copies[worker].clear();
        deliver({{worker, views.attach(worker, 0)}});
    }
    Views::Deliveries put(const QString &key, const QByteArray &value)
    {
        auto deliveries = views.put({.key = key, .value = value, .modifiedIndex = ++index}, 0);
        deliver(deliveries);
        return deliveries;
    }
    Views::Deliveries put(const QString &key, const QJsonObject &object)
    {
        return put(key, kube::storage::encode(object));
    }
    void commit(const store::WriteRequest &write)
    {
        store::Node node{.key = write.key, .value = write.value, .modifiedIndex = ++index};
        node.ttl = write.ttl;
        deliver(views.put(node, 0));
    }
    void remove(const QString &key) { deliver(views.remove(key, ++index, 0)); }
    void addUnit(const QString &name, char digit, const QString &target, const QString &more = {})
    {
        const QString hash(40, QLatin1Char(digit));
        put(kFleet.unit(hash), fleet::encodeUnitText("[Service]\nExecStart=/bin/true\n" + more));
        put(kFleet.jobObject(name), fleet::encodeJob(name, hash));
        if (!target.isEmpty())
            put(kFleet.target(name), target.toLatin1());
    }
    bool sees(const QString &key) const { return copies.value(kOwn).contains(key); }

    bool allows(const store::WriteRequest &request) const
    {
        return checkWrite(views, {kOwn, "10.0.0.1", {"a", "a-1"}, pending}, request).has_value();
    }
    /// The request, made conditional on the key's current version.
    bool allowsSwap(store::WriteRequest request) const
    {
        if (const auto current = views.find(request.key))
            request.prevIndex = current->modifiedIndex;
        else
            request.prevExist = false;
        return allows(request);
    }
    bool allowsSwap(const QString &key, const QJsonObject &object) const
    {
        return allowsSwap(putRequest(key, kube::storage::encode(object)));
    }

    Voter()
    {
        attach(kOwn);
        addUnit("own.service", '1', kOwn);
        addUnit("other.service", '2', kOther);
        addUnit("global.service", '3', {}, "[X-Fleet]\nGlobal=true\n");
        put(kOwnNode, nodeOf("a", kOwn));
        put("/registry/minions/b", nodeOf("b", kOther));
        put("/registry/secrets/default/mine", apiObject("default", "mine"));
        put("/registry/secrets/default/theirs", apiObject("default", "theirs"));
        put(kOwnPod, podOn("own", "a", "mine"));
        put(kOtherPod, podOn("other", "b", "theirs"));
    }
};

} // namespace

class WorkerPolicy : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void receivesOnlyWhatConcernsIt()
    {
        Voter voter;
        for (const char *key :
             {"/_qd/tokens/x", "/_qd/auth/users/root", "/app/key",
              "/registry/deployments/default/x", "/_coreos.com/fleet/lease/engine-leader",
              "/_qd/update/server/history"})
            voter.put(key, QByteArray("x"));
        voter.put(kFleet.state("global.service", kOther), stateOf(kOther));
        QCOMPARE(
            voter.copies[kOwn].keys(),
            QStringList(
                {kFleet.jobObject("global.service"), kFleet.jobObject("own.service"),
                 kFleet.target("own.service"), kFleet.unit(QString(40, u'1')),
                 kFleet.unit(QString(40, u'3')), kOwnNode, kOwnPod,
                 "/registry/secrets/default/mine"}));
    }

    void aSecretArrivesBeforeItsPodAndLeavesWithIt()
    {
        Voter voter;
        const QString secret = "/registry/secrets/default/theirs";
        const QString pod = "/registry/pods/default/new";
        const QList<Change> changes = voter.put(pod, podOn("new", "a", "theirs")).value(kOwn);
        QCOMPARE(changes.size(), 2);
        QCOMPARE(changes.first().node.key, secret);
        QCOMPARE(changes.last().node.key, pod);
        voter.remove(pod);
        QVERIFY(!voter.sees(secret));
    }

    void aCsiVolumeRevealsOnlyTheSecretsOfNodes()
    {
        Voter voter;
        const QString claimKey = "/registry/persistentvolumeclaims/default/c";
        const QJsonObject claim =
            with(with(apiObject("default", "c"), "spec.volumeName", "v"), "status.phase", "Bound");
        const QJsonObject grown = with(claim, "status.capacity.storage", "2");
        const auto seesSecretIn = [&voter](const char *path) {
            const QJsonObject secret{{"namespace", "default"}, {"name", "theirs"}};
            voter.put("/registry/persistentvolumes/v", with(apiObject({}, "v"), path, secret));
            return voter.sees("/registry/secrets/default/theirs");
        };
        voter.put(claimKey, claim);
        QVERIFY(!seesSecretIn("spec.csi.nodeStageSecretRef") && !voter.allowsSwap(claimKey, grown));
        const QJsonArray volumes{with({}, "persistentVolumeClaim.claimName", "c")};
        voter.put(kOwnPod, with(podOn("own", "a", "mine"), "spec.volumes", volumes));
        QVERIFY(seesSecretIn("spec.csi.nodeStageSecretRef") && voter.allowsSwap(claimKey, grown));
        QVERIFY(!seesSecretIn("spec.csi.controllerPublishSecretRef"));
        QVERIFY(!voter.allowsSwap(claimKey, with(claim, "spec.volumeName", "other")));
        QVERIFY(voter.allowsSwap("/registry/csinodes/a", apiObject({}, "a")));
        QVERIFY(!voter.allowsSwap("/registry/csinodes/b", apiObject({}, "b")));
    }

    void aNetworkPolicyRevealsOnlySummaries()
    {
        Voter voter;
        const QString policy = "/registry/networkpolicies/default/p";
        voter.put(policy, apiObject("default", "p"));
        QVERIFY(voter.copies[kOwn].value(kOtherPod).contains("\"nodeName\":\"b\""));
        QVERIFY(!voter.copies[kOwn].value(kOtherPod).contains("theirs"));
        QVERIFY(!voter.sees("/registry/secrets/default/theirs"));
        QVERIFY(voter.copies[kOwn].value(kOwnPod).contains("mine"));
        const QJsonObject other = podOn("other", "b", "theirs");
        QVERIFY(voter.put(kOtherPod, with(other, "status.message", "x")).isEmpty());
        QVERIFY(!voter.put(kOtherPod, with(other, "status.podIP", "10.1.0.2")).isEmpty());
        voter.remove(policy);
        QVERIFY(!voter.sees(kOtherPod));
    }

    void aSummaryDoesNotOutliveThePolicies()
    {
        Voter voter;
        const QString policy = "/registry/networkpolicies/default/p";
        for (const char *address : {"10.1.0.2", "10.1.0.3"}) {
            voter.put(kOtherPod, with(podOn("other", "b", "theirs"), "status.podIP", address));
            voter.put(policy, apiObject("default", "p"));
            QVERIFY(voter.copies[kOwn].value(kOtherPod).contains(address));
            voter.remove(policy);
        }
    }

    void aStatusHidesNoOtherChange()
    {
        const QByteArray pod = R"({"spec":1,"status":{},"z":1})";
        QVERIFY(areEqualExceptStatus(pod, R"({"spec":1,"status":{"spec":2},"z":1})"));
        for (const char *other :
             {R"({"spec":2,"status":{},"z":1})", R"({"spec":1,"status":{},"z":2})",
              R"({"spec":1,"status":{},"spec":2,"status":{},"z":1})",
              R"({"spec":1,"status":{},"t":{},"z":1})", R"({"spec":1,"status":{,"z":1})", ""})
            QVERIFY2(!areEqualExceptStatus(pod, other) && !areEqualExceptStatus(other, pod), other);
    }

    /// After any sequence of changes, a worker's copy equals the snapshot of a new connection.
    void deltasAddUpToTheSnapshot()
    {
        SeededRandom random(21);
        Voter voter;
        voter.attach(kOther);
        const auto pick = [&random](const QStringList &all) {
            return all.at(qsizetype(random.below(quint64(all.size()))));
        };
        for (int step = 0; step < 1'000; ++step) {
            const QString name = pick({"x", "y", "z"});
            const QString machine = pick({kOwn, kOther, {}});
            const QString node = pick({"a", "b"});
            const QString pod = "/registry/pods/default/" + name;
            switch (random.below(6)) {
            case 0:
                voter.addUnit(
                    name + ".service", char('1' + random.below(3)), machine,
                    pick({{}, "[X-Fleet]\nGlobal=true\n"}));
                break;
            case 1:
                voter.put(
                    pod, with(
                             podOn(name, node, pick({"mine", "theirs"})), "status.podIP",
                             pick({"10.1.0.2", "10.1.0.3"})));
                break;
            case 2:
                voter.put("/registry/minions/" + node, nodeOf(node, machine));
                break;
            case 3:
                voter.put("/registry/networkpolicies/default/" + name, apiObject("default", name));
                break;
            default:
                voter.remove(
                    pick({pod, kFleet.job(name + ".service"), "/registry/networkpolicies"}));
            }
            const auto received = voter.copies;
            const QString worker = pick({kOwn, kOther});
            voter.views.detach(worker);
            voter.attach(worker);
            QVERIFY2(received == voter.copies, qPrintable(QString::number(step)));
        }
    }

    void theCostOfAChangeDoesNotGrowWithTheWorkers()
    {
        const auto cost = [](int workers) {
            Voter voter;
            for (int i = 0; i < workers; ++i)
                voter.attach(QString::number(i));
            const quint64 before = voter.views.examined();
            voter.addUnit("new.service", '4', kOwn);
            voter.put(kFleet.state("global.service", kOwn), stateOf(kOwn));
            voter.put(kOwnPod, with(podOn("own", "a", "mine"), "status.phase", "Running"));
            return voter.views.examined() - before;
        };
        QCOMPARE(cost(300), cost(1));
    }

    void aUnitOnOneWorkerTakesLittleMemory()
    {
        constexpr int kUnits = 2'000;
        Voter voter;
        voter.attach(kOwn);
        const qint64 before = test::heapBytes();
        for (int i = 0; i < kUnits; ++i)
            voter.addUnit(QString("unit-%1.service").arg(i), '4', kOwn);
        voter.copies.clear();
        const qint64 bytesPerUnit = (test::heapBytes() - before) / kUnits;
        QVERIFY2(bytesPerUnit < 1536, qPrintable(QString::number(bytesPerUnit)));
    }

    void writesOnlyItsOwnFleetState()
    {
        const Voter voter;
        const auto presence = [](const QString &id, bool isWorker) {
            return fleet::encode(fleet::MachineDocument{.id = id, .isWorker = isWorker});
        };
        QVERIFY(voter.allows(putRequest(kFleet.machineObject(kOwn), presence(kOwn, true), 30)));
        QVERIFY(voter.allows(putRequest(kFleet.state("own.service", kOwn), stateOf(kOwn), 30)));
        QVERIFY(voter.allows(putRequest(kFleet.state("global.service", kOwn), stateOf(kOwn), 30)));
        QVERIFY(voter.allows(putRequest(kFleet.result("own.service"), stateOf(kOwn))));
        QVERIFY(voter.allowsSwap(putRequest(kFleet.unitLease("own.service"), kOwn.toLatin1(), 10)));

        auto renewal = fleet::refreshRequest(kFleet.state("own.service", kOwn), stateOf(kOwn), 30);
        renewal.renews = QStringList{kFleet.heartbeat("own.service")};
        QVERIFY(voter.allows(renewal));
        renewal.renews.append(kFleet.machineObject(kOther));
        auto wipe = fleet::deleteEmptyRequest(kFleet.job("other.service"));
        wipe.recursive = true;
        const QList<store::WriteRequest> refused{
            renewal,
            wipe,
            putRequest(kFleet.machineObject(kOwn), presence(kOwn, true)),
            putRequest(kFleet.machineObject(kOwn), presence(kOwn, false), 30),
            putRequest(kFleet.machineObject(kOwn), presence(kOther, true), 30),
            putRequest(kFleet.machineObject(kOther), presence(kOther, true), 30),
            deleteRequest(kFleet.machineObject(kOther)),
            putRequest(kFleet.machineMetadata(kOwn, "role"), "db"),
            putRequest(kFleet.state("other.service", kOther), stateOf(kOther), 30),
            putRequest(kFleet.state("other.service", kOwn), stateOf(kOwn), 30),
            putRequest(kFleet.state("own.service", kOwn), stateOf(kOther), 30),
            putRequest(kFleet.state("own.service", kOwn) + "/../" + kOther, stateOf(kOwn), 30),
            putRequest(kFleet.target("other.service"), kOwn.toLatin1(), 30),
            putRequest(kFleet.targetState("own.service"), "launched", 30),
            deleteRequest(kFleet.target("own.service")),
            deleteRequest(kFleet.heartbeat("other.service")),
            putRequest(kFleet.unit(QString(40, u'3')), "{}"),
            putRequest(kFleet.lease(), kOwn.toLatin1(), 10),
            putRequest(kFleet.result("other.service"), stateOf(kOwn)),
            deleteRequest(kFleet.result("own.service")),
            putRequest(kFleet.unitLease("own.service"), kOwn.toLatin1(), 10),
            deleteRequest(kFleet.unitLease("other.service")),
            putRequest("/_qd/workers/members/" + kOwn, "{}"),
            putRequest("/_qd/images/catalog", "{}"),
            putRequest("/_qd/update/reboots/" + kOther, "{}"),
            putRequest("/skydns/local/x", "{}")};
        for (const store::WriteRequest &request : refused)
            QVERIFY2(!voter.allows(request), qPrintable(request.key));
    }

    void drainsItselfButKeepsAnOperatorsCordon()
    {
        Voter voter;
        const auto write = [](const FleetTask &task) {
            return putRequest(kFleet.task(task.id), fleet::encode(task));
        };
        FleetTask drain{.id = kOwn, .kind = FleetTask::Kind::Drain};
        drain.reason = fleet::kRebootDrainReason;
        QVERIFY(voter.allowsSwap(write(drain)));
        FleetTask forged = drain;
        forged.moves.append({"other.service", kOther, kOwn});
        QVERIFY(!voter.allowsSwap(write(forged)));

        FleetTask ended = drain;
        ended.uncordoned = true;
        voter.put(kFleet.task(kOwn), fleet::encode(drain));
        QVERIFY(voter.allowsSwap(write(ended)));
        drain.reason = ended.reason = {};
        voter.put(kFleet.task(kOwn), fleet::encode(drain));
        QVERIFY(!voter.allowsSwap(write(ended)));
        drain.reason = fleet::kRebootDrainReason;
        QVERIFY(!voter.allowsSwap(write(drain)));
    }

    void writesOnlyTheStatusOfItsPodsAndNode()
    {
        Voter voter;
        const QJsonObject pod = podOn("own", "a", "mine");
        const QJsonObject running = with(pod, "status.phase", "Running");
        QVERIFY(voter.allowsSwap(kOwnPod, running));
        QVERIFY(!voter.allows(putRequest(kOwnPod, kube::storage::encode(running))));
        QVERIFY(!voter.allowsSwap(kOwnPod, podOn("own", "a", "theirs")));
        QVERIFY(!voter.allowsSwap(kOwnPod, podOn("own", "b", "mine")));
        QVERIFY(!voter.allowsSwap(kOtherPod, podOn("other", "a", "theirs")));
        QVERIFY(!voter.allowsSwap(kOtherPod, with(podOn("other", "b", "theirs"), "status.a", 1)));
        QVERIFY(!voter.allowsSwap(deleteRequest(kOwnPod)));
        voter.put(kOwnPod, with(pod, "metadata.deletionTimestamp", "2026-01-01T00:00:00Z"));
        QVERIFY(voter.allowsSwap(deleteRequest(kOwnPod)));

        const QString path = "/registry/pods/default/new";
        const QString uid = QString("static-").leftJustified(36, u'1');
        const QJsonObject mirror = with(apiObject("default", "new"), "metadata.uid", uid);
        QVERIFY(voter.allowsSwap(path, with(mirror, "spec.nodeName", "a")));
        QVERIFY(!voter.allowsSwap(path, with(mirror, "spec.nodeName", "b")));
        QVERIFY(!voter.allowsSwap(path, with(podOn("new", "a", "theirs"), "metadata.uid", uid)));

        const QJsonObject node = nodeOf("a", kOwn);
        const QJsonObject restricted{{"node-restriction.kubernetes.io/pci", "yes"}};
        QVERIFY(voter.allowsSwap(kOwnNode, with(node, "status.capacity.cpu", "2")));
        QVERIFY(!voter.allowsSwap(kOwnNode, with(node, "metadata.labels", restricted)));
        QVERIFY(!voter.allowsSwap("/registry/minions/b", nodeOf("b", kOwn)));
        QVERIFY(!voter.allowsSwap("/registry/minions/c", nodeOf("c", kOwn)));
        QVERIFY(voter.allowsSwap("/registry/minions/a-1", nodeOf("a-1", kOwn)));
        voter.put(kOwnNode, with(node, "spec.unschedulable", true));
        QVERIFY(!voter.allowsSwap(kOwnNode, node));
        QVERIFY(!voter.allowsSwap(deleteRequest(kOwnNode)));
        QVERIFY(!voter.allowsSwap("/registry/secrets/default/mine", apiObject("default", "mine")));
    }

    void writesOnlyItsOwnSlotLeaseAndEvents()
    {
        Voter voter;
        const QString lock = update::semaphoreKey({});
        const update::Semaphore held{1, 2, QStringList{kOther}};
        voter.put(lock, update::toJson(held));
        QVERIFY(voter.allowsSwap(putRequest(lock, toJson(*update::withHolder(held, kOwn)))));
        QVERIFY(!voter.allowsSwap(putRequest(lock, toJson(*update::withoutHolder(held, kOther)))));
        QVERIFY(!voter.allowsSwap(putRequest(lock, toJson(update::withMax(held, 9)))));

        const QString subnet = "/coreos.com/network/subnets/10.244.1.0-24";
        voter.put(kNetworkConfig, QByteArray(R"({"Network":"10.244.0.0/16"})"));
        const auto leaseOf = [](const QString &id) {
            return network::formatLeaseValue(
                network::leaseHolderFor(network::Backend::Vxlan, 0x0a000002, id));
        };
        QVERIFY(voter.allowsSwap(putRequest(subnet, leaseOf(kOwn), 60)));
        voter.put(subnet, leaseOf(kOther));
        QVERIFY(!voter.allowsSwap(putRequest(subnet, leaseOf(kOwn), 60)));
        QVERIFY(!voter.allows(deleteRequest(subnet)));
        QVERIFY(!voter.allowsSwap(putRequest("/coreos.com/network/config", "{}")));

        const auto segment = [](const QString &writer, const QString &id) {
            QByteArray value = events::emptySegment();
            events::appendEntry(value, events::makeEntry({{QStringLiteral("id"), id}}));
            return putRequest("/_qd/_log/events/main/" + writer + "-1-1", value, 60);
        };
        QVERIFY(voter.allows(segment(kOwn, kOwn + "-1")));
        QVERIFY(!voter.allows(segment(kOwn, "store-999999")));
        QVERIFY(!voter.allows(segment(kOther, kOwn + "-1")));
    }

    void aMirrorPodIsOwnedOnlyByItsNode()
    {
        const Voter voter;
        const auto allowsOwner = [&voter](const char *kind, const char *name, char uidDigit) {
            const QJsonObject owner{
                {"kind", kind}, {"name", name}, {"uid", QString(36, QLatin1Char(uidDigit))}};
            QJsonObject pod = with(apiObject("default", "new"), "spec.nodeName", "a");
            kube::setAt(pod, "metadata.uid", QString("static-").leftJustified(36, u'1'));
            kube::setAt(pod, "metadata.ownerReferences", QJsonArray{owner});
            return voter.allowsSwap("/registry/pods/default/new", pod);
        };
        QVERIFY(allowsOwner("Node", "a", '1'));
        QVERIFY(!allowsOwner("Node", "a", '2'));
        QVERIFY(!allowsOwner("Node", "b", '1'));
        QVERIFY(!allowsOwner("ReplicaSet", "a", '1'));
    }

    void leasesOnlyAFreeSubnetOfTheRange()
    {
        Voter voter;
        const store::WriteRequest own = leaseWrite("10.244.1.0-24");
        QVERIFY(!voter.allowsSwap(own));
        voter.put(kNetworkConfig, QByteArray(R"({"Network":"10.244.0.0/16"})"));
        voter.commit(leaseWrite("10.244.12.0-23", kOther, "10.0.0.2"));
        QVERIFY(voter.allowsSwap(own));
        QVERIFY(voter.allowsSwap(leaseWrite("10.244.1.0-24", kOwn, "192.0.2.1")));
        for (const char *name :
             {"10.244.12.130-32", "10.244.2.0-25", "10.244.2.0-23", "10.245.1.0-24",
              "10.244.13.0-24"})
            QVERIFY2(!voter.allowsSwap(leaseWrite(name)), name);
        QVERIFY(!voter.allowsSwap(putRequest(own.key, own.value)));

        for (int exists = 0; exists < 2; ++exists) {
            QVERIFY(!voter.allowsSwap(leaseWrite("10.244.1.0-24", kOther)));
            QVERIFY(!voter.allowsSwap(leaseWrite("10.244.1.0-24", kOwn, "10.0.0.2")));
            voter.commit(own);
        }
        const store::WriteRequest second = leaseWrite("10.244.2.0-24");
        QVERIFY(voter.allowsSwap(second));
        voter.pending = QStringList{second.key};
        QVERIFY(!voter.allowsSwap(leaseWrite("10.244.3.0-24")));
        voter.pending.clear();
        voter.commit(second);
        QVERIFY(!voter.allowsSwap(leaseWrite("10.244.3.0-24")));
        QVERIFY(voter.allowsSwap(own));
    }

    void followsAChangeOfRangeAddressOrMachine()
    {
        Voter voter;
        voter.put(kNetworkConfig, QByteArray(R"({"Network":"10.9.0.0/16","SubnetLen":26})"));
        const store::WriteRequest old = leaseWrite("10.244.1.0-24", QString(32, u'c'));
        voter.commit(old); // before the machine was reinstalled
        QVERIFY(voter.allowsSwap(old));
        QVERIFY(voter.allowsSwap(leaseWrite("10.244.1.0-24")));
        QVERIFY(voter.allows(deleteRequest(old.key)));
        voter.remove(old.key);
        QVERIFY(!voter.allowsSwap(leaseWrite("10.244.1.0-24")));
        QVERIFY(voter.allowsSwap(leaseWrite("10.9.1.64-26")));
        voter.commit(leaseWrite("10.9.1.64-26", kOwn, "10.0.0.7"));
        QVERIFY(voter.allowsSwap(leaseWrite("10.9.1.64-26")));
    }

    void everyValueHasASizeLimit()
    {
        Voter voter;
        voter.put(kNetworkConfig, QByteArray(R"({"Network":"10.244.0.0/16"})"));
        FleetTask drain{.id = kOwn, .kind = FleetTask::Kind::Drain};
        drain.reason = fleet::kRebootDrainReason;
        const QByteArray presence = encode(fleet::MachineDocument{.id = kOwn, .isWorker = true});
        const QByteArray event =
            kube::storage::encode(with(apiObject("default", "e"), "source.host", "a"));
        const QList<store::WriteRequest> writes{
            putRequest(kFleet.pause(kOwn), {}, 30),
            putRequest(kFleet.capacity(kOwn), "{}"),
            putRequest(kFleet.machineObject(kOwn), presence, 30),
            putRequest(kFleet.exitRecord("own.service", kOwn), "{}", 30),
            putRequest(kFleet.state("own.service", kOwn), stateOf(kOwn), 30),
            putRequest(kFleet.legacyState("own.service"), stateOf(kOwn), 30),
            putRequest(kFleet.result("own.service"), stateOf(kOwn)),
            putRequest(kFleet.task(kOwn), fleet::encode(drain)),
            putRequest("/_qd/network/nodes/" + kOwn, "{}"),
            putRequest("/_qd/update/reboots/" + kOwn, "{}"),
            putRequest("/calico/v1/host/a/x", "{}"),
            putRequest("/registry/events/default/e", event, 60),
            leaseWrite("10.244.1.0-24")};
        for (store::WriteRequest write : writes) {
            QVERIFY2(voter.allowsSwap(write), qPrintable(write.key));
            write.value += QByteArray(70'000, ' ');
            QVERIFY2(!voter.allowsSwap(write), qPrintable(write.key));
        }
        QVERIFY(!voter.allows(putRequest(kFleet.pause(kOwn), {})));
        QVERIFY(!voter.allows(putRequest("/calico/v1/host/a/" + QString(2'000, u'x'), {})));
    }

    void aMeshMemberChangesOnlyHowItIsReached()
    {
        Voter voter;
        mesh::Member member{1, "a", "a", QByteArray(32, 1).toBase64(), "10.209.0.2"};
        const auto write = [&member](int ttl = 0) {
            return putRequest(mesh::memberKey(kOwn), mesh::kMemberFormat.encode(member), ttl);
        };
        QVERIFY(!voter.allowsSwap(write()));
        voter.commit(write());
        member.local << "192.168.1.2/24";
        QVERIFY(voter.allowsSwap(write()));
        QVERIFY(!voter.allowsSwap(write(60)));
        member.address = "10.209.0.1";
        QVERIFY(!voter.allowsSwap(write()));
    }

    void logSegmentsAndRebootGroupsAreLimited()
    {
        Voter voter;
        store::WriteRequest lasting = segmentWrite(0, 0);
        lasting.ttl = 8 * 86'400;
        QVERIFY(!voter.allows(lasting));
        QVERIFY(!voter.allows(segmentWrite(0, 200'000)));
        QVERIFY(!voter.allows(segmentWrite(0, 0, "events/untrimmed")));
        for (int i = 1; i <= 5; ++i)
            voter.pending.append(segmentWrite(i, 0).key);
        QVERIFY(!voter.allows(segmentWrite(0, 0)));
        voter.pending.clear();
        int count = 0;
        for (; count < 2'000 && voter.allows(segmentWrite(count, 0)); ++count)
            voter.commit(segmentWrite(count, 0));
        QCOMPARE(count, 1'472);
        QVERIFY(!voter.allows(segmentWrite(0, 1'000)));
        QVERIFY(voter.allows(deleteRequest(segmentWrite(0, 0).key)));
        for (const char *path : {"events/repeats", "audit/changes", "audit/keys", "audit/refusals"})
            QVERIFY2(voter.allows(segmentWrite(0, 145 << 10, path)), path);

        const auto group = [](int number) {
            return putRequest(update::semaphoreKey(QString::number(number)), update::toJson({}));
        };
        for (count = 0; count < 300 && voter.allowsSwap(group(count)); ++count)
            voter.commit(group(count));
        QCOMPARE(count, 256);
    }

    void itsEtcdClientsCannotReadClusterData()
    {
        using etcd::Hidden;
        using etcd::Protection;
        const auto read = [](const QString &key, Hidden hidden) {
            return etcd::keyProtection(http::Method::Get, key, false, hidden);
        };
        for (const char *key : {"/registry", "/a/../registry/pods/x", "/_coreos.com/fleet/job"}) {
            QCOMPARE(read(key, Hidden::ClusterData), Protection::Denied);
            QCOMPARE(
                read(key, Hidden::Secrets) == Protection::Denied,
                QString(key).contains(u"registry"));
        }
        QCOMPARE(read("/", Hidden::ClusterData), Protection::Filtered);
        QCOMPARE(read("/registry2", Hidden::ClusterData), Protection::None);
        QCOMPARE(read("/coreos.com/network", Hidden::ClusterData), Protection::None);
        QVERIFY(etcd::isProtectedRange("/_", "/a", false, Hidden::ClusterData));
        QVERIFY(!etcd::isProtectedRange("/_", "/a", false, Hidden::Secrets));
        QVERIFY(!etcd::isProtectedRange("/a", "/b", false, Hidden::ClusterData));
    }

    void servesOnlyMethodsOfItsOwnNode()
    {
        for (const char *name : {"journal.read", "pod.stream", "nodeUnits", "update.check"})
            QVERIFY2(checkServedByWorker(name), name);
        for (const char *name :
             {"unit.list", "units", "nodes", "store.get", "events", "new.method"})
            QVERIFY2(!checkServedByWorker(name), name);
    }
};

QD_TEST_MAIN(WorkerPolicy)
#include "tst_worker_policy.moc"
