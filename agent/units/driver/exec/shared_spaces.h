// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/driver/descriptor_store.h"
#include "agent/units/driver/notes.h"

#include <QHash>
#include <QSet>
#include <QStringList>

namespace qd::units {

/// Networks and IPC objects of units that have their own (PrivateNetwork=, PrivateIPC=): one for
/// all processes of a unit's run, and of the units that join it (JoinsNamespaceOf=). Kept open, for
/// a namespace is gone with its last process; in `store`, too, for an engine after this one.
class SharedSpaces {
public:
    explicit SharedSpaces(DescriptorStore &store)
        : m_store(store)
    {
    }
    ~SharedSpaces();
    SharedSpaces(const SharedSpaces &) = delete;
    SharedSpaces &operator=(const SharedSpaces &) = delete;

    /// Where it is noted who shares with whom.
    void keep(const QString &folder);
    /// What `store` has kept of an engine before this one, if it is one of these.
    static bool isOne(const DescriptorStore::Kept &kept);
    void takeOver(const DescriptorStore::Kept &kept);
    /// A unit that runs on; gives who began what it shares.
    QString takeOver(const QString &unit);
    /// What the others had is let go of.
    void forgetOld();

    /// The unit that began what this one shares: itself, or the first of `others` that runs with
    /// something to share.
    QString enter(const QString &unit, const QStringList &others);
    /// A namespace of what `beginner` began, to be entered: CLONE_NEWNET or CLONE_NEWIPC; with
    /// `path` the one that is there, else a new one. -1, with errno, when there can be none.
    int space(const QString &beginner, int kind, const QString &path);
    /// The unit runs no more. Who began what it shared, if nobody shares it any more; else empty.
    QString leave(const QString &unit);

private:
    struct Shared {
        std::map<int, int> spaces; ///< descriptors by kind
        QSet<QString> units;
    };
    void add(const QString &unit, const QString &beginner);
    void forget(const QString &beginner);

    DescriptorStore &m_store;
    Notes m_notes;                       ///< who began what a unit shares
    std::map<QString, Shared> m_shared;  ///< by the unit that began it
    QHash<QString, QString> m_beginners; ///< by unit
    QMap<QString, QByteArray> m_old;     ///< the same, not taken over yet
};

} // namespace qd::units
