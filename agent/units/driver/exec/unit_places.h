// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/driver/notes.h"

#include <map>
#include <optional>
#include <vector>

namespace qd::units {

/// The private folders of PrivateTmp=: made before a process of the unit starts, gone with the
/// unit; and what InaccessiblePaths= shows in place of what nobody may read.
class UnitPlaces {
public:
    /// `hiding`: where what nobody may read is kept, for InaccessiblePaths=; and which private
    /// folders there are, for an engine after this one.
    void setHiding(const QString &folder);
    const QString &hiding() const { return m_hiding; }
    QString staging() const { return m_hiding + QStringLiteral("/staging"); }

    struct PrivateTmp {
        QString tmp;
        QString varTmp;
    };
    /// The same ones for all processes of a unit's run. Nothing: they could not be made.
    std::optional<PrivateTmp> privateTmp(const QString &unit);
    /// Folders that an engine before this one has made: of units that run,
    void takeOver(const QString &unit);
    /// and of the others, which go.
    void forgetOld();
    /// The unit runs no more.
    void ended(const QString &unit);

private:
    QString m_hiding;
    Notes m_notes;                                        ///< the paths, by unit
    std::map<QString, std::vector<QString>> m_privateTmp; ///< unit -> folders to remove
    std::map<QString, std::vector<QString>> m_old;        ///< the same, not taken over yet
};

} // namespace qd::units
