// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/containers/images/engine/reference.h"
#include "agent/containers/images/puller.h"
#include "agent/containers/images/replicator.h"
#include "shared/async/shared_tasks.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/methods/node_deployments.h"

namespace qd::images {

/// Resolves the native runtime's image names, pulls images, and collects unused ones.
class NativeLibrary : public QObject {
    Q_OBJECT
public:
    NativeLibrary(
        const control::FeatureContext &context, ImageStore &store, Catalog &catalog,
        Replicator &replicator, Transfers &transfers);

    /// These three are as in NativeImages.
    Task<UnpackedImage>
    prepare(QString name, PullPolicy policy, RegistryAuths auths, QString pin = QString());
    void setUsage(std::function<QMap<QString, int>()> usage);
    void usageChanged();

    /// As prepare(), for a caller that starts no container. Gives the image's digest.
    Task<QString> obtain(QString name, PullPolicy policy, RegistryAuths auths = RegistryAuths());
    Task<api::PinReply> resolve(api::PinRequest request);
    /// As obtain() with the policy Always, for a user's `image pull`. `name` is normalized.
    Task<QString> pullOnRequest(QString name);
    /// `name` is normalized, or a digest. Gives a warning if files have to stay; code::conflict if
    /// the name does.
    Task<QString> remove(QString name, QString importedDigest);
    /// Gives the names that it removed.
    Task<api::ImageNames> prune();
    /// The size of the images that prune() would remove.
    qint64 unusedBytes() const;
    QList<Image> rows() const;

Q_SIGNALS:
    void changed();

private:
    struct Reservation {
        QString digest;
        qint64 untilMs = 0;
    };

    Task<QString> obtainPinned(QString name, QString pin, PullPolicy policy, RegistryAuths auths);
    /// The pin of the image that a user has pulled here after `pin` was deployed; empty if none.
    Task<QString> replacementOf(QString name, QString pin);
    /// Whether a pin, which any author of a pod can write, may select this local image for `name`.
    bool isVersionOf(const QString &name, const QString &digest);
    /// For an image that has lost its tag. The caller saves the record.
    void keepUnderDigest(PulledImage image);
    /// Adds the current names to NodeRecord::origins, where they outlast a moved tag.
    void noteOrigins();
    QString pinOf(const QString &name, const QString &digest) const;
    Task<> noteReplaced(QString name, QStringList digests);
    Task<QString> unpackImported(ImportedImage image);
    Task<QString> pull(Reference reference, RegistryAuths auths);
    std::optional<PulledImage> findPulled(const QString &name) const;
    QMap<QString, int> usage() const;
    QSet<QString> usedDigests() const;
    QSet<QString> namedDigests() const;
    QList<PulledImage> unusedPulled() const;
    qint64 nowSeconds() const;
    void touch(const QString &digest);
    Task<> forget(QStringList names);
    Task<> evict();
    void scheduleSweep();
    Task<> sweep();

    const Clock &m_clock;
    control::EventSink &m_events;
    QString m_unavailable;
    ImageStore &m_store;
    Catalog &m_catalog;
    Replicator &m_replicator;
    Transfers &m_transfers;
    Puller m_puller;
    std::function<QMap<QString, int>()> m_usage;
    QMap<QString, int> m_lastUsage;
    QList<Reservation> m_reservations; ///< of prepare(), until a container uses the image
    bool m_isRecordDirty = false;
    SharedTasks<QString> m_pulls;
    SingleShotTimer m_sweepTimer;
    QTimer m_evictionTimer;
    TaskHandle m_sweep;
    QObject m_tasks;
};

} // namespace qd::images
