// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/files/remote_files.h"
#include "console/models/pods/pods_model.h"

namespace qd::models {

/// Browses one container, in a pod or not. A copy continues when the target changes.
class ContainerFiles : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::PodsModel *pods MEMBER m_pods NOTIFY targetChanged)
    /// "namespace/pod/container" with `pods`, otherwise "node/id". Empty: none.
    Q_PROPERTY(QString target MEMBER m_target NOTIFY targetChanged)
    Q_PROPERTY(QString path MEMBER m_path NOTIFY listed)
    /// {name, mode, size, modifiedMs, directory}
    Q_PROPERTY(QVariantList entries MEMBER m_entries NOTIFY listed)
    Q_PROPERTY(bool loading MEMBER m_loading NOTIFY listed)
    Q_PROPERTY(QString error MEMBER m_error NOTIFY listed)
    /// The source of the copy in progress, if any.
    Q_PROPERTY(QString copying MEMBER m_copying NOTIFY progressed)
    Q_PROPERTY(double copiedBytes MEMBER m_copiedBytes NOTIFY progressed)
public:
    explicit ContainerFiles(QObject *parent = nullptr);

    /// `path` is absolute, or relative to the current one.
    Q_INVOKABLE void open(const QString &path);
    /// Local paths may start with "~".
    Q_INVOKABLE void download(const QString &name, bool isDirectory, const QString &directory);
    Q_INVOKABLE void upload(const QString &source);
    /// Repeats the upload that nameTaken() has reported.
    Q_INVOKABLE void replace();
    Q_INVOKABLE void cancel();

Q_SIGNALS:
    void targetChanged();
    void listed();
    void progressed();
    void nameTaken(const QString &path);

private:
    using Transfer = std::function<Task<QString>(const files::Copy &)>;
    void setClient(qd::session::Client *client) override;
    /// Empty without a target or a connection.
    files::Runner runner() const;
    void start(const QString &source, const QString &directory, const Transfer &transfer);

    QPointer<PodsModel> m_pods;
    session::Client *m_client = nullptr;
    TaskHandle m_listing;
    TaskHandle m_copy;
    std::function<void()> m_replace;
    QString m_target;
    QString m_listedTarget;
    QString m_path = QStringLiteral("/");
    QString m_error;
    QString m_copying;
    QVariantList m_entries;
    double m_copiedBytes = 0;
    bool m_loading = false;
};

} // namespace qd::models
