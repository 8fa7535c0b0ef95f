// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/operations/trash/engine/entries.h"
#include "agent/store/client/key_mirror.h"

namespace qd::trash {

/// A voter's mirror of the trash, without the objects' bodies.
class Catalog : public QObject {
    Q_OBJECT
public:
    explicit Catalog(const control::FeatureContext &agent);

    /// Fails until the store has been listed.
    Result<void> checkReady() const;
    /// Without the items of nodes that have left the cluster.
    Contents contents() const;
    const QMap<QString, StoredRestore> &restores() const { return m_contents.restores; }
    bool hasObject(const QString &uid) const { return m_contents.objects.contains(uid); }
    NodeNames nodeNames() const;
    /// Why a record cannot be read; usually empty.
    QString error() const { return m_errors.isEmpty() ? QString() : m_errors.first(); }

Q_SIGNALS:
    void changed();

private:
    Result<void> put(const store::Node &node);
    void remove(const QString &key);

    const control::Membership &m_membership;
    Contents m_contents;
    QMap<QString, QString> m_errors; ///< by key
    std::deque<store::KeyMirror> m_mirrors;
};

} // namespace qd::trash
