// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/move_plan.h"
#include "tests/unit/kube/scheduling/scheduled_cluster.h"

namespace qd::test {

inline const QStringList kNodes{"a", "b", "c"};
inline const QStringList kVolumes{"data", "wal"};

/// Three nodes. Both volumes start on "a", and each pod has both.
struct VolumeCluster : ScheduledCluster {
    VolumeCluster()
    {
        for (const QString &name : kNodes)
            addNode(name, {{"name", name}});
        for (const QString &name : kVolumes) {
            put(kube::kinds::kClaim,
                looseJson(QString("'metadata': {'namespace': 'default', 'name': "
                                  "'%1', 'uid': '%1'}, 'spec': {'volumeName': '%1'}")
                              .arg(name)));
            QJsonObject json = looseJson(
                QString("'metadata': {'name': '%1'}, 'spec': {'csi': {'driver': '%2'}, 'claimRef': "
                        "{'namespace': 'default', 'name': '%1', 'uid': '%1'}}")
                    .arg(name, kube::kinds::kLocalDriver));
            kube::kinds::VolumePlace{.current = {"a", "a", {}}}.storeIn(json);
            put(kube::kinds::kVolume, json);
        }
    }
    kube::ObjectPtr volume(const QString &name) const
    {
        return state.find({kube::kinds::kVolume, {}, name});
    }
    kube::kinds::VolumePlace place(const QString &name) const
    {
        return kube::kinds::VolumePlace::of(volume(name)->json);
    }
    void addUser(const QString &name, const QString &spec = {}, const QString &app = "db")
    {
        addPod(
            name,
            "'volumes': [{'persistentVolumeClaim': {'claimName': 'data'}}, "
            "{'persistentVolumeClaim': {'claimName': 'wal'}}]" +
                (spec.isEmpty() ? spec : ", " + spec),
            app);
        schedule();
    }
    void setReady(const kube::Key &key, const QString &status)
    {
        set(key, "status.conditions", QJsonArray{kube::makeCondition("Ready", status, {}, {})});
    }
    bool apply(const volumes::PlaceWrite &write)
    {
        QJsonObject json = state.find(write.volume->key)->json;
        if (!write.applyTo(json))
            return false;
        put(kube::kinds::kVolume, json);
        return true;
    }
};

} // namespace qd::test
