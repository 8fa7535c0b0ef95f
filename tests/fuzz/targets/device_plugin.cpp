// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/device_ledger.h"
#include "agent/kube/kubelet/engine/wire_fields.h"
#include "shared/formats/kube/json.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

using namespace kube::kubelet;

Finding readDeviceInput(const QByteArray &input)
{
    QByteArray way;
    const auto note = [&way](const auto &result) {
        way += (result ? QByteArray() : result.error().text().left(12).toUtf8()) + ';';
        return result.has_value();
    };
    if (const auto plugin = decodeDeviceRegistration(input);
        note(plugin) && plugin->socketName.contains(u'/'))
        return {"the socket is outside the directory", {}};
    note(decodeDevicePluginOptions(input));
    note(decodeDeviceList(input));
    note(decodePreferredDevices(input));
    if (const auto ledger = DeviceLedger::decode(input);
        ledger && !DeviceLedger::decode(ledger->encode()))
        return {"the ledger cannot be read back", {}};
    DeviceEdits edits{.cdiDevices = {"a.b/c=0"}};
    const auto json = kube::parseJsonObject(input);
    if (!note(
            json ? expandCdiDevices(edits, {{"spec", 0, *json}}) : decodeAllocation(input, edits)))
        return {{}, way};
    for (const DeviceRequest &device : std::as_const(edits.devices)) {
        if (!device.hostPath.startsWith(u'/') || device.node.type == u"a" ||
            device.node.majorNumber < 0 || device.node.minorNumber < 0)
            return {"a request does not name one device", {}};
    }
    return {{}, way};
}

QByteArrayList deviceSeeds()
{
    const auto field = [](quint32 number, const QByteArray &bytes) {
        return WireFields::encode(number, bytes);
    };
    const QByteArray paths = field(1, "/dev/a") + field(2, "/dev/b") + field(3, "rw");
    DeviceLedger ledger;
    ledger.grants["a.b/c"]["uid"] = {{"0"}, true, {{"main", paths}}};
    return {
        field(1, "v1beta1") + field(2, "a.sock") + field(3, "a.b/c"),
        field(1, field(1, "0") + field(2, "Healthy")),
        field(
            1, field(1, field(1, "A")) + field(2, paths) + field(3, paths) +
                   field(4, field(1, "cdi.k8s.io/a") + field(2, "a,b")) + field(5, field(1, "c"))),
        ledger.encode(),
        QByteArray(R"({"cdiVersion":"1.0.0","kind":"a.b/c","containerEdits":{"env":["A=1"],)"
                   R"("hooks":[{"hookName":"prestart","path":"/h"}],"additionalGids":[5]},)"
                   R"("devices":[{"name":"0","containerEdits":{)"
                   R"("deviceNodes":[{"path":"/dev/a","type":"c","major":1,"minor":5}],)"
                   R"("mounts":[{"hostPath":"/a","containerPath":"/b","options":["bind"]}]}}]})")};
}

} // namespace

Target devicePluginTarget()
{
    return {"device-plugin", deviceSeeds, readDeviceInput};
}

} // namespace qd::fuzz
