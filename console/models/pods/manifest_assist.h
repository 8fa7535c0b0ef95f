// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/pods_model.h"

namespace qd::models {

/// Completion and field help from a cluster's OpenAPI v3. Each document is fetched on first use.
class ManifestAssist : public QObject {
    Q_OBJECT
    QML_ELEMENT
    /// Changing it discards the documents.
    Q_PROPERTY(qd::models::PodsModel *model MEMBER m_model WRITE setModel NOTIFY changed)
    Q_PROPERTY(QString text MEMBER m_text NOTIFY changed)
public:
    using QObject::QObject;

    void setModel(PodsModel *model);
    /// {from, to, items}, for a SuggestionList.
    Q_INVOKABLE QVariantMap suggest(int position);
    /// {title, text} of the field at the position, or of a suggested `key` in its place.
    Q_INVOKABLE QVariantMap help(int position, const QString &key);
    /// Lets failed requests be repeated.
    Q_INVOKABLE void retry();

Q_SIGNALS:
    void changed();
    void loaded();

private:
    /// Empty until it has arrived.
    QJsonObject document(const QString &path);
    QJsonObject schemasOf(const QString &apiVersion);

    QPointer<PodsModel> m_model;
    std::unique_ptr<QObject> m_requests; ///< owns those in flight
    QMap<QString, QJsonObject> m_documents;
    QString m_text;
    QString m_error;
};

} // namespace qd::models
