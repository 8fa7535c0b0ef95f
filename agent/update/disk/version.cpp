// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/version.h"

#include "shared/base/string_utils.h"

namespace qd::update {

Result<QVersionNumber> parseVersion(const QString &text)
{
    if (!matchesWhole(text, R"((0|[1-9][0-9]{0,8})(\.(0|[1-9][0-9]{0,8})){2})"))
        return fail(
            code::badInput,
            QStringLiteral("Invalid version \"%1\"; expected three numbers, such as 1.2.0")
                .arg(text.left(64)));
    return QVersionNumber::fromString(text);
}

bool isNewer(const QString &version, const QString &than)
{
    return QVersionNumber::fromString(version).normalized() >
           QVersionNumber::fromString(than).normalized();
}

} // namespace qd::update
