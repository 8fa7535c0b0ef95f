// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/device_messages.h"

#include "agent/containers/service/syntax.h"
#include "agent/kube/kubelet/engine/wire_fields.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube::kubelet {
namespace {

Result<WireFields> onlyContainerResponse(const QByteArray &message)
{
    QD_TRY_ASSIGN(outer, WireFields::parse(message));
    const QByteArrayList responses = outer->all(1);
    QD_TRY(require(responses.size() == 1, "the response is not for exactly one container"));
    return WireFields::parse(responses.first());
}

QByteArray encodeDeviceIds(quint32 number, const QStringList &ids)
{
    QByteArray message;
    for (const QString &id : ids)
        message += WireFields::encode(number, id.toUtf8());
    return message;
}

/// The fields of ContainerAllocateResponse.
enum class AllocationField : quint32 { Variable = 1, Mount, Device, Annotation, CdiDevice };

void addAllocationEntry(DeviceEdits &edits, AllocationField field, const WireFields &entry)
{
    switch (field) {
    case AllocationField::Variable:
        edits.defaults += entry.text(1) + u'=' + entry.text(2);
        break;
    case AllocationField::Mount:
        edits.mounts.append({entry.text(2), entry.text(1), "bind", {"rbind", "rprivate"}});
        if (entry.integer(3) != 0)
            edits.mounts.last().options << "ro"
                                        << "rro";
        break;
    case AllocationField::Device:
        edits.devices.append(
            {{.path = entry.text(1).isEmpty() ? entry.text(2) : entry.text(1),
              .access = entry.text(3).isEmpty() ? QStringLiteral("rwm") : entry.text(3),
              .mode = -1},
             entry.text(2),
             true});
        break;
    case AllocationField::Annotation: // the others are for runtimes other than runc
        if (entry.text(1).startsWith(u"cdi.k8s.io/"))
            edits.cdiDevices += entry.text(2).split(u',');
        break;
    case AllocationField::CdiDevice:
        edits.cdiDevices += entry.text(1);
        break;
    }
}

} // namespace

Result<DeviceRegistration> decodeDeviceRegistration(const QByteArray &message)
{
    QD_TRY_ASSIGN(fields, WireFields::parse(message));
    if (fields->text(1) != u"v1beta1")
        return containers::invalidValue("API version", fields->text(1), "use v1beta1");
    const QString socket = fields->text(2);
    if (!matchesWhole(socket, R"([^/\x00]{1,255})") || socket == u"kubelet.sock")
        return containers::invalidValue("endpoint", socket, "name a socket beside kubelet.sock");
    const QString resource = fields->text(3);
    if (!isQualifiedName(resource) || !resource.contains(u'/') ||
        resource.contains(u"kubernetes.io/") || resource.startsWith(u"requests."))
        return containers::invalidValue("resource name", resource, "use VENDOR-DOMAIN/NAME");
    return DeviceRegistration{socket, resource};
}

Result<DevicePluginOptions> decodeDevicePluginOptions(const QByteArray &message)
{
    QD_TRY_ASSIGN(fields, WireFields::parse(message));
    return DevicePluginOptions{fields->integer(1) != 0, fields->integer(2) != 0};
}

Result<DeviceHealth> decodeDeviceList(const QByteArray &message)
{
    QD_TRY_ASSIGN(fields, WireFields::parse(message));
    DeviceHealth devices;
    for (const QByteArray &bytes : fields->all(1)) {
        QD_TRY_ASSIGN(device, WireFields::parse(bytes));
        const QString id = device->text(1);
        if (id.isEmpty() || id.size() > kMaxDeviceIdLength)
            return invalid("a device's ID is empty or too long");
        devices.insert(id, device->text(2) == u"Healthy");
    }
    return devices;
}

Result<QStringList> decodePreferredDevices(const QByteArray &message)
{
    QD_TRY_ASSIGN(outer, WireFields::parse(message));
    QD_TRY_ASSIGN(response, WireFields::parse(outer->all(1).value(0)));
    QStringList ids;
    for (const QByteArray &id : response->all(1))
        ids += QString::fromUtf8(id);
    return ids;
}

Result<void> decodeAllocation(const QByteArray &message, DeviceEdits &edits)
{
    QD_TRY(require(message.size() <= kMaxAllocationBytes, "the response is larger than 256 KiB"));
    QD_TRY_ASSIGN(response, onlyContainerResponse(message));
    for (quint32 field = 1; field <= quint32(AllocationField::CdiDevice); ++field) {
        for (const QByteArray &bytes : response->all(field)) {
            QD_TRY_ASSIGN(entry, WireFields::parse(bytes));
            addAllocationEntry(edits, AllocationField(field), *entry);
        }
    }
    return checkDeviceEdits(edits);
}

QByteArray encodePreferenceRequest(const QStringList &available, int count)
{
    return WireFields::encode(
        1, QByteArray(encodeDeviceIds(1, available) + WireFields::encode(3, quint64(count))));
}

QByteArray encodeAllocateRequest(const QStringList &ids)
{
    return WireFields::encode(1, encodeDeviceIds(1, ids));
}

QByteArray encodePreStartRequest(const QStringList &ids)
{
    return encodeDeviceIds(1, ids);
}

} // namespace qd::kube::kubelet
