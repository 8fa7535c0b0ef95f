// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"

#include <map>

namespace qd::models {

/// Finds the cluster's objects by name, for the command palette. Nodes and units come from the
/// session's tables. Everything else is fetched while the index is active, and dropped afterwards.
class ObjectIndex : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(bool active MEMBER m_active WRITE setActive NOTIFY changed)
    Q_PROPERTY(bool loading READ isLoading NOTIFY changed)
    /// The types of object that could not be listed, or not completely.
    Q_PROPERTY(QStringList incomplete MEMBER m_incomplete NOTIFY changed)

public:
    static constexpr int kMaxStoreRequests = 200;

    using FeatureModel::FeatureModel;

    void setActive(bool active);
    bool isLoading() const { return m_storePages + m_pending.size() > 0; }

    /// See FuzzyMatcher::score().
    Q_INVOKABLE int score(const QString &query, const QString &text) const;
    /// The best matches first, of the given kinds or of all: {kind, key, node} as in showObject(),
    /// and type, name, detail, score and rowKey (the key in the workspace's table).
    Q_INVOKABLE QVariantList
    search(const QString &query, const QStringList &kinds, int limit) const;

Q_SIGNALS:
    void changed();

private:
    struct Object {
        QString name;
        QString key;
        QString node;
        QString detail;
    };
    struct Source {
        QString kind;
        QMap<QString, Object> objects; ///< by row key
    };

    void setClient(qd::session::Client *client) override;
    void reload();
    void
    subscribe(const char *collection, const char *kind, const char *keyField, const char *name);
    void listKubernetes();
    void listStore(const QString &directory, const QString &after);
    void finishLoading(const QString &type, bool complete);

    session::Client *m_client = nullptr;
    std::unique_ptr<QObject> m_requests; ///< owns the subscriptions and requests in flight
    std::map<QString, Source> m_sources; ///< by type
    QStringList m_pending;
    QStringList m_incomplete;
    int m_storeRequests = 0;
    int m_storePages = 0; ///< in flight
    bool m_active = false;
};

} // namespace qd::models
