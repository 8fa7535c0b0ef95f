// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/csi_messages.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kubelet/engine/wire_fields.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

#include <protozero/pbf_writer.hpp>

namespace qd::kube::kubelet::csi {
namespace {

Result<WireFields> readWireFields(const QByteArray &bytes)
{
    if (bytes.size() > kMaxResponseBytes)
        return fail(code::limit, "the response is too long");
    auto fields = WireFields::parse(bytes);
    if (!fields)
        return invalid("the response is not a protobuf message");
    return fields;
}

class WireBuilder {
public:
    WireBuilder &number(quint32 tag, qint64 value)
    {
        protozero::pbf_writer(m_out).add_int64(tag, value);
        return *this;
    }
    WireBuilder &text(quint32 tag, const QString &value)
    {
        if (!value.isEmpty())
            protozero::pbf_writer(m_out).add_string(tag, value.toStdString());
        return *this;
    }
    WireBuilder &message(quint32 tag, const WireBuilder &value)
    {
        protozero::pbf_writer(m_out).add_message(tag, value.m_out);
        return *this;
    }
    WireBuilder &map(quint32 tag, const StringMap &values)
    {
        for (auto entry = values.begin(); entry != values.end(); ++entry)
            message(tag, WireBuilder().text(1, entry.key()).text(2, *entry));
        return *this;
    }
    QByteArray bytes() const { return QByteArray::fromStdString(m_out); }

private:
    std::string m_out;
};

WireBuilder volumeCapabilityOf(const Request &request)
{
    WireBuilder access;
    access.text(1, request.fsType).text(3, request.mountGroup);
    for (const QString &flag : request.mountFlags)
        access.text(2, flag);
    return WireBuilder().message(2, access).message(
        3, WireBuilder().number(1, qint64(request.mode)));
}

} // namespace

Result<PluginInfo> decodePluginInfo(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(fields, readWireFields(bytes));
    PluginInfo info{fields->text(2), fields->text(3)};
    if (fields->text(1) != u"CSIPlugin")
        return invalid("only plug-ins of the type CSIPlugin register here");
    if (!kinds::isCsiDriverName(info.name) || info.name == kinds::kLocalDriver)
        return invalid("the driver's name is invalid");
    if (!matchesWhole(info.endpoint, "(/[^[:cntrl:]]{1,1023})?"))
        return invalid("the driver's endpoint is not an absolute path");
    if (std::ranges::none_of(fields->all(4), [](const QByteArray &version) {
            return version.startsWith("1.") || version.startsWith("v1.");
        }))
        return invalid("the driver does not support CSI 1.x");
    return info;
}

QByteArray encodeRegistrationStatus(const Result<void> &outcome)
{
    return WireBuilder()
        .number(1, outcome ? 1 : 0)
        .text(2, outcome ? QString() : outcome.error().text())
        .bytes();
}

Result<NodeInfo> decodeNodeInfo(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(fields, readWireFields(bytes));
    NodeInfo info{
        fields->text(1),
        std::clamp<qint64>(qint64(fields->integer(2)), 0, std::numeric_limits<qint32>::max()),
        {}};
    if (info.id.isEmpty() || info.id.toUtf8().size() > kMaxNodeIdLength)
        return invalid("the node's ID is empty or too long");
    QD_TRY_ASSIGN(topology, readWireFields(fields->bytes(3)));
    const QByteArrayList segments = topology->all(1);
    if (segments.size() > kMaxTopologyKeys)
        return fail(code::limit, "the topology has too many keys");
    for (const QByteArray &segment : segments) {
        QD_TRY_ASSIGN(entry, readWireFields(segment));
        if (!isQualifiedName(entry->text(1)) || !isLabelValue(entry->text(2)))
            return invalid("the topology is not a set of labels");
        info.topology.insert(entry->text(1), entry->text(2));
    }
    return info;
}

Result<Capabilities> decodeCapabilities(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(fields, readWireFields(bytes));
    QSet<quint64> types;
    for (const QByteArray &each : fields->all(1)) {
        QD_TRY_ASSIGN(capability, readWireFields(each));
        QD_TRY_ASSIGN(method, readWireFields(capability->bytes(1)));
        types.insert(method->integer(1));
    }
    return Capabilities{
        .stages = types.contains(1),
        .expands = types.contains(3),
        .countsWriters = types.contains(5),
        .setsGroup = types.contains(6)};
}

QByteArray encodeStage(const Request &request, const StringMap &secrets)
{
    return WireBuilder()
        .text(1, request.handle)
        .map(2, request.attachment)
        .text(3, request.stagingPath)
        .message(4, volumeCapabilityOf(request))
        .map(5, secrets)
        .map(6, request.attributes)
        .bytes();
}

QByteArray encodePublish(const Request &request, const StringMap &secrets)
{
    StringMap context = request.attributes;
    context.insert(request.podInfo);
    return WireBuilder()
        .text(1, request.handle)
        .map(2, request.attachment)
        .text(3, request.stagingPath)
        .text(4, request.targetPath)
        .message(5, volumeCapabilityOf(request))
        .number(6, request.readOnly ? 1 : 0)
        .map(7, secrets)
        .map(8, context)
        .bytes();
}

QByteArray encodeExpand(const Request &request, qint64 bytes, const StringMap &secrets)
{
    return WireBuilder()
        .text(1, request.handle)
        .text(2, request.targetPath)
        .message(3, WireBuilder().number(1, bytes))
        .text(4, request.stagingPath)
        .message(5, volumeCapabilityOf(request))
        .map(6, secrets)
        .bytes();
}

QByteArray encodeRelease(const QString &handle, const QString &path)
{
    return WireBuilder().text(1, handle).text(2, path).bytes();
}

} // namespace qd::kube::kubelet::csi
