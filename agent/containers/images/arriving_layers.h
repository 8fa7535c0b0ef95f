// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/layers.h"
#include "shared/async/notifier.h"

namespace qd::images {

/// Extracts the layers of a download while the others still arrive. skopeo gives a blob its name
/// only after it has checked the signature policy and the blob's digest.
class ArrivingLayers {
public:
    /// `layout` receives the blobs, and `staging` the loose layers.
    ArrivingLayers(const QString &layout, const QString &staging);

    /// Starts on each new blob, until it is cancelled.
    Task<> watch();
    /// Waits for all blobs, and gives the layers that match the image's sizes and digests.
    Task<LooseLayers> finish(ImageParts parts);
    /// Deletes all layers, and extracts no more. Gives whether they may have taken any space.
    Task<bool> abandon();

private:
    void startNew(const QStringList &exceptFiles = {});
    Task<> extract(Blob blob);

    QString m_layout;
    QString m_staging;
    std::shared_ptr<SharedBudget> m_budget = std::make_shared<SharedBudget>();
    QSet<QString> m_seen;
    QHash<QString, LooseLayer> m_layers; ///< by the blob's digest
    int m_running = 0;
    bool m_isAbandoned = false;
    Notifier m_ended;
    QObject m_tasks;
};

} // namespace qd::images
