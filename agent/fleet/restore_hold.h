// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/documents.h"
#include "agent/store/client/store_client.h"
#include "shared/async/task.h"

#include <QObject>

namespace qd::fleet {

/// The held/ key that holds all pods. It is not a unit name, which always has a suffix.
inline const QString kHeldPods = QStringLiteral("pods");

/// Holds the launched units and the pods of a restored backup, which may still be running in the
/// original cluster. The restore leaves a marker file; this turns it into one held/ key per unit
/// and one for pods, which also bind nodes that join later.
class RestoreHold : public QObject {
    Q_OBJECT
public:
    RestoreHold(QString markerFile, store::StoreClient &store);

    /// Whether the keys have yet to be written. No unit may be started until then.
    bool isPending() const;
    /// Writes the keys, retrying until it succeeds.
    void start();

Q_SIGNALS:
    /// The keys are in the store as of this index, which is 0 if nothing is held.
    void written(quint64 index);

private:
    Task<quint64> holdLaunchedUnits();

    QString m_markerFile;
    store::StoreClient &m_store;
    Keys m_keys;
};

} // namespace qd::fleet
