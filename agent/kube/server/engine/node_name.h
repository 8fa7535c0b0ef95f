// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::kube::server {

/// The name of a member's Node object: a DNS subdomain that is also a valid label value. It gets a
/// part of the machine ID as a suffix if the name of another member would give the same result.
QString nodeNameOf(
    const QString &memberName, const QString &machineId, const QStringList &otherMemberNames);

} // namespace qd::kube::server
