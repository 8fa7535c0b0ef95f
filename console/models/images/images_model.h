// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/workload_streams.h"
#include "console/models/common/cluster_view_model.h"
#include "console/models/images/image_table.h"

#include <QUrl>
#include <map>

namespace qd::models {

/// The model of the Images workspace. Its transfers continue while it is inactive.
class ImagesModel : public qd::models::ClusterViewModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::ImageTable *table READ table CONSTANT)
    /// {id, title, message, doneBytes, totalBytes, tone, finished} each: first this console's
    /// transfers, then the others that the nodes report, whose `id` is 0.
    Q_PROPERTY(QVariantList transfers READ transfers NOTIFY transfersChanged)
public:
    explicit ImagesModel(QObject *parent = nullptr);

    ImageTable *table() { return &m_table; }
    QVariantList transfers() const;

    Q_INVOKABLE void pull(const QString &name, const QString &node, const QString &runtime);
    /// Returns why the import cannot start, or an empty string. `path` may start with "~/".
    Q_INVOKABLE QString importFile(const QString &path, const QString &name);
    /// Cancels a transfer, or forgets a finished one.
    Q_INVOKABLE void dismiss(int id);
    /// An empty `node` or `runtime` means all of them.
    Q_INVOKABLE void remove(const QString &name, const QString &node, const QString &runtime);
    Q_INVOKABLE void prune();
    Q_INVOKABLE static QString localPath(const QUrl &url) { return url.toLocalFile(); }

Q_SIGNALS:
    void transfersChanged();

private:
    struct Transfer {
        QString title;
        QString failureTitle;
        api::ImagePull pull;                            ///< empty for an import
        std::unique_ptr<session::ImageTransfer> stream; ///< null once it has finished
        api::ImageProgress progress;
        Tone::Value tone = Tone::Busy;
    };

    QFuture<Result<QStringList>> fetchWarnings() override;
    void reset() override;
    void track(Transfer transfer);
    void finish(int id, const Result<api::ImageProgress> &result);
    bool isOwnPull(const Image &row) const;
    void reportRemoval(QFuture<Result<api::ClusterListing<Image>>> reply, const QString &failure);

    ImageTable m_table{this};
    std::map<int, Transfer> m_transfers;
    int m_lastId = 0;
};

} // namespace qd::models
