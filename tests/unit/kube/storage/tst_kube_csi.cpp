// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/trash/engine/items.h"
#include "agent/kube/controllers/engine/pod_volumes.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/kubelet/engine/csi_plan.h"
#include "agent/kube/kubelet/volume_reclaimer.h"
#include "agent/kube/nodes/engine/node_plan.h"
#include "agent/kube/scheduling/engine/volume_needs.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::kubelet;

class TestKubeCsi : public QObject {
    Q_OBJECT

    /// `fields` is JSON with single quotes. The name is also the UID.
    ObjectPtr put(Kind kind, const QString &name, QString fields = {})
    {
        QJsonObject json =
            parseJsonObject('{' + fields.replace(u'\'', u'"').toUtf8() + '}').value();
        setAt(json, "metadata.name", name);
        setAt(json, "metadata.uid", name);
        ObjectPtr object = makeObject(kind, json, 1);
        m_state.put(object);
        return object;
    }
    ObjectPtr putVolume(const QString &spec)
    {
        return put(
            kinds::kVolume, "v", "'spec': {'claimRef': {'name': 'c', 'uid': 'c'}, " + spec + '}');
    }
    ObjectPtr putPod(const QString &node)
    {
        return put(
            Kind::Pod, "on-" + node,
            "'spec': {'nodeName': '" + node +
                "', 'securityContext': {'fsGroup': 7}, 'volumes': [{'name': 'data', "
                "'persistentVolumeClaim': {'claimName': 'c'}}]}");
    }
    /// Applies a controller's plan.
    void settle(controllers::Controller controller, const Key &key, qint64 nowMs = 0)
    {
        const controllers::Index index;
        const auto plan = controllers::reconcile({m_state, index, nowMs, {}}, {controller, key});
        for (const controllers::Action &action : plan.actions) {
            if (action.type == controllers::Action::Type::Remove)
                m_state.remove(action.target->key);
            else
                m_state.put(makeObject(
                    action.target ? action.target->key.kind : action.kind, action.json, 1));
        }
    }
    QString attachedNodes(qint64 nowMs = 0)
    {
        settle(controllers::Controller::Volume, {kinds::kVolume, {}, "v"}, nowMs);
        QStringList names;
        for (const auto &entry : m_state.all(kinds::kVolumeAttachment))
            names += stringAt(entry.second->json, "spec.nodeName");
        names.sort();
        return names.join(QString());
    }
    QString nodesFor(const Key &claim, const scheduling::ClaimUsers &users = {}) const
    {
        const auto needs = scheduling::VolumeNeeds::of(m_state, {claim}, users);
        QString names;
        for (const auto &[key, node] : m_state.all(Kind::Node))
            names += needs.allows(scheduling::NodeTraits::of(node->json)) ? key.name : QString();
        return needs.obstacle.isEmpty() ? names : needs.obstacle;
    }
    Key putPendingClaim(const QString &classFields, const QString &spec = {})
    {
        put(kinds::kStorageClass, "s",
            "'volumeBindingMode': 'WaitForFirstConsumer', " + classFields);
        m_state.remove({kinds::kVolume, {}, "v"});
        return put(kinds::kClaim, "c",
                   "'spec': {" + spec +
                       "'storageClassName': 's', 'resources': {'requests': {'storage': '2'}}}")
            ->key;
    }

    const QString m_source = "'csi': {'driver': 'd', 'volumeHandle': 'h', 'fsType': 'ext4'}";
    State m_state;

private Q_SLOTS:
    void init()
    {
        m_state = State();
        put(Kind::Node, "a", "'metadata': {'labels': {'zone': 'x'}}");
        put(Kind::Node, "b", "'metadata': {'labels': {'zone': 'y'}}");
        put(kinds::kClaim, "c", "'spec': {'volumeName': 'v'}, 'status': {'phase': 'Bound'}");
        putVolume(m_source + ", 'accessModes': ['ReadWriteOnce']");
    }

    void aVolumeLeavesANodeOnlyOnceItIsUnmountedOrTheNodeIsLost()
    {
        const Key first = putPod("a")->key;
        putPod("b");
        QCOMPARE(attachedNodes(), "a");
        const QString status =
            "'status': {'volumesInUse': ['kubernetes.io/csi/d^h'], 'conditions': [{'type': "
            "'Ready', 'status': '%1', 'lastTransitionTime': '1970-01-01T00:01:00Z'}]}";
        put(Kind::Node, "a", status.arg("Unknown"));
        QCOMPARE(attachedNodes(9'000'000), "a");
        m_state.remove(first);
        QCOMPARE(attachedNodes(419'000), "a");
        put(Kind::Node, "a", status.arg("True"));
        QCOMPARE(attachedNodes(9'000'000), "a");
        put(Kind::Node, "a", status.arg("Unknown"));
        QCOMPARE(attachedNodes(420'000), "");
        QCOMPARE(attachedNodes(), "b");
        putVolume(m_source + ", 'accessModes': ['ReadWriteMany']");
        putPod("a");
        QCOMPARE(attachedNodes(), "ab");
        m_state.remove(first);
        put(Kind::Node, "a",
            status.arg("Unknown") +
                ", 'spec': {'taints': [{'key': 'node.kubernetes.io/out-of-service'}]}");
        QCOMPARE(attachedNodes(), "b");
    }

    void aDeletedVolumeStaysUntilItIsDetached()
    {
        putPod("a");
        QCOMPARE(attachedNodes(), "a");
        const Key key =
            put(kinds::kVolume, "v",
                "'metadata': {'deletionTimestamp': '1970-01-01T00:00:00Z', 'finalizers': "
                "['kubernetes.io/pv-protection']}, 'status': {'phase': 'Available'}, 'spec': {" +
                    m_source + '}')
                ->key;
        for (const qsizetype finalizers : {1, 0}) {
            QCOMPARE(attachedNodes(), "");
            QCOMPARE(arrayAt(m_state.find(key)->json, "metadata.finalizers").size(), finalizers);
        }
    }

    void aVolumeFromAnExportIsNotReleasedToItsDriver()
    {
        const QString fields =
            "'metadata': {'managedFields': [{'manager': '%1'}]}, 'status': {'phase': 'Pending'}, "
            "'spec': {'claimRef': {'name': 'c', 'uid': 'old'}, %2}";
        for (const auto &[manager, phase] :
             {std::pair("kubectl", "Available"), {"csi-provisioner", "Released"}}) {
            const Key key = put(kinds::kVolume, "v", fields.arg(manager, m_source))->key;
            settle(controllers::Controller::Volume, key);
            QCOMPARE(stringAt(m_state.find(key)->json, "status.phase"), phase);
        }
    }

    void anEphemeralVolumeLeavesTheTrashBeforeOlderData()
    {
        const Key volume =
            put(kinds::kVolume, "v", "'spec': {'claimRef': {'name': 'p-c', 'uid': 'p-c'}}")->key;
        const QString fields = "'metadata': {'ownerReferences': [{'kind': '%1', 'name': 'p', "
                               "'controller': true}]}, 'spec': {'volumeName': 'v'}";
        for (const auto &[owner, first] : {std::pair("Pod", "v"), {"StatefulSet", "older"}}) {
            settle(
                controllers::Controller::Claim, put(kinds::kClaim, "p-c", fields.arg(owner))->key);
            const QList<trash::Item> items{
                {.volume = "older", .deletedMs = -1},
                trashItemOf(*m_state.find(volume), trash::reason::kDeleted)};
            QCOMPARE(trash::inPurgeOrder(items, {}).first().volume, first);
        }
    }

    void aPodGoesWhereItsDriverCanServeIt()
    {
        const Key claim =
            putPendingClaim("'provisioner': 'd', 'allowedTopologies': [{'matchLabelExpressions': "
                            "[{'key': 'zone', 'values': ['y']}]}]");
        QCOMPARE(nodesFor(claim), "b");
        putPendingClaim("'provisioner': 'd'");
        put(kinds::kCsiDriver, "d", "'spec': {'storageCapacity': true}");
        QCOMPARE(nodesFor(claim), "node(s) do not run the CSI driver d");
        for (const char *node : {"a", "b"})
            put(kinds::kCsiNode, node,
                "'spec': {'drivers': [{'name': 'd', 'allocatable': {'count': 1}}]}");
        const QString space = "'storageClassName': 's', 'nodeTopology': {}, 'capacity': '%1'";
        put(kinds::kStorageCapacity, "all", space.arg(1));
        QCOMPARE(nodesFor(claim), "node(s) did not have enough free storage");
        put(kinds::kStorageCapacity, "all", space.arg(2));
        QCOMPARE(nodesFor(claim), "ab");
        scheduling::ClaimUsers users;
        users[put(kinds::kClaim, "other", "'spec': {'storageClassName': 's'}")->key]["b"] = 1;
        QCOMPARE(nodesFor(claim, users), "a");
    }

    void aRejectedNodeIsSelectedAgainOnlyAfterADelay()
    {
        const Key claim = putPendingClaim("'provisioner': 'd'");
        putPod("b");
        for (const auto &[nowMs, node] : {std::pair(1'000, "b"), {30'000, ""}, {31'000, "b"}}) {
            settle(controllers::Controller::Claim, claim, nowMs);
            QJsonObject json = m_state.find(claim)->json;
            QCOMPARE(annotationOf(json, kinds::kSelectedNodeAnnotation), node);
            setEntry(
                json, "metadata.annotations", kinds::kSelectedNodeAnnotation,
                QJsonValue::Undefined);
            m_state.put(makeObject(kinds::kClaim, json, 1));
        }
    }

    void theAliasOfK3sYieldsToTheRealProvisionerAndClonesNothing()
    {
        const Key claim = putPendingClaim(
            "'provisioner': 'rancher.io/local-path'", "'dataSourceRef': {'name': 'x'}, ");
        QCOMPARE(kinds::provisionerOf(m_state, *m_state.find(claim)), kinds::kLocalDriver);
        putPod("a");
        settle(controllers::Controller::Claim, claim);
        QVERIFY(m_state.all(kinds::kVolume).empty());
        put(Kind::Deployment, "real",
            "'spec': {'template': {'spec': {'containers': [{'image': "
            "'rancher/local-path-provisioner'}]}}}");
        QCOMPARE(kinds::provisionerOf(m_state, *m_state.find(claim)), kinds::kK3sProvisioner);
    }

    void aLocalVolumeThatIsAlreadyBoundKeepsItsModes()
    {
        putVolume("'local': {'path': '/disk'}");
        for (const bool isNew : {false, true}) {
            settle(controllers::Controller::Claim, {kinds::kClaim, {}, "c"});
            QCOMPARE(
                resolveClaims(m_state, putPod("a")->json, "/")->value("data").takesFsGroup, isNew);
            put(kinds::kClaim, "c", "'spec': {'volumeName': 'v'}");
        }
    }

    void theDriverDecidesWhoAppliesTheGroup()
    {
        const auto takes = [this](const QString &policy, bool setsGroup) {
            put(kinds::kCsiDriver, "d",
                "'spec': {'attachRequired': false, 'volumeLifecycleModes': ['Persistent'], "
                "'fsGroupPolicy': '" +
                    policy + "'}");
            const csi::Use use = csi::usesOf(m_state, putPod("a")->json).at(0);
            return csi::takesFsGroup(
                m_state, use, csi::planRequest(m_state, use, {.setsGroup = setsGroup}).value());
        };
        QVERIFY(
            takes("ReadWriteOnceWithFSType", false) && !takes("None", false) &&
            !takes("File", true));
        putVolume(m_source + ", 'accessModes': ['ReadWriteMany']");
        QVERIFY(takes("File", false) && !takes("ReadWriteOnceWithFSType", false));
    }

    void aDrainKnowsThatAZoneHasOtherNodes()
    {
        putVolume(
            m_source + ", 'nodeAffinity': {'required': {'nodeSelectorTerms': [{'matchExpressions': "
                       "[{'key': 'zone', 'operator': 'In', 'values': ['x']}]}]}}");
        put(Kind::Pod, "replacement",
            "'metadata': {'ownerReferences': [{'uid': 'set'}]}, 'spec': {'volumes': "
            "[{'persistentVolumeClaim': {'claimName': 'c'}}]}");
        const ObjectPtr drained = m_state.find({Kind::Node, {}, "a"});
        QCOMPARE(nodes::unavailablePods(m_state, "set", *drained), 0);
        put(Kind::Node, "b", "'metadata': {'labels': {'zone': 'x'}}");
        QCOMPARE(nodes::unavailablePods(m_state, "set", *drained), 1);
        QVERIFY(nodes::volumesToDrain(m_state, "a", true).empty());
    }

    void aNodeIdIsReadWholeOrRefused()
    {
        QRandomGenerator random(1);
        for (int i = 0; i < 500; ++i) {
            const QString id(1 + random.bounded(400), QChar('a' + random.bounded(26)));
            const QByteArray bytes = csi::encodeRelease(id, {}); // the same field number
            QCOMPARE(
                csi::decodeNodeInfo(bytes).value_or(csi::NodeInfo()).id,
                id.size() <= csi::kMaxNodeIdLength ? id : QString());
            QVERIFY(!csi::decodeNodeInfo(bytes.left(random.bounded(int(bytes.size())))));
        }
    }
};

QD_TEST_MAIN(TestKubeCsi)
#include "tst_kube_csi.moc"
