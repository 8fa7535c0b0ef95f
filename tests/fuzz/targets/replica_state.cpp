// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/device_plan.h"
#include "shared/protocol/api/method.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {

/// The input is /proc/drbd, a node's report and a volume's record.
Target replicaStateTarget()
{
    static constexpr std::string_view recordPath = "spec.csi.volumeAttributes.moves";
    static const QJsonObject volume = [] {
        QJsonObject json;
        kube::kinds::VolumePlace{
            .current = {"a", "a", "r0"},
            .replication =
                {{"r0", 0, 1 << 30, 1, "10.0.0.1", "b", "b", "fd00::2",
                  kube::kinds::Replication::Newest::Both}}}
            .storeIn(json);
        return json;
    }();
    const auto seeds = [] {
        return QByteArrayList{
            "1000: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----\n  oos:4\n",
            volumes::kReplicaFormat.encode(volumes::ReplicaReport{.id = "r0", .request = "token"}),
            kube::stringAt(volume, recordPath).toUtf8()};
    };
    const auto run = [](const QByteArray &text) {
        QJsonObject json = volume;
        if (text.contains("replication"))
            kube::setAt(json, recordPath, QString::fromUtf8(text));
        const volumes::DeviceInput input{
            volumes::Assignment::of(*kube::makeObject(kube::kinds::kVolume, json, 0), "a"),
            volumes::parseProcDrbd(text).value(0)};
        volumes::DeviceMemory memory;
        memory.report =
            volumes::kReplicaFormat.decode<volumes::ReplicaReport>(text).value_or(memory.report);
        const auto file =
            volumes::resourceFile(input.assignment.value_or(volumes::Assignment()), "/run");
        if (file && file->count(';') != volumes::resourceFile({}, "/run")->count(';'))
            return Finding{"a record adds a statement to DRBD's configuration", {}};
        const volumes::DevicePlan plan = volumes::planDevice(input, memory);
        return Finding{
            "", QByteArray::number(int(plan.control) * 100 + int(plan.files) * 2 + !file)};
    };
    return {"replica-state", seeds, run};
}

} // namespace qd::fuzz
