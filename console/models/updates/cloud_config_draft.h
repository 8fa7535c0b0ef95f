// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/methods/cloud_config.h"

namespace qd::models {

/// The text in the cloud-config editor, and what the agent reports about it. The text outlives the
/// connection.
class CloudConfigDraft : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QString text READ text WRITE setText NOTIFY textChanged)
    Q_PROPERTY(bool modified READ isModified NOTIFY textChanged)
    /// Where the text was last loaded from or saved to, and the last local file.
    Q_PROPERTY(QString origin MEMBER m_origin NOTIFY textChanged)
    Q_PROPERTY(QString file MEMBER m_file NOTIFY textChanged)
    /// The ID of the node for the preview; empty: the connected node.
    Q_PROPERTY(QString node MEMBER m_node NOTIFY nodeChanged)
    /// The findings and the steps are those of an earlier text.
    Q_PROPERTY(bool checking MEMBER m_checking NOTIFY previewChanged)
    Q_PROPERTY(QString checkError MEMBER m_checkError NOTIFY previewChanged)
    Q_PROPERTY(QVariantList findings MEMBER m_findings NOTIFY previewChanged)
    Q_PROPERTY(QVariantList steps MEMBER m_steps NOTIFY previewChanged)
    /// The text is an Ignition or Butane config, which a node applies at once and does not store.
    Q_PROPERTY(bool appliesOnce MEMBER m_appliesOnce NOTIFY previewChanged)

public:
    explicit CloudConfigDraft(QObject *parent = nullptr);

    QString text() const { return m_text; }
    void setText(const QString &text);
    bool isModified() const { return m_text != m_savedText; }

    Q_INVOKABLE void revert() { setText(QString(m_savedText)); }
    /// These replace the text; the view asks first if it is modified.
    Q_INVOKABLE void loadFromNode(const QString &name);
    /// Both return the error, or an empty string.
    Q_INVOKABLE QString openFile(const QString &path);
    Q_INVOKABLE QString saveFile(const QString &path, bool overwrite);
    Q_INVOKABLE void saveToNode(const QString &id, const QString &name, bool apply);
    /// Describes the key at a position in the text, or lists the keys that are valid there.
    Q_INVOKABLE QString helpAt(int position) const;

Q_SIGNALS:
    void textChanged();
    void nodeChanged();
    void previewChanged();

private:
    void setClient(qd::session::Client *client) override;
    void scheduleCheck();
    void check();
    Result<void> load(const QByteArray &bytes, const QString &origin);
    void reportOutcome(const api::CloudConfigOutcome &outcome, const QString &name, bool apply);
    void markSaved(const QString &text, const QString &origin);

    session::Client *m_client = nullptr;
    QString m_text;
    QString m_savedText;
    QString m_origin;
    QString m_file;
    QString m_node;
    QString m_checkError;
    QVariantList m_findings;
    QVariantList m_steps;
    QList<api::CloudConfigKey> m_keys;
    SingleShotTimer m_debounce;
    int m_revision = 0; ///< of the text, the node and the connection
    bool m_checking = false;
    bool m_appliesOnce = false;
};

} // namespace qd::models
