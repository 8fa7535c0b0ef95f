// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/schema.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/yaml.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

using namespace kube;
using namespace kube::schema;

constexpr const char *kPod = R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"a",
"finalizers":["x"],"labels":{"a":"b"}},"spec":{"volumes":[{"name":"v","emptyDir":{}}],
"containers":[{"name":"a","image":"a:1","env":[{"name":"A"},{"name":"B"}],
"ports":[{"containerPort":80}],"resources":{"limits":{"cpu":0.5}}}]}})";

Finding refusal(const Error &error)
{
    return {{}, error.message.right(20).toUtf8()};
}

/// What the server stores must not change when it is written again.
Finding checkStored(Kind kind, const QJsonObject &before, const Result<QJsonObject> &sent)
{
    auto first = sent.and_then([kind](const QJsonObject &object) { return conform(kind, object); });
    if (!first)
        return refusal(first.error());
    applyDefaults(kind, first->object);
    recordUpdate(kind, before, first->object, {"fuzz"});
    auto second = conform(kind, first->object);
    if (second)
        applyDefaults(kind, second->object);
    if (!second || second->object != first->object)
        return {"the stored object is not stable", {}};
    return {{}, QByteArray::number(toCompactJson(first->object).size() / 64)};
}

Finding readProtobuf(const QByteArray &input)
{
    const auto object = decodeProtobuf(input);
    const Resource *resource = object ? findResource(stringAt(*object, "kind")) : nullptr;
    return checkStored(resource ? resource->kind : Kind::Pod, {}, object);
}

Finding readPatch(const QByteArray &input)
{
    static const QJsonObject pod =
        *serverSideApply(Kind::Pod, {}, *parseJsonObject(kPod), {"first"}, false);
    const auto wrapper = parseJsonObject("{\"patch\":" + input.mid(1) + '}');
    if (!wrapper)
        return refusal(wrapper.error());
    const QJsonValue patch = wrapper->value(u"patch");
    const auto type = PatchType(quint8(input.front()) % 4);
    return checkStored(
        Kind::Pod, pod,
        type == PatchType::Apply ? serverSideApply(Kind::Pod, pod, patch.toObject(), {"b"}, false)
                                 : applyPatch(Kind::Pod, type, pod, patch));
}

Finding readManifest(const QByteArray &input)
{
    const auto documents = parseYamlDocuments(input);
    if (!documents)
        return refusal(documents.error());
    for (const QJsonObject &document : *documents) {
        if (parseYamlDocuments(toYaml(document).toUtf8()) != QList{document})
            return {"the printed document reads differently", {}};
    }
    return {{}, QByteArray::number(documents->size())};
}

QByteArrayList protobufSeeds()
{
    const auto field = [](int number, const QByteArray &bytes) {
        return QByteArray(1, char(number << 3 | 2)) + char(bytes.size()) + bytes;
    };
    const auto body = [&field](const QByteArray &kind, const QByteArray &rest) {
        const QByteArray metadata = field(1, "a") + field(8, "\x08\x01") + field(11, field(1, "k"));
        return QByteArray("k8s\0", 4) + field(1, field(1, "v1") + field(2, kind)) +
               field(2, field(1, metadata) + rest);
    };
    const QByteArray container =
        field(1, "a") + field(6, "\x18\x50") +
        field(8, field(1, field(1, "cpu") + field(2, field(1, "1")))) +
        field(10, field(1, field(3, field(1, "\x08\x01" + field(3, "http")))));
    const QByteArray schema = field(5, "object") + field(8, field(1, "[1]")) + "\x49" +
                              QByteArray(8, '1') + "\xea\x01\x08" + field(1, "a") +
                              field(2, field(5, "x"));
    return {
        body("CustomResourceDefinition", field(2, field(7, field(4, field(1, schema))))),
        body("Pod", field(2, field(2, container) + field(14, field(4, "\x01\x02")))),
        body("Secret", field(2, field(1, "k") + field(2, "\xff"))),
        body("Event", field(10, "\x08\x01\x10\x02"))};
}

QByteArrayList patchSeeds()
{
    return {
        R"(0[{"op":"copy","from":"/spec/containers/0","path":"/spec/containers/-"},
{"op":"move","from":"/metadata/labels","path":"/metadata/annotations"},
{"op":"remove","path":"/spec/volumes/0"},{"op":"test","path":"/kind","value":"Pod"}])",
        R"(1{"metadata":{"labels":null,"managedFields":[{}]},"spec":{"priority":1}})",
        R"(2{"metadata":{"$deleteFromPrimitiveList/finalizers":["x"]},"spec":{"containers":[
{"name":"a","$setElementOrder/env":[{"name":"C"},{"name":"A"}],
"env":[{"name":"C"},{"name":"B","$patch":"delete"}]}],
"volumes":[{"name":"v","$retainKeys":["name","secret"],"secret":{}}]}})",
        '3' + QByteArray(kPod)};
}

QByteArrayList manifestSeeds()
{
    return {
        kPod, "a: &a {b: [on, 0644, 1e3, ~, '1']}\r\nc:\r\n  <<: *a\r\n  d: |\r\n    x\r\n---\n"
              "? e\n: !!binary aGk=\n...\nf: \"\\t\\u2028\"\n"};
}

} // namespace

Target kubeProtobufTarget()
{
    return {"kube-protobuf", protobufSeeds, readProtobuf};
}

Target kubePatchTarget()
{
    return {"kube-patch", patchSeeds, readPatch};
}

Target kubeYamlTarget()
{
    return {"kube-yaml", manifestSeeds, readManifest};
}

} // namespace qd::fuzz
