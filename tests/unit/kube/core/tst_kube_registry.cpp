// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/event_recorder.h"
#include "agent/kube/core/storage.h"
#include "agent/kube/registry/registry.h"
#include "agent/kube/server/engine/listing.h"
#include "agent/store/client/operations.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/os/memory_budget.h"
#include "tests/support/proof.h"
#include "tests/support/single_store.h"

#include <QTemporaryDir>

using namespace qd;
using namespace qd::kube;

namespace {

QJsonObject manifestOf(const QByteArray &yaml)
{
    return parseYamlDocuments(yaml).value().first();
}

QJsonObject named(const QString &name, const QByteArray &yaml)
{
    QJsonObject object = manifestOf(yaml);
    setAt(object, "metadata.name", name);
    setAt(object, "metadata.namespace", "default");
    return object;
}

const QByteArray kPlainPod = "spec: {containers: [{name: a, image: b}]}";

/// Two API servers on one store.
struct TwoServers {
    QTemporaryDir directory;
    qd::test::SingleStore single{directory.path()};
    SystemClock clock;
    Cache cache{single.store()};
    Cache otherCache{single.store()};
    std::unique_ptr<Api> api = registry::start(single.store(), cache, clock);
    std::unique_ptr<Api> otherApi = registry::start(single.store(), otherCache, clock);
    QObject owner;

    TwoServers() { activate(); }
    void activate() { QVERIFY(run(api->activate())); }

    template <class T>
    Result<T> run(Task<T> task)
    {
        std::optional<Result<T>> result;
        const TaskHandle handle =
            std::move(task).spawn(&owner, [&](const Result<T> &r) { result = r; });
        if (!QTest::qWaitFor([&] { return result.has_value(); }, 60'000))
            handle.cancel();
        return result.value_or(fail(code::deadline, "timed out"));
    }

    Result<Written> create(Kind kind, const QJsonObject &object)
    {
        return run(api->create(kind, object, {"test"}));
    }
    Result<Written> merge(const Key &key, const QByteArray &yaml, bool status = false)
    {
        return run(api->patch(
            key, PatchType::Merge, manifestOf(yaml), {.manager = "test", .status = status}));
    }
    Result<Written> apply(const Key &key, const QByteArray &yaml, bool status = false)
    {
        return run(api->patch(
            key, PatchType::Apply, named(key.name, yaml), {.manager = "helm", .status = status}));
    }
    Result<ObjectPtr> mutate(const Key &key, const char *path, const QJsonValue &value)
    {
        return run(api->mutate(key, {}, [path, value](QJsonObject &object) {
            setAt(object, path, value);
            return Result<void>();
        }));
    }
    Result<store::Event> write(const store::WriteRequest &request)
    {
        auto event = run(fromCallback<store::Event>(
            [&](const auto &done) { single.store().write(request, done); }));
        return run(cache.sync()).and_then([&] { return event; });
    }
};

QString firstInvalidField(const Result<Written> &result)
{
    return result
               ? "accepted"
               : stringAt(objectsAt(toStatus(result.error()), "details.causes").value(0), "field");
}

} // namespace

class TestKubeRegistry : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void invalidObjectsNameTheField()
    {
        TwoServers servers;
        const auto container = [](const char *fields) {
            return "spec: {containers: [{name: a, image: b, " + QByteArray(fields) + "}]}";
        };
        const QByteArray appArmor = "container.apparmor.security.beta.kubernetes.io/a";
        const QByteArray pods = "template: {metadata: {labels: {a: b}}, " + kPlainPod + "}";
        const QList<std::tuple<Kind, QByteArray, QString>> cases{
            {Kind::Pod, "spec: {}", "spec.containers"},
            {Kind::Pod, container("resources: {limits: {memory: 4Mi}}"),
             "spec.containers[0].resources.limits.memory"},
            {Kind::Pod,
             kPlainPod + "\nmetadata: {annotations: {" + appArmor + ": localhost/strict}}",
             "metadata.annotations[" + appArmor + "]"},
            {Kind::Pod, "spec: {containers: [{name: A, image: b}]}", "spec.containers[0].name"},
            {Kind::Pod, "spec: {containers: [{name: a}]}", "spec.containers[0].image"},
            {Kind::Pod, container("ports: [{containerPort: 70000}]"),
             "spec.containers[0].ports[0].containerPort"},
            {Kind::Pod, container("volumeMounts: [{name: v, mountPath: /v}]"),
             "spec.containers[0].volumeMounts[0].name"},
            {Kind::Pod, container("resources: {requests: {cpu: 2}, limits: {cpu: 1}}"),
             "spec.containers[0].resources.requests[cpu]"},
            {Kind::Pod, container("readinessProbe: {periodSeconds: 1}"),
             "spec.containers[0].readinessProbe"},
            {Kind::Pod, container("env: [{name: 'A=B'}]"), "spec.containers[0].env[0].name"},
            {Kind::Pod,
             "spec: {volumes: [{name: v, configMap: {name: c, items: [{key: k, path: "
             "a/../../b}]}}]}",
             "spec.volumes[0].configMap.items[0].path"},
            {Kind::Deployment, "spec: {selector: {matchLabels: {a: c}}, " + pods + "}",
             "spec.template.metadata.labels"},
            {Kind::Deployment,
             "spec: {replicas: -1, selector: {matchLabels: {a: b}}, " + pods + "}",
             "spec.replicas"},
            {Kind::Job, "spec: {" + pods + "}", "spec.template.spec.restartPolicy"},
            {Kind::Service, "spec: {type: NodePort, ports: [{port: 80, nodePort: 80}]}",
             "spec.ports[0].nodePort"},
            {Kind::Service, "spec: {clusterIP: 10.100.0.1, ports: [{port: 80}]}", "spec.clusterIP"},
            {Kind::Service, "spec: {externalIPs: ['1.2.3.4; flush'], ports: [{port: 80}]}",
             "spec.externalIPs[0]"},
            {Kind::Endpoints, "subsets: [{addresses: [{ip: 127.0.0.1}]}]",
             "subsets[0].addresses[0].ip"},
            {Kind::ConfigMap, "data: {../a: b}", "data[../a]"},
            {Kind::Secret, "type: kubernetes.io/tls", "data"},
            {Kind::ConfigMap, "metadata: {labels: {a: 'b c'}}", "metadata.labels"}};
        for (const auto &[kind, yaml, field] : cases)
            QCOMPARE(firstInvalidField(servers.create(kind, named("x", yaml))), field);
        QCOMPARE(
            firstInvalidField(servers.create(Kind::Pod, named("../x", kPlainPod))),
            "metadata.name");
        QCOMPARE(servers.cache.state().all(Kind::Pod).size(), 0U);
    }

    void fieldsThatAreNotObeyedWarnOrAreRefused()
    {
        TwoServers servers;
        const auto warned = servers.create(
            Kind::Pod,
            named(
                "a", "spec: {priorityClassName: high, zz: 1, containers: [{name: a, image: b}]}"));
        QCOMPARE(warned.value().warnings.first(), "unknown field \"spec.zz\"");
        QVERIFY(warned->warnings.last().startsWith("spec.priorityClassName: ignored: "));
        const auto refused = servers.create(
            Kind::Pod,
            named("b", "spec: {os: {name: windows}, containers: [{name: a, image: b}]}"));
        QCOMPARE(firstInvalidField(refused), "spec.os.name");
        QCOMPARE(servers.create(Kind::Pod, named("c", kPlainPod)).value().warnings, QStringList());
    }

    void onlyWhatIsIgnoredIsCalledSo()
    {
        TwoServers servers;
        const QByteArray limited = "spec: {containers: [{name: a, image: b}], volumes: [{name: a, "
                                   "emptyDir: {sizeLimit: 1Mi}},"
                                   " {name: b, emptyDir: {medium: Memory, sizeLimit: 1Mi}}]}";
        QCOMPARE(servers.create(Kind::Pod, named("a", limited)).value().warnings, QStringList());

        const QByteArray huge = "spec: {containers: [{name: a, image: b, "
                                "resources: {limits: {cpu: 1, hugepages-2Mi: 4Mi}}}]}";
        QCOMPARE(
            servers.create(Kind::Pod, named("c", huge)).value().warnings,
            QStringList{"spec.containers[0].resources.limits[hugepages-2Mi]: no node offers huge "
                        "pages, so the pod cannot be scheduled"});
    }

    void updatesKeepSpecAndStatusApart()
    {
        TwoServers servers;
        const ObjectPtr created =
            servers.create(Kind::Pod, named("a", kPlainPod + "\nstatus: {phase: Running}"))
                .value()
                .object;
        const Key key = created->key;
        QCOMPARE(stringAt(created->json, "status.phase"), "Pending");
        QCOMPARE(servers.merge(key, "status: {phase: Failed}").value().object, created);

        const ObjectPtr running =
            servers.merge(key, "{status: {phase: Running}, spec: {hostname: h}}", true)
                .value()
                .object;
        QCOMPARE(stringAt(running->json, "status.phase"), "Running");
        QCOMPARE(objectAt(running->json, "spec"), objectAt(created->json, "spec"));
        QCOMPARE(integerAt(running->json, "metadata.generation"), 1);

        QCOMPARE(firstInvalidField(servers.merge(key, "spec: {hostname: h}")), "spec");
        const ObjectPtr changed =
            servers.merge(key, "spec: {activeDeadlineSeconds: 5}").value().object;
        QCOMPARE(integerAt(changed->json, "metadata.generation"), 2);
        QVERIFY(hasReason(
            servers.run(servers.api->update(Kind::Pod, created->json, {})).error(), "Conflict"));
    }

    void onlyAChangeOfAPodsSpecOrItsDeletionIsANewGeneration()
    {
        TwoServers servers;
        const Key key = servers.create(Kind::Pod, named("a", kPlainPod)).value().object->key;
        const ObjectPtr bound = servers.mutate(key, "spec.nodeName", "n").value();
        QCOMPARE(integerAt(bound->json, "metadata.generation"), 1);
        QCOMPARE(valueAt(bound->json, "metadata.managedFields").toArray().size(), 1);

        const QByteArray observed = "status: {observedGeneration: 1, conditions: "
                                    "[{type: Ready, status: 'True', observedGeneration: 1}]}";
        QVERIFY(servers.merge(key, observed, true));
        const QByteArray unaware =
            "status: {observedGeneration: null, conditions: [{type: Ready, status: 'False'}]}";
        const ObjectPtr unready = servers.merge(key, unaware, true).value().object;
        QCOMPARE(integerAt(unready->json, "status.observedGeneration"), 1);
        QCOMPARE(integerAt(findCondition(unready->json, "Ready"), "observedGeneration"), 1);

        const DeleteOptions preemption{.disruptionReason = "PreemptionByScheduler"};
        const ObjectPtr victim = servers.run(servers.api->remove(key, preemption)).value().object;
        QCOMPARE(integerAt(victim->json, "metadata.generation"), 2);
        QCOMPARE(
            integerAt(findCondition(victim->json, "DisruptionTarget"), "observedGeneration"), 1);
    }

    void anApplyCanSetAFieldToFalse()
    {
        TwoServers servers;
        const Key key = servers.create(Kind::Node, named("a", "spec: {unschedulable: true}"))
                            .value()
                            .object->key;
        const QJsonObject configuration = named("a", "spec: {unschedulable: false}");
        const auto applied = servers.run(servers.api->patch(
            key, PatchType::Apply, configuration, {.manager = "other", .force = true}));
        QCOMPARE(objectAt(applied.value().object->json, "spec"), QJsonObject());
    }

    void aControllerOwnsWhatItWrites()
    {
        TwoServers servers;
        const Key key{Kind::ReplicaSet, "default", "a"};
        const QByteArray rest =
            "selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, " + kPlainPod +
            "}}";
        QVERIFY(servers.apply(key, "spec: {replicas: 2, " + rest));
        QVERIFY(servers.mutate(key, "spec.replicas", 4));
        QCOMPARE(
            servers.apply(key, "spec: {replicas: 2, " + rest).error().message,
            "Apply failed with 1 conflict: conflict with \"kube-controller-manager\" using "
            "apps/v1: .spec.replicas");
        const ObjectPtr kept = servers.apply(key, "spec: {" + rest).value().object;
        QCOMPARE(integerAt(kept->json, "spec.replicas"), 4);

        const ObjectPtr counted = servers.mutate(key, "status.replicas", 1).value();
        QCOMPARE(
            arrayAt(counted->json, "metadata.managedFields"),
            arrayAt(kept->json, "metadata.managedFields"));
        QVERIFY(servers.apply(key, "status: {replicas: 2}", true));
        QVERIFY(servers.mutate(key, "status.replicas", 3));
        QVERIFY(hasReason(servers.apply(key, "status: {replicas: 2}", true).error(), "Conflict"));
    }

    void whatAWorkerWritesLeavesTheOwnersAlone()
    {
        TwoServers servers;
        const ObjectPtr node =
            servers.create(Kind::Node, named("n", "spec: {unschedulable: true}")).value().object;
        const ObjectPtr pod = servers.create(Kind::Pod, named("a", kPlainPod)).value().object;
        for (const auto &[key, path] :
             {std::pair(node->key, "metadata.labels.a"),
              std::pair(node->key, "metadata.annotations.a"), std::pair(node->key, "status.phase"),
              std::pair(pod->key, "status.phase")}) {
            const ObjectPtr before =
                servers
                    .merge(
                        key, "status: {phase: Pending, conditions: [{type: A, status: 'True'}]}",
                        true)
                    .value()
                    .object;
            QCOMPARE(
                arrayAt(
                    servers.mutate(key, path, "Running").value()->json, "metadata.managedFields"),
                arrayAt(before->json, "metadata.managedFields"));
        }
    }

    void storedValuesComeBackUnchanged()
    {
        TwoServers servers;
        QJsonObject map = named("a", "data: {}");
        const QString withBom = QChar(0xfeff) + QStringLiteral("a\r\n");
        setAt(map, "data.file", withBom);
        QCOMPARE(
            stringAt(servers.create(Kind::ConfigMap, map).value().object->json, "data.file"),
            withBom);
        const auto ns =
            servers.create(Kind::Namespace, named("a", "spec: {finalizers: [example.com/a]}"));
        QCOMPARE(
            stringsAt(ns.value().object->json, "spec.finalizers"),
            QStringList({"example.com/a", "kubernetes"}));
    }

    void deletionWaitsForFinalizersAndContainers()
    {
        TwoServers servers;
        QJsonObject pod = named("a", kPlainPod + "\nmetadata: {finalizers: [example.com/keep]}");
        setAt(pod, "spec.nodeName", "n");
        const Key key = servers.create(Kind::Pod, pod).value().object->key;
        QVERIFY(
            hasReason(servers.run(servers.api->remove(key, {.uid = "other"})).error(), "Conflict"));
        const Removed marked = servers.run(servers.api->remove(key, {})).value();
        QVERIFY(!marked.gone);
        QCOMPARE(integerAt(marked.object->json, "metadata.deletionGracePeriodSeconds"), 30);
        QVERIFY(!servers.run(servers.api->remove(key, {.gracePeriodSeconds = 0})).value().gone);
        QVERIFY(servers.merge(key, "metadata: {finalizers: null}"));
        QVERIFY(!servers.cache.state().find(key));
        QVERIFY(hasReason(
            servers.run(servers.api->remove({Kind::Namespace, {}, "default"}, {})).error(),
            "Forbidden"));
    }

    void concurrentWritersLoseNothing()
    {
        TwoServers servers;
        const Key key =
            servers.create(Kind::ConfigMap, named("a", "data: {count: '0'}")).value().object->key;
        const Mutation increment = [](QJsonObject &object) -> Result<void> {
            setAt(
                object, "data.count", QString::number(stringAt(object, "data.count").toInt() + 1));
            return {};
        };
        int ended = 0;
        int gotThePort = 0;
        for (int i = 0; i < 8; ++i) {
            Api &api = i % 2 == 0 ? *servers.api : *servers.otherApi;
            api.mutate(key, {}, increment).spawn(&servers.owner, [&](const auto &) { ++ended; });
            const QJsonObject service = named(
                "s" + QString::number(i),
                "spec: {type: NodePort, ports: [{port: 80, nodePort: 30001}]}");
            api.create(Kind::Service, service, {}).spawn(&servers.owner, [&](const auto &created) {
                ++ended;
                gotThePort += created ? 1 : 0;
            });
        }
        QTRY_COMPARE_WITH_TIMEOUT(ended, 16, 60'000);
        QCOMPARE(stringAt(servers.cache.state().find(key)->json, "data.count"), "8");
        QCOMPARE(gotThePort, 1);
    }

    void aServiceKeepsItsAddresses()
    {
        TwoServers servers;
        const QJsonObject manifest = named("a", "spec: {type: NodePort, ports: [{port: 80}]}");
        const ObjectPtr created = servers.create(Kind::Service, manifest).value().object;
        QVERIFY(stringAt(created->json, "spec.clusterIP").startsWith("10.100."));
        QVERIFY(integerAt(objectsAt(created->json, "spec.ports").first(), "nodePort") >= 30000);
        QCOMPARE(
            servers.run(servers.api->update(Kind::Service, manifest, {"test"})).value().object,
            created);
        QCOMPARE(
            firstInvalidField(servers.merge(created->key, "spec: {clusterIP: 10.100.0.77}")),
            "spec.clusterIP");
        const ObjectPtr internal =
            servers.merge(created->key, "spec: {type: ClusterIP}").value().object;
        QVERIFY(!objectsAt(internal->json, "spec.ports").first().contains("nodePort"));
    }

    void theProtocolsOfAPortShareANodePort()
    {
        TwoServers servers;
        const QJsonObject manifest = named(
            "a", "spec: {type: NodePort, ports: [{name: a, port: 53}, {name: b, port: 443}, "
                 "{name: c, port: 53, protocol: UDP}, "
                 "{name: d, port: 443, protocol: UDP, nodePort: 30001}]}");
        const ObjectPtr created = servers.create(Kind::Service, manifest).value().object;
        QList<qint64> numbers;
        for (const QJsonObject &port : objectsAt(created->json, "spec.ports"))
            numbers += integerAt(port, "nodePort");
        QVERIFY(numbers[0] > 30001);
        QCOMPARE(numbers, (QList<qint64>{numbers[0], 30001, numbers[0], 30001}));
        QVERIFY(servers.run(servers.api->remove(created->key, {})));
        QVERIFY(servers.create(Kind::Service, manifest));
    }

    void aDeletedServiceFreesItsAddresses()
    {
        TwoServers servers;
        const QByteArray spec =
            "spec: {type: NodePort, clusterIP: 10.100.0.77, ports: [{port: 80, nodePort: 30001}]}";
        const Key key = servers.create(Kind::Service, named("a", spec)).value().object->key;
        QVERIFY(servers.merge(key, "spec: {selector: {a: b}}"));
        servers.api = registry::start(servers.single.store(), servers.cache, servers.clock);
        QCOMPARE(
            firstInvalidField(servers.create(Kind::Service, named("b", spec))), "spec.clusterIP");
        QVERIFY(servers.run(servers.otherApi->remove(key, {})));
        QVERIFY(servers.create(Kind::Service, named("b", spec)));
    }

    void theHistoryKeepsOldVersionsAsTextAndServesThemWhole()
    {
        TwoServers servers;
        const ObjectPtr first = servers.create(Kind::Pod, named("a", kPlainPod)).value().object;
        QVERIFY(servers.merge(first->key, "status: {phase: Running}", true));
        const std::deque<Change> &history = servers.cache.history();
        const Change &creation = history[history.size() - 2];
        QVERIFY(creation.after->json.textSize() > 0 && creation.after == history.back().before);

        const server::Filter pending{.kind = Kind::Pod, .fields = {{"status.phase", "Pending"}}};
        const server::Page page = server::selectPage(
            servers.cache.state(), history, pending, {first->resourceVersion}, 0);
        QCOMPARE(page.objects.at(0)->json, first->json);
        QCOMPARE(server::watchEventOf(pending, creation).value().object->json, first->json);
        const server::WatchEvent left = server::watchEventOf(pending, history.back()).value();
        QCOMPARE(left.type, "DELETED");
        QCOMPARE(left.object->json["spec"], first->json["spec"]);
    }

    void theHistoryKeepsABurstAndThenReturnsToItsBudget()
    {
        TwoServers servers;
        const qint64 budget = memoryBudget().watchHistory;
        QJsonObject map = manifestOf(
            "metadata: {name: a, namespace: default, uid: 7f0c3a52-5d1e-4c0b-9d57-0a4b6f1e2c33}");
        setAt(map, "data.a", QString(budget / 120, u'x'));
        const auto request =
            store::putRequest(storage::pathOf(keyOf(Kind::ConfigMap, map)), storage::encode(map));
        const quint64 first = servers.cache.revision();
        const QDeadlineTimer burst(4'000);
        for (int count = 0; count < 150; ++count)
            QVERIFY(servers.run(store::write(servers.single.store(), request)));
        if (!burst.hasExpired() && budget < 12 << 20)
            QVERIFY(servers.cache.historyStart() <= first);
        QTRY_VERIFY_WITH_TIMEOUT(servers.cache.history().size() <= 120, 60'000);
    }

    void theOldestEventsMakeWayForNewOnes()
    {
        TwoServers servers;
        QJsonObject event = manifestOf("metadata: {uid: 7f0c3a52-5d1e-4c0b-9d57-0a4b6f1e2c33}");
        const auto keyAt = [](int i) { return Key{Kind::Event, "default", QString::number(i)}; };
        const size_t limit = memoryBudget().eventCount();
        for (int i = 0; i < int(limit); ++i) {
            setAt(event, "metadata.namespace", "default");
            setAt(event, "metadata.name", keyAt(i).name);
            servers.single.store().write(
                {.key = storage::pathOf(keyAt(i)), .value = storage::encode(event)},
                [](const auto &) {});
        }
        const auto &events = servers.cache.state().all(Kind::Event);
        QTRY_COMPARE_WITH_TIMEOUT(events.size(), limit, 60'000);
        EventRecorder recorder(servers.cache, *servers.api, servers.clock, "n");
        const ObjectPtr pod = servers.create(Kind::Pod, named("a", kPlainPod)).value().object;
        recorder.record(*pod, "kubelet", EventType::Normal, "Started", "message");
        QTRY_COMPARE_WITH_TIMEOUT(events.size(), limit + 1 - 64, 60'000);
        QVERIFY(!events.contains(keyAt(63)) && events.contains(keyAt(64)));
    }

    void storageVersionOneOpensAndForeignKeysStay()
    {
        TwoServers servers;
        const QByteArray fields = R"("apiVersion":"v1","kind":"Node","metadata":{"name":"a",)"
                                  R"("uid":"7f0c3a52-5d1e-4c0b-9d57-0a4b6f1e2c33"}})";
        const Key key{Kind::Node, {}, "a"};
        QVERIFY(servers.write({.key = "/registry/minions/a", .value = '{' + fields}));
        QVERIFY(!servers.cache.state().find(key));
        QVERIFY(servers.create(Kind::Node, named("a", "spec: {}"))
                    .error()
                    .message.contains("another program"));

        const auto stored = servers.write(
            {.key = "/registry/minions/a", .value = R"({"storageVersion":1,)" + fields});
        QCOMPARE(servers.cache.state().find(key)->resourceVersion, stored->node.modifiedIndex);
        QVERIFY(servers.write(
            {.kind = store::WriteRequest::Kind::Delete,
             .key = "/registry/minions",
             .dir = true,
             .recursive = true}));
        QVERIFY(!servers.cache.state().find(key));
        QVERIFY(!servers.cache.history().back().after);
    }

    void eventsAreListedInOrder()
    {
        TwoServers servers;
        EventRecorder recorder(servers.cache, *servers.api, servers.clock, "n");
        const ObjectPtr pod = servers.create(Kind::Pod, named("a", kPlainPod)).value().object;
        const QStringList reasons{"Scheduled", "Pulling", "Pulled", "Created", "Started"};
        for (const QString &reason : reasons)
            recorder.record(*pod, "kubelet", EventType::Normal, reason, "message");
        const auto &events = servers.cache.state().all(Kind::Event);
        QTRY_COMPARE_WITH_TIMEOUT(events.size(), 5U, 60'000);
        QStringList listed;
        for (const auto &[key, event] : events)
            listed.append(stringAt(event->json, "reason"));
        QCOMPARE(listed, reasons);
    }

    void podFailuresBecomeClusterEventsOnce()
    {
        TwoServers servers;
        QStringList reported;
        EventRecorder recorder(
            servers.cache, *servers.api, servers.clock, "n",
            [&reported](const ClusterEvent &event) { reported.append(event.kind); });
        const ObjectPtr pod = servers.create(Kind::Pod, named("a", kPlainPod)).value().object;
        recorder.record(*pod, "kubelet", EventType::Normal, "BackOff", "Back-off pulling");
        recorder.reportFailure(*pod, "Completed", "exit 0");
        QCOMPARE(reported, QStringList());
        for (int i = 0; i < 2; ++i) {
            recorder.record(*pod, "kubelet", EventType::Warning, "BackOff", "Back-off");
            recorder.record(*pod, "scheduler", EventType::Warning, "FailedScheduling", "no nodes");
            recorder.reportFailure(*pod, "OOMKilled", "exit 137");
        }
        QCOMPARE(reported, QStringList({"pod.crashLoop", "pod.unschedulable", "pod.oomKilled"}));

        PodFailures failures;
        Object replica = *pod;
        replica.controllerUid = "set";
        QVERIFY(!failures.eventFor(replica, "FailedScheduling", "a is moving to another node", 0));
        QVERIFY(failures.eventFor(replica, "Error", {}, 0));
        replica.uid = "another";
        QVERIFY(!failures.eventFor(replica, "Error", {}, PodFailures::kRepeatMs - 1));
        replica.labels["app"] = "shop";
        const auto again = failures.eventFor(replica, "Error", {}, PodFailures::kRepeatMs);
        QVERIFY(again && again->message.startsWith(u"Application shop: Pod "));
    }

    void repeatedEventsAreCounted()
    {
        TwoServers servers;
        EventRecorder recorder(servers.cache, *servers.api, servers.clock, "n");
        const ObjectPtr pod = servers.create(Kind::Pod, named("a", kPlainPod)).value().object;
        for (int i = 0; i < 3; ++i)
            recorder.record(*pod, "kubelet", EventType::Warning, "BackOff", "Back-off");
        const auto &events = servers.cache.state().all(Kind::Event);
        QTRY_VERIFY_WITH_TIMEOUT(
            !events.empty() && integerAt(events.begin()->second->json, "count") == 3, 60'000);
        QCOMPARE(events.size(), 1U);
        QVERIFY(
            servers.single.store().getLocal({storage::pathOf(events.begin()->first)})->node.ttl);
    }
};

QD_TEST_MAIN(TestKubeRegistry)
#include "tst_kube_registry.moc"
