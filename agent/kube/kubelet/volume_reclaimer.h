// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/instance.h"
#include "agent/host/trash/engine/items.h"
#include "agent/kube/core/context.h"

namespace qd::kube::kubelet {

/// What the trash needs to make a volume of one of its directories again.
trash::Item trashItemOf(const Object &volume, const QString &reason);

/// Moves the directories of this node's released volumes to the trash, and then deletes their
/// objects. A directory that has no object stays: the store may have been restored from an older
/// backup.
class VolumeReclaimer : public QObject {
public:
    VolumeReclaimer(const Context &context, trash::NodeTrash &trash, QString stateDirectory);

private:
    bool isDue(const ObjectPtr &volume) const;
    void note(const ObjectPtr &volume);
    Task<> run(Key key);
    Task<> reclaim(Key key);

    Context m_context;
    trash::NodeTrash &m_trash;
    QString m_stateDirectory;
    QSet<QString> m_running; ///< the names of volumes
};

} // namespace qd::kube::kubelet
