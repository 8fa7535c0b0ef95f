// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/field_set.h"
#include "agent/kube/schema/schema.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::schema;

namespace {

QJsonObject fromYaml(const QByteArray &text)
{
    return parseYamlDocuments(text).value().value(0);
}

QJsonObject normalized(Kind kind, const QJsonObject &object)
{
    QJsonObject result = conform(kind, object).value().object;
    applyDefaults(kind, result);
    return result;
}

QJsonValue withoutNulls(const QJsonValue &value)
{
    QJsonArray items;
    for (const QJsonValue item : value.toArray())
        items.append(withoutNulls(item));
    QJsonObject object = value.toObject();
    for (const QString &key : object.keys())
        object.insert(
            key, object[key].isNull() ? QJsonValue::Undefined : withoutNulls(object[key]));
    return value.isArray() ? items : value.isObject() ? object : value;
}

/// Without what the registry sets. Entries of managedFields are ordered by name instead of time.
QString comparable(Kind kind, QJsonObject object, bool isNew)
{
    for (const char *field :
         {"uid", "resourceVersion", "generation", "creationTimestamp", "namespace"})
        removeAt(object, std::string("metadata.") + field);
    if (kind == Kind::Service || kind == Kind::Namespace) {
        for (const char *field :
             {"clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy", "finalizers"})
            removeAt(object, std::string("spec.") + field);
    }
    if (kind == Kind::DaemonSet) // Kubernetes adds a deprecated annotation
        removeAt(object, "metadata.annotations");
    if (kind == Kind::Pod && isNew)
        object.remove("status");
    QJsonObject owners;
    for (QJsonObject &entry : objectsAt(object, "metadata.managedFields")) {
        entry.remove("time");
        if (kind == Kind::DaemonSet)
            removeAt(entry, "fieldsV1.f:metadata");
        if (kind == Kind::Pod && entry.contains("subresource")) // Kubernetes tracks the null
            removeAt(entry, R"(fieldsV1.f:status.f:conditions.k:{"type":"Ready"}.f:lastProbeTime)");
        owners.insert(
            stringAt(entry, "manager") + stringAt(entry, "operation") +
                stringAt(entry, "subresource"),
            entry);
    }
    setAt(object, "metadata.managedFields", owners);
    // The annotation is JSON whose formatting does not matter.
    const QString key = "kubectl.kubernetes.io/last-applied-configuration";
    if (const auto last =
            parseJsonObject(objectAt(object, "metadata.annotations")[key].toString().toUtf8()))
        setEntry(object, "metadata.annotations", key, *last);
    return toYaml(object);
}

/// The calls that the registry makes for one request.
Result<QJsonObject> write(Kind kind, const QJsonObject &before, const QJsonObject &step)
{
    const FieldManager manager{
        stringAt(step, "manager"), "2026-01-01T00:00:00Z", boolAt(step, "status")};
    const QString operation = stringAt(step, "operation");
    Result<QJsonObject> sent = objectAt(step, "body");
    if (operation == "apply")
        return serverSideApply(kind, before, *sent, manager, boolAt(step, "force"));
    if (operation != "create") {
        const PatchType merge = operation == "merge" ? PatchType::Merge : PatchType::Strategic;
        sent =
            applyPatch(kind, operation == "json" ? PatchType::Json : merge, before, step["body"]);
    }
    const auto conformed =
        sent.and_then([kind](const auto &object) { return conform(kind, object); });
    if (!conformed)
        return fail(conformed.error());
    QJsonObject after = conformed->object;
    applyDefaults(kind, after);
    recordUpdate(kind, before, after, manager);
    return after;
}

/// A well-typed object with a random subset of the fields. Few distinct values make keys collide.
QJsonObject randomMessage(const Message &message, QRandomGenerator &random);

QJsonValue randomElement(const Field &field, QRandomGenerator &random)
{
    const int n = random.bounded(3);
    switch (field.type) {
    case Type::Message:
        return randomMessage(*field.message, random);
    case Type::Raw:
        return QJsonObject{{"value", n}};
    case Type::Bool:
        return n != 0;
    case Type::String:
        return QString(n, u'x');
    case Type::Bytes:
        return "YQ==";
    case Type::Time:
    case Type::MicroTime:
        return formatTime(n * 1000);
    default:
        return n;
    }
}

QJsonObject randomMessage(const Message &message, QRandomGenerator &random)
{
    QJsonObject object;
    QStringList names = message.fields.keys();
    names.sort();
    for (const QString &name : names) {
        const Field &field = *message.find(name);
        if (name == "managedFields" || name == "stringData" ||
            (name != "spec" && random.bounded(int(names.size())) > 3))
            continue;
        QJsonValue value = randomElement(field, random);
        if (field.shape == Shape::Map)
            value = QJsonObject{{QString::number(random.bounded(2)), value}};
        if (field.shape == Shape::List) {
            QJsonArray items;
            for (int key = 1; key <= 3; ++key) {
                QJsonObject item = value.toObject();
                for (const QString &keyName : field.keys) {
                    const bool isText = field.message->find(keyName)->type == Type::String;
                    item.insert(keyName, isText ? QJsonValue(QString::number(key)) : key);
                }
                if (random.bounded(2) == 0 && (!field.set || items.isEmpty()))
                    items.append(field.message ? item : value);
            }
            value = items;
        }
        object.insert(name, value);
    }
    return object;
}

QByteArray delimited(int number, const QByteArray &bytes)
{
    QByteArray out(1, char(number << 3 | 2));
    qsizetype size = bytes.size();
    for (; size > 127; size >>= 7)
        out += char(size | 128);
    return out + char(size) + bytes;
}

QByteArray envelope(const QByteArray &kind, const QByteArray &object)
{
    return QByteArray("k8s\0", 4) + delimited(1, delimited(1, "v1") + delimited(2, kind)) +
           delimited(2, object);
}

} // namespace

class TestKubeSchema : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void matchesTheRealServer_data()
    {
        QTest::addColumn<QJsonObject>("step");
        QTest::addColumn<QJsonObject>("before");
        QFile file(
            qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/unit/kube/schema/recorded.jsonl");
        QVERIFY(file.open(QIODevice::ReadOnly));
        QHash<QString, QJsonObject> stored;
        for (int line = 1; !file.atEnd(); ++line) {
            const QJsonObject step = parseJsonObject(file.readLine()).value();
            const QString path = stringAt(step, "path");
            QTest::addRow("line %d", line) << step << stored[path];
            if (integerAt(step, "code") < 300)
                stored[path] = withoutNulls(step["response"]).toObject();
        }
    }

    void matchesTheRealServer()
    {
        QFETCH(QJsonObject, step);
        QFETCH(QJsonObject, before);
        const Kind kind = findResource(stringAt(step, "path").section(u'/', -2, -2))->kind;
        const QJsonObject expected = withoutNulls(step["response"]).toObject();
        const Result<QJsonObject> actual = write(kind, before, step);
        if (integerAt(step, "code") >= 300) {
            QVERIFY(!actual);
            if (integerAt(step, "code") == 409) {
                QCOMPARE(actual.error().message, stringAt(expected, "message"));
                QCOMPARE(
                    valueAt(toStatus(actual.error()), "details.causes"),
                    valueAt(expected, "details.causes"));
            }
            return;
        }
        QVERIFY2(actual, qPrintable(actual.error().text()));
        const bool isNew = before.isEmpty();
        QCOMPARE(
            comparable(kind, *actual, isNew).split(u'\n'),
            comparable(kind, expected, isNew).split(u'\n'));
        QCOMPARE(normalized(kind, expected), expected);
        if (expected == before)
            QCOMPARE(*actual, before);
        if (step.contains("protobuf")) {
            const auto decoded =
                decodeProtobuf(QByteArray::fromBase64(stringAt(step, "protobuf").toLatin1()));
            QVERIFY2(decoded, qPrintable(decoded.error().text()));
            QCOMPARE(toYaml(*decoded).split(u'\n'), toYaml(expected).split(u'\n'));
        }
    }

    void unknownFieldsAreRemovedAndListed()
    {
        const auto result =
            conform(Kind::Pod, fromYaml("{Kind: 1, spec: {containers: [{}, {imagee: a}]}}"));
        QCOMPARE(result->unknownFields, QStringList({"Kind", "spec.containers[1].imagee"}));
        QCOMPARE(result->object, fromYaml("{spec: {containers: [{}, {}]}}"));
    }

    void wrongTypesNameTheField()
    {
        const QList<std::pair<QByteArray, QString>> cases{
            {"spec: {priority: 2147483648}", "spec.priority"},
            {"spec: {priority: 1.5}", "spec.priority"},
            {"spec: {containers: {}}", "spec.containers"},
            {"spec: {containers: [{env: [{value: 1}]}]}", "spec.containers[0].env[0].value"},
            {"spec: {overhead: {cpu: lots}}", "spec.overhead.cpu"},
            {"metadata: {labels: {a: yes}}", "metadata.labels.a"},
            {"status: {startTime: today}", "status.startTime"},
            {"spec: {containers: [{args: [" + QByteArray("a,").repeated(kMaxListItems + 1) + "]}]}",
             "spec.containers[0].args"}};
        for (const auto &[text, path] : cases) {
            const auto result = conform(Kind::Pod, fromYaml(text));
            QVERIFY2(!result && hasReason(result.error(), "BadRequest"), qPrintable(path));
            QVERIFY2(
                result.error().message.contains(path + ':'), qPrintable(result.error().message));
        }
        QVERIFY(!conform(Kind::Secret, fromYaml("data: {a: not-base64}")));
    }

    void protobufOfOtherKindsAndErrors()
    {
        QCOMPARE(
            decodeProtobuf(envelope(
                               "DeleteOptions", QByteArray("\x08\x00", 2) + delimited(5, "All") +
                                                    delimited(15, "new")))
                .value(),
            fromYaml(
                "{apiVersion: v1, kind: DeleteOptions, gracePeriodSeconds: 0, dryRun: [All]}"));
        const QByteArray entry = delimited(1, "k") + delimited(2, "\xef\xbb\xbfx");
        QCOMPARE(
            stringAt(*decodeProtobuf(envelope("ConfigMap", delimited(2, entry))), "data.k").size(),
            2);
        const auto packed = decodeProtobuf(
            envelope("Pod", delimited(2, delimited(14, delimited(4, "\x01\x80\x01")))));
        QCOMPARE(arrayAt(*packed, "spec.securityContext.supplementalGroups"), QJsonArray({1, 128}));
        for (const QByteArray &body :
             {QByteArray("{}"), envelope("PodSpec", ""), envelope("Pod", "\x08\x01"),
              envelope("Pod", "\x0a\x05x"),
              envelope("Pod", delimited(2, delimited(2, "").repeated(kMaxListItems + 1)))})
            QVERIFY2(!decodeProtobuf(body), body.left(40).toHex());
    }

    void timesKeepTheirValue()
    {
        const auto eventAt = [](qint64 seconds) {
            QByteArray time("\x08");
            auto rest = quint64(seconds);
            for (; rest > 127; rest >>= 7)
                time += char(rest | 128);
            return decodeProtobuf(envelope("Event", delimited(10, time + static_cast<char>(rest))));
        };
        const auto stored = [](const QJsonObject &event) {
            return stringAt(normalized(Kind::Event, event), "eventTime");
        };
        QCOMPARE(stored(eventAt(-62'135'596'798).value()), "0001-01-01T00:00:02.000000Z");
        QVERIFY(!eventAt(-62'135'596'801));
        QVERIFY(!eventAt(253'402'300'800));
        const QString late = "2026-01-02T03:04:05.999700Z";
        QCOMPARE(stored({{"eventTime", late}}), late);
    }

    void jsonPatchIsBounded()
    {
        const auto problem = [](const QByteArray &operation, qsizetype count) {
            QJsonArray operations;
            for (const QJsonObject one = fromYaml(operation); operations.size() < count;)
                operations.append(one);
            const auto result =
                applyPatch(Kind::Pod, PatchType::Json, fromYaml("{a: [1], b: {}}"), operations);
            return result ? QString() : result.error().message;
        };
        QCOMPARE(problem("{op: copy, from: /a, path: /a/-}", 5), "");
        QVERIFY(problem("{op: copy, from: /a, path: /a/-}", 40).contains("bytes copied"));
        QVERIFY(problem("{op: copy, from: /b, path: /b/c}", 100).contains("levels of nesting"));
        QVERIFY(problem("{op: test, path: /c, value: null}", kMaxJsonPatchOperations + 1)
                    .contains("maximum"));
        QVERIFY(problem("{op: add, path: /a/2, value: 1}", 1).contains("does not exist"));
        QVERIFY(problem("{op: move, from: /b, path: /b/c}", 1).contains("does not exist"));
        QVERIFY(problem("{op: remove, path: ''}", 1).contains("not an object"));
    }

    void malformedMergesAreRefused()
    {
        for (const char *patch :
             {"spec: {containers: [{image: a}]}", "spec: {$patch: other}",
              "spec: {$retainKeys: [a], b: 1}", "spec: {$setElementOrder/containers: 1}"})
            QVERIFY2(!applyPatch(Kind::Pod, PatchType::Strategic, {}, fromYaml(patch)), patch);
        for (const char *applied :
             {"spec: {containers: [{image: a}]}", "spec: {containers: [{name: a}, {name: a}]}",
              "metadata: {managedFields: [{manager: a}]}"})
            QVERIFY2(!serverSideApply(Kind::Pod, {}, fromYaml(applied), {"test"}, true), applied);
    }

    void strategicMergeIsBounded()
    {
        const QJsonObject pod = fromYaml(
            "spec: {containers: [{name: a, env: [" + QByteArray("{name: x},").repeated(1000) +
            "]}]}");
        const QJsonObject patch = fromYaml(
            "spec: {containers: [" +
            QByteArray("{name: a, $deleteFromPrimitiveList/env: []},").repeated(1000) + "]}");
        const auto result = applyPatch(Kind::Pod, PatchType::Strategic, pod, patch);
        QVERIFY(!result && result.error().message.contains("merges more than"));
    }

    void oldUpdateManagersAreMerged()
    {
        QJsonObject object;
        for (int i = 0; i < 30; ++i) {
            const QJsonObject before = object;
            setEntry(object, "data", QString::number(i), "x");
            recordUpdate(
                Kind::ConfigMap, before, object, {QString::number(i), formatTime(i * 1000)});
        }
        const auto entries = objectsAt(object, "metadata.managedFields");
        QCOMPARE(entries.size(), kMaxUpdateManagers);
        QCOMPARE(stringAt(entries[0], "manager"), "ancient-changes");
        QCOMPARE(objectAt(entries[0], "fieldsV1.f:data").size(), 1 + 21);
    }

    void propertiesOfRandomObjects()
    {
        QRandomGenerator random(18);
        for (int round = 0; round < 300; ++round) {
            const Kind kind = Kind(round % int(resources().size()));
            const QJsonObject first = randomMessage(messageOf(kind), random);
            const QJsonObject second = randomMessage(messageOf(kind), random);
            const QJsonObject stored = normalized(kind, first);
            QCOMPARE(toYaml(normalized(kind, stored)).split(u'\n'), toYaml(stored).split(u'\n'));
            for (const PatchType type : {PatchType::Merge, PatchType::Strategic})
                QCOMPARE(applyPatch(kind, type, {}, stored).value(), stored);

            // A repeated apply changes nothing, and a forced one resolves all conflicts.
            const auto created = serverSideApply(kind, {}, first, {"a", formatTime(0)}, false);
            QVERIFY2(created, qPrintable(created.error().text()));
            const auto forced = serverSideApply(kind, *created, second, {"b", formatTime(0)}, true);
            const auto again =
                serverSideApply(kind, *forced, second, {"b", formatTime(1000)}, false);
            QVERIFY2(again, qPrintable(again.error().text()));
            QCOMPARE(toYaml(*again).split(u'\n'), toYaml(*forced).split(u'\n'));

            const FieldSet a = claimedBy(kind, first).value();
            const FieldSet b = claimedBy(kind, second).value();
            QCOMPARE(unite(subtract(a, b), intersect(a, b)), a);
            QCOMPARE(
                pathsOf(unite(a, b)).size() + pathsOf(intersect(a, b)).size(),
                pathsOf(a).size() + pathsOf(b).size());
        }
    }

    void costOfCreatingAPod()
    {
        const QJsonObject step = fromYaml("{operation: create, manager: a, body: {metadata: {name: "
                                          "a, labels: {app: a}}, spec: {containers: "
                                          "[{name: a, image: a, ports: [{containerPort: 80}], "
                                          "resources: {limits: {cpu: 1}}}]}}}");
        QBENCHMARK
        {
            QVERIFY(write(Kind::Pod, {}, step));
        }
    }
};

QD_TEST_MAIN(TestKubeSchema)
#include "tst_kube_schema.moc"
