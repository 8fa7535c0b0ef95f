// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/layers.h"
#include "shared/async/shared_tasks.h"

#include <QSet>
#include <mutex>

namespace qd::images {

/// The image files of one node. Everything is assembled in a staging directory, synced, and then
/// renamed into place, so whatever exists under its final name is complete.
class ImageStore : public QObject {
    Q_OBJECT
public:
    /// A directory that is deleted when the last copy of the pointer goes.
    using Staging = std::shared_ptr<const QString>;
    /// Keeps something from being deleted while it is held.
    using Pin = std::shared_ptr<const void>;

    explicit ImageStore(QString directory);
    /// Reads what exists, and deletes what an earlier run left in staging. Creates nothing. After
    /// an error, the list of pulled images is empty.
    Result<void> load();

    const QString &directory() const { return m_directory; }
    Result<Staging> stage();
    /// `digest` is that of a configuration or of a manifest, or the ID of a layer.
    Pin pin(const QString &digest);

    /// Unpacked images, by the digest of their configuration.
    const QSet<QString> &roots() const { return m_roots; }
    QString rootDirectory(const QString &digest) const;
    Result<Configuration> configOf(const QString &digest);
    /// Fails if this node cannot run the programs of an unpacked image, which `name` refers to.
    Result<void> checkRunnable(const QString &digest, const QString &name);
    /// Does nothing if the image is unpacked. `source` keeps `image.layout` and `loose` in
    /// existence.
    Task<> unpack(VerifiedImage image, Pin source, LooseLayers loose = {});

    /// The layers that the roots share, by their ID.
    const QHash<QString, LayerRecord> &layers() const { return m_layers; }

    /// The OCI layouts of imported images, by the digest of their manifest.
    const QSet<QString> &contents() const { return m_contents; }
    QString contentDirectory(const QString &manifest) const;
    QStringList contentDirectories() const;
    /// Moves a complete layout out of a staging directory. Layouts share their blobs.
    Task<> addContent(QString layout, QString manifest);

    /// The roots and contents that are neither in `digests` nor pinned, and the layers that are
    /// neither part of a root nor pinned.
    QSet<QString> unreferenced(const QSet<QString> &digests) const;
    void remove(const QSet<QString> &digests);

    NodeRecord &record() { return m_record; }
    const NodeRecord &record() const { return m_record; }
    Task<> saveRecord();

Q_SIGNALS:
    /// A root or a content has been added or removed.
    void changed();
    void unpinned();

private:
    struct RecordFile {
        std::mutex mutex;
        quint64 generation = 0;
    };

    Task<> unpackOnce(VerifiedImage image, Pin source, LooseLayers loose);
    Task<> commitLayers(const QString *scratch, const QStringList *ids, const VerifiedImage *image);
    QString unpackedDirectory(const QString &digest) const;
    QString layerDirectory(const QString &id) const;
    void loadRoots();
    static Task<> syncDirectory(const QString &path);
    void discard(const QString &path);
    Task<> deleteDiscarded();

    QString m_directory;
    QSet<QString> m_roots;
    QHash<QString, QStringList> m_layersOfRoots; ///< none for a root of an earlier version
    QHash<QString, LayerRecord> m_layers;
    QSet<QString> m_contents;
    QHash<QString, Configuration> m_configs;
    QHash<QString, int> m_pins;
    NodeRecord m_record;
    quint64 m_recordGeneration = 0;
    std::shared_ptr<RecordFile> m_recordFile = std::make_shared<RecordFile>();
    QStringList m_discarded;
    SharedTasks<void> m_unpacks;
    TaskHandle m_deletion;
    QObject m_tasks;
};

} // namespace qd::images
