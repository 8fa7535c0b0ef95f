// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/pods_model.h"

#include <QUrl>

namespace qd::models {

/// The text in the YAML editor. Nothing is written before review() has shown the difference between
/// the stored objects and the result of a dry run, and only while that difference still holds.
class ManifestDraft : public QObject {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::PodsModel *model READ model WRITE setModel NOTIFY changed)
    Q_PROPERTY(Stage stage MEMBER m_stage NOTIFY changed)
    Q_PROPERTY(QString title MEMBER m_title NOTIFY changed)
    Q_PROPERTY(QString text MEMBER m_text WRITE setText NOTIFY textChanged)
    Q_PROPERTY(bool modified READ isModified NOTIFY textChanged)
    Q_PROPERTY(bool busy MEMBER m_busy NOTIFY changed)
    Q_PROPERTY(QString error MEMBER m_error NOTIFY changed)
    /// The error is that another manager owns a field; review(true) takes it over.
    Q_PROPERTY(bool conflict MEMBER m_conflict NOTIFY changed)
    Q_PROPERTY(QVariantList marks MEMBER m_marks NOTIFY changed)
    Q_PROPERTY(QStringList warnings MEMBER m_warnings NOTIFY changed)
    /// The rows of a DiffView; empty if nothing would change.
    Q_PROPERTY(QVariantList diff MEMBER m_diff NOTIFY changed)
public:
    enum Stage { Closed, Editing, Reviewing };
    Q_ENUM(Stage)

    explicit ManifestDraft(QObject *parent = nullptr);

    PodsModel *model() const { return m_model; }
    void setModel(PodsModel *model);
    void setText(const QString &text);
    bool isModified() const { return m_text != m_initialText; }

    /// An empty key begins new manifests, which are applied server-side. If a kind is chosen, the
    /// text begins an object of it.
    Q_INVOKABLE void open(const QString &key);
    /// Begins new manifests with the text of a local file, unless the editor has unsaved changes.
    Q_INVOKABLE void openFile(const QUrl &url);
    Q_INVOKABLE void review(bool force = false);
    Q_INVOKABLE void keepEditing();
    Q_INVOKABLE void apply();
    Q_INVOKABLE void close();

Q_SIGNALS:
    void changed();
    void textChanged();

private:
    Result<QList<QJsonObject>> parse();
    void run(bool dryRun, int attempt = 1);
    Task<> submit(kubeclient::Client client, QList<QJsonObject> manifests, bool dryRun);
    Task<kubeclient::Written> write(
        const kubeclient::Client &client, const QJsonObject &manifest, const QJsonObject &live,
        bool dryRun) const;
    void setStage(Stage stage, const Error &error = {});

    QPointer<PodsModel> m_model;
    Stage m_stage = Closed;
    QJsonObject m_original;        ///< the editable part of the object as it was opened
    QList<QJsonObject> m_reviewed; ///< the stored state of each manifest at the review
    QJsonObject m_submitted;       ///< the manifest that was sent last
    TaskHandle m_task;
    QTimer m_syntaxTimer;
    QString m_namespace;
    QString m_title;
    QString m_text;
    QString m_initialText;
    QString m_error;
    QVariantList m_marks;
    QVariantList m_diff;
    QStringList m_warnings;
    bool m_busy = false;
    bool m_force = false;
    bool m_conflict = false;
};

} // namespace qd::models
