// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/driver/notes.h"
#include "agent/units/engine/driver.h"

#include <QHash>
#include <QSet>
#include <optional>
#include <sys/types.h>

namespace qd::units {

/// The users of DynamicUser=: a name has a number as long as something of a unit runs under it, and
/// no other name has that number (systemd.exec(5); numbers as systemd takes them, 61184 to 65519).
class DynamicUsers {
public:
    /// Where names are noted with their numbers and who uses them: an engine that comes after this
    /// one, while what runs goes on, gives none of them away.
    void keep(const QString &folder);
    /// A unit that runs on,
    void takeOver(const QString &unit);
    /// and all others do not.
    void forgetOld();
    /// Who the processes of a unit are. A name that the machine's databases have means who it is
    /// there. `places`: folders that it owned before; their owner's number is taken if it is free.
    /// Nothing: no number is left.
    std::optional<UserInfo>
    take(const QString &unit, const ExecSettings &exec, const QStringList &places);
    /// Nothing of the unit runs any more.
    void release(const QString &unit);
    /// Numbers by name.
    const QHash<QString, uid_t> &all() const { return m_numbers; }

private:
    std::optional<uid_t> numberOf(const QString &name, const QStringList &places);
    bool isFree(uid_t number) const;
    void use(const QString &unit, const QString &name);
    bool isUsed(const QString &name) const;
    void note(const QString &name) const;

    Notes m_notes; ///< by name: its number, and units, a line each
    QHash<QString, uid_t> m_numbers;
    QHash<QString, QSet<QString>> m_names; ///< by the unit that uses them
    QSet<QString> m_old;                   ///< units in it that are not taken over yet
};

} // namespace qd::units
