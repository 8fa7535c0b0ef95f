// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QString>

namespace qd::upgrade {

/// An object that a rule of this release would hurt. It stops the upgrade and the migration until
/// a person has changed the object, or has accepted the effect.
struct Finding {
    QString rule;   ///< a stable name, such as "disk-limits"
    QString object; ///< Kind/NAMESPACE/NAME, or Kind/NAME
    QString effect; ///< what would happen to it
    QString remedy; ///< how to change the object so that this does not happen

    QString id() const { return rule + u':' + object; }
    bool operator==(const Finding &) const = default;
};

using Findings = QList<Finding>;

} // namespace qd::upgrade
