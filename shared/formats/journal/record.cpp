// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/journal/record.h"

namespace qd {

QByteArray JournalRecord::value(QByteArrayView name) const
{
    for (const Field &field : fields) {
        if (field.name == name)
            return field.value;
    }
    return {};
}

int JournalRecord::priority() const
{
    const QByteArray text = value("PRIORITY");
    return text.size() == 1 && text[0] >= '0' && text[0] <= '7' ? text[0] - '0' : 6;
}

QByteArray JournalRecord::unit() const
{
    for (const char *name : {"OBJECT_SYSTEMD_UNIT", "UNIT", "_SYSTEMD_UNIT"}) {
        if (QByteArray unit = value(name); !unit.isEmpty())
            return unit;
    }
    return {};
}

QByteArray JournalRecord::identifier() const
{
    QByteArray said = value("SYSLOG_IDENTIFIER");
    return said.isEmpty() ? value("_COMM") : said;
}

} // namespace qd
