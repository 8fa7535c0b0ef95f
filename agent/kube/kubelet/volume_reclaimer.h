// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/instance.h"
#include "agent/kube/core/context.h"

namespace qd::kube::kubelet {

/// Deletes the directories of this node's released volumes, and then their objects. A directory
/// that has no object is never deleted: the store may have been restored from an older backup.
class VolumeReclaimer : public QObject {
public:
    VolumeReclaimer(const Context &context, nativeruntime::Services &services);

private:
    bool isDue(const ObjectPtr &volume) const;
    void note(const ObjectPtr &volume);
    Task<> run(Key key);
    Task<> reclaim(Key key);

    Context m_context;
    nativeruntime::Services &m_services;
    QSet<QString> m_running; ///< the names of volumes
};

} // namespace qd::kube::kubelet
