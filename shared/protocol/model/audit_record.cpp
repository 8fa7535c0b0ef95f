// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/model/audit_record.h"

#include <QMetaEnum>

namespace qd {

QString AuditRecord::resultName() const
{
    return QString::fromLatin1(QMetaEnum::fromType<Outcome>().valueToKey(int(result))).toLower();
}

} // namespace qd
