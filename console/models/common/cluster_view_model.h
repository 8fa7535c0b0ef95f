// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"

#include <QFuture>
#include <QTimer>

namespace qd::models {

/// Base class of a model whose tables merge the rows of all nodes. The nodes serve these rows only
/// on demand, so the model is subscribed only while it is active.
class ClusterViewModel : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("abstract")
    Q_PROPERTY(bool active READ isActive WRITE setActive NOTIFY activeChanged)
    /// One line for each node whose rows are missing, with the cause.
    Q_PROPERTY(QStringList warnings READ warnings NOTIFY warningsChanged)
    /// The connection is live, and the role allows changes.
    Q_PROPERTY(bool mayChange READ mayChange NOTIFY mayChangeChanged)
public:
    explicit ClusterViewModel(QObject *parent = nullptr);

    bool isActive() const { return m_active; }
    void setActive(bool active);
    QStringList warnings() const { return m_warnings; }
    bool mayChange() const;
    /// Merges lines of the form "NODE: cause" that have the same cause, and drops repetitions.
    Q_INVOKABLE static QStringList mergeByCause(const QStringList &lines);

Q_SIGNALS:
    void activeChanged();
    void warningsChanged();
    void mayChangeChanged();

protected:
    /// Null while no cluster is selected.
    session::Client *client() const { return m_client; }
    /// The context for the continuations of calls. It is replaced when the client changes.
    QObject *calls() const { return m_calls.get(); }
    /// Feeds `table` from the collection while the model is active.
    void addTable(LiveTable &table, const char *collection);
    /// Called periodically while the model is active and connected.
    virtual QFuture<Result<QStringList>> fetchWarnings() = 0;
    /// Forgets what belongs to the previous cluster, and releases its streams.
    virtual void reset() = 0;

private:
    struct Feed {
        LiveTable *table;
        const char *collection;
    };

    void setClient(qd::session::Client *client) final;
    void subscribe();
    void poll();
    void setWarnings(const QStringList &warnings);

    session::Client *m_client = nullptr;
    std::unique_ptr<QObject> m_calls;
    std::vector<Feed> m_feeds;
    QStringList m_warnings;
    QTimer m_pollTimer;
    QTimer m_clockTimer;
    bool m_active = false;
    bool m_polling = false;
};

} // namespace qd::models
