// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/node_name.h"

#include "shared/base/string_utils.h"

#include <QRegularExpression>
#include <algorithm>

namespace qd::kube::server {
namespace {

constexpr qsizetype kMaxNodeNameLength = 63;
constexpr qsizetype kSuffixLength = 8;

QString toSubdomain(const QString &name, qsizetype maxLength)
{
    static const QRegularExpression invalid("[^a-z0-9.-]");
    static const QRegularExpression separator("[.-]*\\.[.-]*");
    static const QRegularExpression ends("^[.-]+|[.-]+$");
    return name.toLower()
        .replace(invalid, "-")
        .replace(separator, ".")
        .left(maxLength)
        .remove(ends);
}

} // namespace

QString
nodeNameOf(const QString &memberName, const QString &machineId, const QStringList &otherMemberNames)
{
    QString name = toSubdomain(memberName, kMaxNodeNameLength);
    const bool isShared = std::ranges::any_of(otherMemberNames, [&name](const QString &other) {
        return toSubdomain(other, kMaxNodeNameLength) == name;
    });
    if (!name.isEmpty() && !isShared)
        return name;
    // A hash, because machine IDs that were assigned in sequence differ only at one end.
    const QString hash = sha256Hex(machineId.toUtf8());
    const QString stem = toSubdomain(name, kMaxNodeNameLength - kSuffixLength - 1);
    return (stem.isEmpty() ? "node" : stem) + u'-' + hash.left(kSuffixLength);
}

} // namespace qd::kube::server
