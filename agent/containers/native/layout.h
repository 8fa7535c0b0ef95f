// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::nativeruntime {

/// Where the runtime keeps its files and finds its programs. README.md lists the files.
struct Layout {
    QString stateDirectory; ///< the agent's
    QString runDirectory;   ///< the agent's
    QString monitorProgram;

    QString containers() const { return stateDirectory + "/native/containers"; }
    QString sandboxes() const { return stateDirectory + "/native/sandboxes"; }
    QString data(const QString &id) const { return containers() + u'/' + id; }
    QString volume(const QString &name) const { return stateDirectory + "/native/volumes/" + name; }
    QString ownVolume(const QString &id, qsizetype mount) const
    {
        return data(id) + "/volumes/" + QString::number(mount);
    }
    QString sandboxData(const QString &id) const { return sandboxes() + u'/' + id; }

    QString bundles() const { return runDirectory + "/native/bundles"; }
    QString bundle(const QString &id) const { return bundles() + u'/' + id; }
    QString sandboxRun(const QString &id) const { return runDirectory + "/native/sandboxes/" + id; }
    QString runcState() const { return runDirectory + "/native/runc"; }
    QString addresses() const { return runDirectory + "/native/addresses"; }
    QString overlayRange() const { return runDirectory + "/network/native.env"; }
    QString overlayPending() const { return runDirectory + "/network/pending"; }
};

} // namespace qd::nativeruntime
