// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/drill.h"
#include "agent/operations/backup/engine/drill_pod.h"
#include "agent/operations/backup/engine/saved_files.h"
#include "agent/operations/backup/engine/stall_watch.h"
#include "shared/formats/kube/json.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {

/// The input is a path, a line of restic's listing, a drill's record, a pod's spec and /proc's
/// files.
Target backupValuesTarget()
{
    const auto seeds = [] {
        const QByteArray pod =
            R"({"hostPID":true,"volumes":[{"name":"a","hostPath":{"path":"/a"}}],)"
            R"("containers":[{"resources":{"limits":{"a/b":1}}}]})";
        return QByteArrayList{
            "/photos/./a/../b", "rchar: 5\nwchar: 6\n7 (a) S 1 7 7 0 -1 4 9 0 0 0 20 3",
            R"({"path":"/v/a","type":"file","size":1,"mode":420,"mtime":"2027-01-01T08:14:21.5Z"})",
            pod, backup::kDrillFormat.encode(backup::Drill{.name = "a/b", .schedule = "weekly"})};
    };
    const auto run = [](const QByteArray &input) {
        const auto path = backup::cleanVolumePath(QString::fromUtf8(input));
        if (path && (path->startsWith(u'/') || path->split(u'/').contains("..")))
            return Finding{"a path leaves its volume", {}};
        const QJsonObject json = kube::parseJsonObject(input).value_or(QJsonObject());
        const backup::ConfinedPod pod = backup::confinePod(json);
        if (!backup::confinePod(pod.spec).removed.isEmpty())
            return Finding{"a confined pod still reaches its node", {}};
        const auto drill = backup::kDrillFormat.decode<backup::Drill>(input);
        const QList<bool> accepted{
            path.has_value(), pod.removed.isEmpty(),
            backup::parseSavedFile(QCborMap::fromJsonObject(json), "/v").has_value(),
            backup::ProcessWork::parse(input, input).has_value()};
        QByteArray way = drill ? drill->toRow(1).state.toLatin1() : QByteArray();
        for (const bool each : accepted)
            way += each ? '1' : '0';
        return Finding{"", way};
    };
    return {"backup-values", seeds, run};
}

} // namespace qd::fuzz
