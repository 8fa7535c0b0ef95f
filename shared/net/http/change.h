// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::http {

/// A completed or refused request to change protected state, for the audit log. It never contains
/// a key's value, a unit's text or a password.
struct Change {
    QString caller;   ///< uid and user name or remote address; then certificate and etcd user
    QString protocol; ///< "etcd" or "fleet"
    QString action;   ///< for example "key.set", "member.remove" or "unit.destroy"
    QString target;   ///< the key, member, user, role, unit or machines; may be empty
    int status = 0;   ///< the HTTP status of the response
    QString certificate = {}; ///< as in AuditRecord

    bool operator==(const Change &) const = default;
};

/// Longer targets are truncated.
inline constexpr qsizetype kMaxChangeTarget = 512;

} // namespace qd::http
