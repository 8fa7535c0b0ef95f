// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/service_endpoints.h"
#include "agent/operations/autonomy/checkpoint_file.h"
#include "agent/operations/autonomy/engine/local_endpoints.h"
#include "agent/operations/autonomy/engine/selection.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "tests/support/proof.h"

#include <QProcess>
#include <QRandomGenerator>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::autonomy;
using kube::Kind;

namespace {

/// `fields` is JSON with single quotes.
QJsonObject named(const QString &name, QByteArray fields)
{
    QJsonObject json = kube::parseJsonObject(fields.replace('\'', '"')).value();
    kube::setAt(json, "metadata.name", name);
    kube::setAt(json, "metadata.uid", name);
    kube::setAt(json, "metadata.namespace", "default");
    return json;
}

QJsonObject webPod(const QString &name, bool isReady = true)
{
    QJsonObject pod = named(
        name, "{'metadata':{'labels':{'app':'web'}},'status':{'podIP':'10.1.0.9'},"
              "'spec':{'nodeName':'here','imagePullSecrets':[{'name':'used'}]}}");
    kube::setCondition(pod, kube::makeCondition("Ready", isReady ? "True" : "False", {}, {}), 0);
    return pod;
}

kube::State
clusterWith(const QJsonObject &pod, quint64 version = 1, const QByteArray &clusterIp = "10.96.0.5")
{
    kube::State state;
    const auto put = [&](Kind kind, const QJsonObject &json) {
        state.put(kube::makeObject(kind, json, version));
    };
    put(Kind::Pod, pod);
    put(Kind::Secret, named("used", "{'data':{'a':'c2VzYW1l'}}"));
    put(Kind::Secret, named("other", "{}"));
    put(Kind::Service, named(
                           "web", "{'spec':{'selector':{'app':'web'},'clusterIP':'" + clusterIp +
                                      "','ports':[{'port':80,'protocol':'TCP'}]}}"));
    put(Kind::EndpointSlice,
        named(
            "web-1",
            "{'metadata':{'labels':{'kubernetes.io/service-name':'web'}},"
            "'ports':[{'port':80}],'endpoints':[{'addresses':['10.1.0.2'],'nodeName':'here'},"
            "{'addresses':['10.2.0.2'],'nodeName':'far','hostname':'web-1'}]}"));
    return state;
}

Checkpoint sampleCheckpoint(quint64 version = 1)
{
    Checkpoint checkpoint{.isEnabled = true};
    checkpoint.units.append({"a.service", "[Service]\n", true});
    checkpoint.keys.insert("/skydns/a", "{}");
    kube::kubelet::SavedPod pod{"10.1.0.9", {}, {{"web:1", "sha256:1"}}};
    pod.tokens.insert({"vault", 600}, "bearer-token");
    selectPods(
        checkpoint, clusterWith(webPod("p", version == 1), version), "here", {{"p", pod}}, false);
    return checkpoint;
}

QString servedAddresses(
    const QList<QJsonObject> &pods, RemoteEndpoints remote,
    const QByteArray &clusterIp = "10.96.0.5")
{
    const kube::State state =
        withLocalEndpoints(clusterWith(webPod("p"), 1, clusterIp), "here", pods, remote);
    const auto endpoints = kube::readyEndpoints(state, {Kind::Service, "default", "web"}, {});
    QStringList addresses;
    for (const kube::ReadyEndpoint &endpoint : endpoints.value())
        addresses.append(endpoint.address);
    addresses.sort();
    return addresses.join(u' ');
}

} // namespace

class TestAutonomy : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void noSettingSavesAPodThatMustRunOnce()
    {
        const std::pair<const char *, QByteArray> obstacles[] = {
            {"metadata.ownerReferences", "[{'kind':'StatefulSet'}]"},
            {"metadata.labels", "{'statefulset.kubernetes.io/pod-name':'p'}"},
            {"metadata.deletionTimestamp", "'2026-01-01T00:00:00Z'"},
            {"spec.volumes", "[{'persistentVolumeClaim':{'claimName':'c'}}]"},
            {"spec.volumes", "[{'nfs':{'server':'s'}}]"},
            {"spec.restartPolicy", "'OnFailure'"},
            {"spec.nodeName", "'far'"},
            {"status.phase", "'Failed'"}};
        const QStringList choices{"", "true", "false", "maybe"};
        QRandomGenerator random(1);
        for (int round = 0; round < 1000; ++round) {
            QJsonObject pod = webPod("p");
            const int count = random.bounded(3);
            for (int i = 0; i < count; ++i) {
                const auto &[path, value] = obstacles[random.bounded(int(std::size(obstacles)))];
                kube::setAt(pod, path, named("x", "{'v':" + value + '}').value(u"v"));
            }
            const QString &choice = choices.at(random.bounded(4));
            kube::setEntry(pod, "metadata.annotations", kAutonomousAnnotation, choice);
            Checkpoint checkpoint{.isEnabled = random.bounded(2) == 0};
            const bool isHeld = random.bounded(8) == 0;
            selectPods(checkpoint, clusterWith(pod), "here", {}, isHeld);
            const bool isChosen = choice == u"true" || (choice.isEmpty() && checkpoint.isEnabled);
            const bool isSaved = isChosen && count == 0 && !isHeld;
            QCOMPARE(checkpoint.pods.contains("p"), isSaved);
            QCOMPARE(checkpoint.objects.all(Kind::Secret).size(), size_t(isSaved));
        }
    }

    void aUnitOverridesTheClusterSetting()
    {
        const std::tuple<QByteArray, bool, bool, int> cases[] = {
            {"", false, true, 0},
            {"Autonomous=true", true, true, 0},
            {"Autonomous=no", false, false, 0},
            {"Autonomous=maybe", false, false, 1},
            {"Autonomous=true\nSingleInstance=true", false, false, 1},
            {"RunOnce=true", false, false, 0}};
        for (const auto &[options, ifDisabled, ifEnabled, problemCount] : cases) {
            QList<unitfile::Problem> problems;
            const QByteArray text = "[Service]\nType=oneshot\n[X-Fleet]\n" + options;
            const auto need =
                fleet::readRequirements("a.service", unitfile::parse(text), &problems);
            QCOMPARE(fleet::isAutonomous(need, false), ifDisabled);
            QCOMPARE(fleet::isAutonomous(need, true), ifEnabled);
            QCOMPARE(problems.size(), problemCount);
        }
    }

    void readyLocalEndpointsReplaceRemoteOnes()
    {
        constexpr auto fallback = RemoteEndpoints::AsFallback;
        QCOMPARE(servedAddresses({webPod("p")}, fallback), "10.1.0.9");
        QCOMPARE(servedAddresses({webPod("p", false)}, fallback), "10.2.0.2");
        QCOMPARE(servedAddresses({}, fallback), "10.2.0.2");
        QCOMPARE(servedAddresses({webPod("p")}, RemoteEndpoints::Keep), "10.1.0.9 10.2.0.2");
        QCOMPARE(servedAddresses({webPod("p")}, fallback, "None"), "10.1.0.9 10.2.0.2");
    }

    void theFileIsEncryptedAndWrittenOnlyOnChange()
    {
        const QTemporaryDir state;
        const QString path = state.filePath("autonomy/checkpoint");
        const CheckpointFile file(state.path(), "m1");
        QVERIFY(file.save(sampleCheckpoint()));
        const QByteArray bytes = readOrEmpty(path);
        QVERIFY(!bytes.contains("c2VzYW1l") && !bytes.contains("bearer-token"));
        const auto loaded = file.load();
        QVERIFY(loaded);
        QVERIFY(loaded->pods == sampleCheckpoint().pods);
        QVERIFY(loaded->objects.find({Kind::Secret, "default", "used"}));
        QCOMPARE(encodeCheckpoint(*loaded), encodeCheckpoint(sampleCheckpoint()));
        QVERIFY(file.save(sampleCheckpoint(2)));
        QCOMPARE(readOrEmpty(path), bytes);
        QVERIFY(!CheckpointFile(state.path(), "m2").load());
        QVERIFY(file.save({}));
        QVERIFY(!QFile::exists(state.filePath("autonomy")));
    }

    void theFixtureOfFormat1Opens()
    {
        const QTemporaryDir root;
        const QString archive = qEnvironmentVariable("QD_SOURCE_DIR") +
                                "/tests/compatibility/operations-format-1.tar.xz";
        QCOMPARE(QProcess::execute("tar", {"-xof", archive, "-C", root.path()}), 0);
        const QString machineId = QString::fromLatin1(readOrEmpty(root.filePath("machine-id")));
        const auto loaded = CheckpointFile(root.filePath("state"), machineId).load();
        QVERIFY(loaded && loaded->isEnabled);
        QCOMPARE(loaded->units.size(), 1);
        QVERIFY(loaded->units[0].launched && loaded->units[0].text.contains("/bin/sleep 100000"));
        const auto pod = loaded->objects.find({Kind::Pod, "default", "web"});
        const auto secret = loaded->objects.find({Kind::Secret, "default", "after"});
        QVERIFY(pod && secret);
        QCOMPARE(kube::stringAt(secret->json, "data.word"), "c2VzYW1l");
        const kube::kubelet::SavedPod saved = loaded->pods.value(pod->uid);
        QVERIFY(saved.address.startsWith("10.") && !saved.tokens.isEmpty());
        QCOMPARE(saved.images.size(), 1);
    }

    void anyDamageIsReportedAndRepaired()
    {
        const QTemporaryDir state;
        const CheckpointFile file(state.path(), "m1");
        QRandomGenerator random(2);
        for (int round = 0; round < 60; ++round) {
            QVERIFY(file.save(sampleCheckpoint()));
            QVERIFY(file.load());
            const QString path = state.filePath(round % 3 ? "autonomy/checkpoint" : "autonomy/key");
            QByteArray bytes = readOrEmpty(path);
            const int at = random.bounded(round < 30 ? 32 : int(bytes.size()));
            bytes[at] = char(bytes.at(at) ^ 1);
            QVERIFY(replaceFile(path, round % 2 ? bytes : bytes.left(at)));
            const auto loaded = file.load();
            QVERIFY(!loaded);
            QVERIFY(loaded.error().text().contains(state.path()));
        }
    }
};

QD_TEST_MAIN(TestAutonomy)
#include "tst_autonomy.moc"
