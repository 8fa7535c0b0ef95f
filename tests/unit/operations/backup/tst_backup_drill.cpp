// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/storage.h"
#include "agent/operations/backup/engine/drill.h"
#include "agent/operations/backup/engine/drill_plan.h"
#include "shared/formats/kube/drill.h"
#include "shared/os/files.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::backup;

namespace {

const QString kCopy = QStringLiteral("quarterdeck-drill-0123456789ab");

void put(kube::State &state, kube::Kind kind, const QString &name, const QByteArray &fields = "{}")
{
    QJsonObject json = *kube::parseJsonObject(fields);
    kube::setAt(json, "metadata.name", name);
    kube::setAt(json, "metadata.uid", name);
    if (kind != kube::Kind::Namespace && kind != kube::kinds::kVolume)
        kube::setAt(json, "metadata.namespace", "shop");
    state.put(kube::makeObject(kind, json, 1));
}

/// Everything by which a copy could reach the original has "prod" or "4242" in it.
kube::State savedShop()
{
    kube::State state;
    put(state, kube::Kind::Namespace, "shop", R"({"metadata": {"labels": {"team": "prod"}}})");
    put(state, kube::Kind::Deployment, "web", R"({"spec": {"template": {"spec": {
        "hostNetwork": true, "hostPID": true, "nodeName": "prod", "priorityClassName": "prod",
        "nodeSelector": {"a": "prod"},
        "volumes": [{"name": "a", "hostPath": {"path": "/srv/prod"}},
                    {"name": "b", "nfs": {"server": "prod"}},
                    {"name": "c", "csi": {"driver": "prod"}},
                    {"name": "prod", "hostPath": {"path": "/run/docker.sock"}},
                    {"name": "d", "persistentVolumeClaim": {"claimName": "data"}}],
        "initContainers": [{"securityContext": {"privileged": true}}],
        "containers": [{"ports": [{"containerPort": 80, "hostPort": 4242, "hostIP": "prod"}],
                        "volumeMounts": [{"name": "a"}, {"name": "prod"}],
                        "readinessProbe": {"httpGet": {"host": "prod", "port": 80}},
                        "lifecycle": {"postStart": {"httpGet": {"host": "prod"}}},
                        "resources": {"limits": {"prod/gpu": 1}},
                        "securityContext": {"capabilities": {"add": ["NET_ADMIN", "CHOWN"]}}}]
        }}}})");
    put(state, kube::Kind::Deployment, "other",
        R"({"spec": {"template": {"spec": {"a": "prod"}}}})");
    put(state, kube::Kind::Service, "web", R"({
        "metadata": {"annotations": {"quarterdeck/address-pool": "prod"}},
        "spec": {"type": "LoadBalancer", "clusterIP": "prod", "externalIPs": ["prod"],
                 "loadBalancerIP": "prod", "ports": [{"port": 80, "nodePort": 4242}]}})");
    put(state, kube::Kind::NetworkPolicy, "prod");
    put(state, kube::kinds::kClaim, "data",
        R"({"spec": {"volumeName": "prod", "storageClassName": "prod"}})");
    put(state, kube::kinds::kVolume, "prod", R"({"spec": {
        "claimRef": {"namespace": "shop", "name": "data", "uid": "data"},
        "csi": {"driver": "local.quarterdeck", "volumeAttributes": {"node": "prod"}}}})");
    return state;
}

} // namespace

class TestBackupDrill : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theCopyHasNoWayToTheOriginal()
    {
        const Manifest manifest{.volumes = {{"prod", "shop/data"}}};
        const auto plan = planDrill({savedShop(), manifest, "shop/web", kCopy, "all"});
        QVERIFY(plan);
        QCOMPARE(plan->objects.size(), 5); // the namespace, priority, Service, claim and Deployment
        QCOMPARE(plan->volumes.size(), 1);
        QByteArray text = kube::toCompactJson(plan->volumes.first().json);
        for (const kube::ObjectPtr &object : plan->objects)
            text += object->encoded();
        for (const char *word : {"prod", "4242", "host", "privileged", "NET_ADMIN", "LoadBalancer"})
            QVERIFY2(!text.contains(word), word);
        QVERIFY(text.contains("CHOWN") && text.contains(R"("claimName":"data")"));
        QVERIFY(plan->notes.value(0).contains("hostNetwork, hostPID, the node's /srv/prod"));
        QVERIFY(kube::drill::owns({}, kube::stringAt(plan->volumes.first().json, "metadata.name")));
        QVERIFY(!kube::drill::owns("shop", kCopy) && !kube::drill::owns({}, "quarterdeck-drill-a"));
    }

    void aBackupWithoutTheDataDoesNotPass()
    {
        const auto errorOf = [](const char *name, const char *volumes) {
            const auto plan = planDrill({savedShop(), {.id = "1"}, name, kCopy, volumes});
            return plan ? QString() : plan.error().text();
        };
        QCOMPARE(errorOf("shop/web", "all"), "The backup 1 has no data of the volume shop/data");
        QCOMPARE(errorOf("shop", "none"), "The backup 1 has no data of any volume of shop");
        QCOMPARE(errorOf("shop/wiki", "all"), "The backup 1 has no workloads of shop/wiki");
        QCOMPARE(errorOf("shop/other", "all"), "");
    }

    void aRestoreIsInterruptedAtMostThreeTimes()
    {
        Drill drill{.name = "shop"};
        drill.request(1);
        int attempts = 0;
        for (; drill.phase == Drill::Requested && attempts < 10; ++attempts) {
            drill.phase = Drill::Restoring;
            drill.ns = kCopy;
            drill.interrupt(2);
            QCOMPARE(drill.phase, Drill::Removing);
            drill.finishRemoval();
        }
        QCOMPARE(attempts, 3);
        QCOMPARE(drill.toRow(3).state, "failed");
    }

    void opensVersion1()
    {
        const auto drill = kDrillFormat.decode<Drill>(readOrEmpty(
            qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/compatibility/backup-drill.json"));
        QVERIFY(drill);
        QCOMPARE(drill->phase, Drill::Removing);
        QCOMPARE(drill->ns, kCopy);
        Drill ended = *drill;
        ended.finishRemoval();
        const BackupDrill row = ended.toRow(drill->successMs);
        QCOMPARE(
            row.message, "Restored and started on 2026-12-28, from the backup 20261227-030000");
        QCOMPARE(row.nextRun.toString(Qt::ISODate), "2027-01-04T00:00:00Z");
    }
};

QD_TEST_MAIN(TestBackupDrill)
#include "tst_backup_drill.moc"
