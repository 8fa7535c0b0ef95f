// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/oci_config.h"
#include "agent/kube/kubelet/device_files.h"
#include "agent/kube/kubelet/engine/device_ledger.h"
#include "agent/kube/kubelet/engine/limit_shares.h"
#include "agent/kube/kubelet/engine/node_admission.h"
#include "agent/kube/kubelet/engine/storage_limits.h"
#include "agent/kube/kubelet/engine/wire_fields.h"
#include "agent/kube/nodes/engine/node_object.h"
#include "shared/formats/kube/yaml.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::kubelet;

namespace {

QJsonObject mapOf(const QByteArray &fields)
{
    return objectAt(parseYamlDocuments("all: {" + fields + "}").value().first(), "all");
}

QJsonObject podOf(const QByteArray &container, const QByteArray &spec = {})
{
    return mapOf("spec: {containers: [{name: a, " + container + "}], " + spec + "}");
}

template <class T>
QString problemOf(const Result<T> &result)
{
    return result ? QString() : result.error().text();
}

/// A message of strings, numbered from 1.
QByteArray messageOf(const QByteArrayList &fields)
{
    QByteArray message;
    for (qsizetype i = 0; i < fields.size(); ++i)
        message += WireFields::encode(quint32(i + 1), fields[i]);
    return message;
}

CdiSpec specOf(const char *path, int priority, const QByteArray &edits)
{
    return {
        path, priority,
        mapOf(
            "cdiVersion: 0.7.0, kind: a.b/c, containerEdits: {env: [ALL=1]}, devices: [{name: "
            "other}, {name: 0, containerEdits: {" +
            edits + "}}]")};
}

} // namespace

class TestNodeResources : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void rejectsWhatDoesNotFit()
    {
        const QJsonObject node = mapOf("metadata: {labels: {disk: ssd}}, status: {allocatable: "
                                       "{cpu: '1', memory: 1Gi, pods: '2', a.b/c: '1'}}");
        const auto reason = [&node](const QJsonObject &pod, const QList<QJsonObject> &others = {}) {
            const auto fits = checkNodeFit(pod, node, others);
            return fits ? QString() : fits.error().code;
        };
        const QJsonObject half = podOf("resources: {requests: {cpu: 500m}}");
        const QJsonObject large = podOf("resources: {requests: {cpu: '2'}}");
        QCOMPARE(reason(half, {half}), "");
        QCOMPARE(
            problemOf(checkNodeFit(large, node, {half})),
            "Node didn't have enough resource: cpu, requested: 2000, used: 500, capacity: 1000");
        QCOMPARE(reason(podOf(""), {large}), "");
        QCOMPARE(reason(podOf(""), {half, half}), "OutOfpods");
        QCOMPARE(reason(podOf("", "priority: 2000000000"), {half, half}), "");
        QCOMPARE(reason(podOf("resources: {requests: {memory: 2Gi}}")), "OutOfmemory");
        QCOMPARE(reason(podOf("resources: {requests: {a.b/c: '2'}}")), "OutOfa.b/c");
        QCOMPARE(reason(podOf("resources: {requests: {a.b/unlisted: '2'}}")), "");
        QCOMPARE(reason(podOf("", "nodeSelector: {disk: ssd}")), "");
        QCOMPARE(reason(podOf("", "nodeSelector: {disk: hdd}")), "NodeAffinity");
        const QJsonObject web = podOf("ports: [{hostPort: 80}]");
        QCOMPARE(reason(podOf("ports: [{hostPort: 80, hostIP: 127.0.0.1}]"), {web}), "NodePorts");
        QCOMPARE(reason(podOf("ports: [{hostPort: 80, protocol: UDP}]"), {web}), "");
    }

    void neverChecksAPodThatHasRun()
    {
        const QByteArray bound = "status: {conditions: [{type: PodScheduled, status: 'True'}], ";
        QVERIFY(needsAdmission(podOf("")));
        QVERIFY(!needsAdmission(mapOf("metadata: {uid: static-1}")));
        QVERIFY(!needsAdmission(mapOf(bound + "}")));
        QVERIFY(needsAdmission(mapOf(bound + "startTime: t, containerStatuses: [{name: a}]}")));
        QVERIFY(
            !needsAdmission(mapOf(bound + "startTime: t, containerStatuses: [{containerID: a}]}")));
    }

    void runsOnlyTheHandlerRunc()
    {
        QJsonObject pod = podOf("", "runtimeClassName: a");
        QVERIFY(checkRuntimeHandler(podOf("")));
        for (const QString handler : {"", "kata", "runc"}) {
            setEntry(pod, "metadata.annotations", "quarterdeck/runtime-handler", handler);
            QCOMPARE(checkRuntimeHandler(pod).has_value(), handler == "runc");
        }
    }

    void labelsAVoterOnlyWhenItsRoleChanges()
    {
        const QString key = "node-role.kubernetes.io/control-plane";
        QJsonObject node;
        const auto labelAfter = [&](quint16 apiPort) {
            nodes::applySelfReport(node, {.name = "a", .apiPort = apiPort}, 0);
            return stringMapAt(node, "metadata.labels").value(key);
        };
        QCOMPARE(labelAfter(6443), "true");
        QCOMPARE(labelAfter(0), "");
        QCOMPARE(labelAfter(6443), "true");
        setEntry(node, "metadata.labels", key, QJsonValue::Undefined); // as in version 0.2
        QCOMPARE(labelAfter(6443), "");
    }

    void findsTheExceededDiskLimit()
    {
        const QByteArray limit = "resources: {limits: {ephemeral-storage: 1Ki}}";
        const QJsonObject pod = podOf(
            limit + "}, {name: b, " + limit, "volumes: [{name: v, emptyDir: {sizeLimit: 1Ki}}]");
        const auto check = [&pod](qint64 volume, qint64 a, qint64 b) {
            return problemOf(checkStorageLimits(pod, {{{"v", volume}}, {{"a", a}, {"b", b}}}));
        };
        QCOMPARE(check(1024, 1024, 0), "");
        QCOMPARE(check(1025, 0, 0), "Usage of EmptyDir volume \"v\" exceeds the limit \"1Ki\".");
        QVERIFY(check(1, 1024, 1024).endsWith("the total limit of containers 2Ki."));
        QVERIFY(check(0, 0, 1025).startsWith("Container b exceeded"));
        QVERIFY(hasStorageLimits(podOf(limit)));
        QVERIFY(!hasStorageLimits(podOf(limit, "priorityClassName: system-node-critical")));
        QVERIFY(!hasStorageLimits(
            podOf("", "volumes: [{emptyDir: {medium: Memory, sizeLimit: 1Ki}}]")));
    }

    void reusesTheDevicesOfInitContainersButNotOfSidecars()
    {
        const QJsonObject pod = podOf(
            "resources: {limits: {a.b/c: '1'}}",
            "initContainers: [{name: side, restartPolicy: Always, resources: {limits: {a.b/c: "
            "'1'}}}, {name: init, resources: {limits: {a.b/c: '2'}}}]");
        const LimitShares limits = limitSharesOf(pod, "a.b/c");
        QStringList ranges;
        for (const LimitShare &share : limits.shares)
            ranges += QStringLiteral("xyz").mid(share.offset, share.amount);
        QCOMPARE(limits.total, 3);
        QCOMPARE(ranges.join(u' '), "x yz y");
    }

    void noDeviceHasTwoHolders()
    {
        QRandomGenerator random(1);
        const auto any = [&random](int count) { return QString::number(random.bounded(count)); };
        DeviceLedger ledger;
        DeviceHealth devices;
        int granted = 0;
        for (int i = 0; i < 2000; ++i) {
            devices.insert(any(8), random.bounded(5) > 0);
            ledger.grants["r"].remove(any(12));
            const QString uid = any(6);
            const int count = 1 + uid.toInt() % 3;
            const QStringList old = ledger.grants["r"].value(uid).ids;
            const auto ids = ledger.reserve("r", uid, count, devices, {any(12), any(12)});
            if (!ids)
                continue;
            ++granted;
            QCOMPARE(ids->size(), count);
            for (const QString &id : old + *ids)
                QCOMPARE(ids->contains(id), devices.value(id));
            QStringList held;
            for (const DeviceGrant &grant : ledger.grants["r"])
                held += grant.ids;
            QCOMPARE(held.removeDuplicates(), 0);
            ledger.grants["r"][uid].allocations.insert("a", QByteArray(3, char(i)));
            QVERIFY(DeviceLedger::decode(ledger.encode()).value().grants == ledger.grants);
        }
        QVERIFY(granted > 500 && granted < 1900);
        QCOMPARE(DeviceLedger::decode(R"({"version":2})").error().code, code::unsupported);
    }

    void refusesInvalidRegistrations()
    {
        QVERIFY(decodeDeviceRegistration(messageOf({"v1beta1", "a.sock", "a.b/c"})));
        QVERIFY(!decodeDeviceRegistration(messageOf({"v2", "a.sock", "a.b/c"})));
        for (const char *socket : {"", "../a.sock", "kubelet.sock"})
            QVERIFY(!decodeDeviceRegistration(messageOf({"v1beta1", socket, "a.b/c"})));
        for (const char *resource : {"cpu", "kubernetes.io/c", "requests.a.b/c", "a.b/c d"})
            QVERIFY(!decodeDeviceRegistration(messageOf({"v1beta1", "a.sock", resource})));
    }

    void refusesInvalidAllocations()
    {
        const auto isValid = [](const QByteArray &message) {
            DeviceEdits edits;
            return decodeAllocation(message, edits).has_value();
        };
        const auto response = [](quint32 field, const QByteArrayList &entry, int count = 1) {
            return messageOf({WireFields::encode(field, messageOf(entry)).repeated(count)});
        };
        const QByteArray good = response(3, {"/dev/a", "/dev/b", "rw"});
        QVERIFY(isValid(good));
        for (qsizetype size = 0; size < good.size(); ++size)
            QVERIFY(!isValid(good.left(size)));
        QVERIFY(!isValid(good + good));
        QVERIFY(!isValid(response(3, {"/dev/a", "/dev/b", "x"})));
        QVERIFY(!isValid(response(3, {"/dev/a", "b", "r"})));
        QVERIFY(!isValid(response(2, {"/a", ""})));
        QVERIFY(!isValid(response(1, {"", "a"})));
        QVERIFY(!isValid(response(1, {"A", "a"}, kMaxDeviceEdits + 1)));
        const QByteArray device = messageOf({messageOf({"a", "Healthy"})});
        QVERIFY(!decodeDeviceList(device.repeated(WireFields::kMaxFields + 1)));
    }

    void resolvesCdiDevices()
    {
        const auto expand = [](const QList<CdiSpec> &specs) {
            DeviceEdits edits{.cdiDevices = {"a.b/c=0", "a.b/c=other", "a.b/c=0"}};
            const auto done = expandCdiDevices(edits, specs);
            return done ? edits.overrides.join(u' ') : done.error().text();
        };
        const CdiSpec first = specOf("first", 0, "env: [A=1]");
        const CdiSpec second = specOf("second", 0, "env: [A=2]");
        QCOMPARE(expand({}), "unresolvable CDI device a.b/c=0");
        QCOMPARE(expand({first}), "ALL=1 A=1");
        QVERIFY(expand({first, second}).endsWith("in both first and second"));
        QCOMPARE(expand({first, second, specOf("later", 1, "env: [A=3]")}), "ALL=1 A=3");
        QVERIFY(expand({specOf("s", 0, "intelRdt: {}")}).endsWith("intelRdt is not supported"));
        QVERIFY(expand({specOf("s", 0, "hooks: [{hookName: a, path: /a}]")}).contains("hookName"));
        QVERIFY(expand({specOf("s", 0, "deviceNodes: [{path: /a, type: c, major: -1}]")})
                    .startsWith("/a is not"));
    }

    void allowsOnlyTheGivenDevice()
    {
        DeviceEdits edits;
        edits.devices.append({{.path = "/dev/a", .access = "r"}, "/dev/zero"});
        const QJsonObject config =
            nativeruntime::ociConfig(applyDeviceEdits({}, edits).value(), {.uid = 5}, {}, "name");
        QCOMPARE(
            objectAt(config, "linux.resources"),
            mapOf("devices: [{allow: false, access: rwm}, {allow: true, access: r, type: c, major: "
                  "1, minor: 5}]"));
        QCOMPARE(integerAt(objectsAt(config, "linux.devices").first(), "uid"), 5);
        edits.devices.first().hostPath = "/proc/self/status";
        QCOMPARE(problemOf(applyDeviceEdits({}, edits)), "/proc/self/status is not a device");
    }
};

QD_TEST_MAIN(TestNodeResources)
#include "tst_node_resources.moc"
